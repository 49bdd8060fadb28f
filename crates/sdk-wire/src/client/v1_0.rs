//! Translates between today's messages and those of protocol 1.0. `call` and `plugin` pass every
//! request and result through here.
//!
//! The version in a handshake does not tell which names a plugin uses: skeletons with the names of
//! 1.1 have announced "1.0". So both spellings are accepted from every plugin.

use banquet_sdk::{Error, ErrorKind, Result, Section};
use serde_json::{Map, Value, json};

use crate::message::{Initialized, Request};

/// Renamed methods: today's name and that of 1.0.
const METHODS: [(&str, &str); 1] = [("provisioner/reports_changes", "provisioner/tells_changes")];

/// Renamed fields of results: the end of the method's name, today's field and that of 1.0.
const FIELDS: [(&str, &str, &str); 3] = [
    ("/doctor", "findings", "faults"),
    ("/examine", "findings", "faults"),
    ("/package", "image", "path"),
];

/// The name under which the plugin announces an optional method, if it does.
pub(super) fn announced_name<'a>(hello: &Initialized, method: &'a str) -> Option<&'a str> {
    let renamed = METHODS.iter().filter(|(new, _)| *new == method);
    let mut names = std::iter::once(method).chain(renamed.map(|(_, old)| *old));
    names.find(|name| hello.capabilities.methods.iter().any(|it| it == name))
}

/// The request as JSON, with the name of the method that the plugin knows.
pub(super) fn encode_request(hello: Option<&Initialized>, request: &Request) -> Result<Value> {
    let mut message = serde_json::to_value(request)
        .map_err(|error| Error::new(ErrorKind::Internal, format!("send a request: {error}")))?;
    let method = request.method();
    if let Some(name) = hello.and_then(|hello| announced_name(hello, &method)) {
        message["method"] = name.into();
    }
    Ok(message)
}

/// The result of `method` with today's field names. If it has both spellings, today's counts.
pub(super) fn upgrade_result(method: &str, mut result: Value) -> Value {
    let renamed = FIELDS.iter().find(|(end, ..)| method.ends_with(end));
    if let (Some((_, new, old)), Some(fields)) = (renamed, result.as_object_mut())
        && let Some(value) = fields.remove(*old)
    {
        fields.entry(*new).or_insert(value);
    }
    result
}

/// The request to send again after `error`, if any. A Rust plugin of 1.0 cannot parse a context
/// with a `winrm` target, so it has done nothing yet. It gets the target `other` instead.
pub(super) fn retry_request(message: &Value, error: &Error) -> Option<Value> {
    if error.kind != ErrorKind::Internal || !error.message.contains("unknown variant `winrm`") {
        return None;
    }
    let mut retry = message.clone();
    let targets = retry.pointer_mut("/params/context/targets")?;
    for target in targets.as_object_mut()?.values_mut() {
        if target["type"] == "winrm" {
            *target = json!({"type": "other"});
        }
    }
    (retry != *message).then_some(retry)
}

/// The settings whose types are checked against the plugin's schema. In 1.0 a plugin converted
/// scalars itself, so `'80'` counts as a number for it, and `80` as a text.
pub(super) fn settings_to_check(hello: &Initialized, section: &Section) -> Section {
    let mut section = section.clone();
    if let Some(schema) = hello.schema.as_ref().filter(|_| hello.protocol == "1.0") {
        convert_properties(schema, &mut section.values);
    }
    section
}

fn convert_properties(schema: &Value, values: &mut Map<String, Value>) {
    for (key, value) in values {
        convert_scalars(&schema["properties"][key], value);
    }
}

fn convert_scalars(schema: &Value, value: &mut Value) {
    let allows_text = super::typed::types(schema).contains(&"string");
    match value {
        Value::Object(values) => convert_properties(schema, values),
        Value::Array(items) => {
            for item in items {
                convert_scalars(&schema["items"], item);
            }
        }
        Value::Number(_) | Value::Bool(_) if allows_text => *value = value.to_string().into(),
        Value::String(text) if !allows_text => {
            if let Ok(scalar @ (Value::Number(_) | Value::Bool(_))) = text.parse::<Value>() {
                *value = scalar;
            }
        }
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use super::super::typed;
    use super::*;

    fn hello(fields: Value) -> Initialized {
        let mut hello = json!({"protocol": "1.0", "name": "lab"});
        if let (Value::Object(hello), Value::Object(fields)) = (&mut hello, fields) {
            hello.extend(fields);
        }
        serde_json::from_value(hello).expect("a handshake")
    }

    #[test]
    fn a_method_is_called_by_the_name_that_the_plugin_announces() {
        let (new, old) = ("provisioner/reports_changes", "provisioner/tells_changes");
        for (methods, expected) in [
            (vec![old], Some(old)),
            (vec![new], Some(new)),
            (vec![old, new], Some(new)),
            (vec!["provisioner/doctor"], None),
        ] {
            let hello = hello(json!({"capabilities": {"methods": methods}}));
            assert_eq!(announced_name(&hello, new), expected, "{methods:?}");
        }
    }

    #[test]
    fn results_get_the_current_field_names() {
        for (method, result, expected) in [
            (
                "driver/doctor",
                json!({"faults": [1]}),
                json!({"findings": [1]}),
            ),
            (
                "verifier/examine",
                json!({"faults": []}),
                json!({"findings": []}),
            ),
            (
                "transport/doctor",
                json!({"findings": [1]}),
                json!({"findings": [1]}),
            ),
            (
                "verifier/doctor",
                json!({"faults": [1], "findings": [2]}),
                json!({"findings": [2]}),
            ),
            (
                "driver/package",
                json!({"path": "a", "image": "b"}),
                json!({"image": "b"}),
            ),
            ("driver/create", json!({"path": "a"}), json!({"path": "a"})),
            ("driver/doctor", json!([]), json!([])),
        ] {
            assert_eq!(upgrade_result(method, result), expected, "{method}");
        }
    }

    #[test]
    fn only_a_refused_winrm_target_is_sent_again_and_only_once() {
        let request = |win: Value| json!({"params": {"context": {"targets": {"web": {"type": "local"}, "win": win}}}});
        let first = request(json!({"type": "winrm", "port": 5985}));
        let text = "unknown variant `winrm`, expected one of `ssh`, `container`, `local`, `other`";
        let refused = Error::new(ErrorKind::Internal, text);
        let second = retry_request(&first, &refused).expect("a second request");
        assert_eq!(second, request(json!({"type": "other"})));
        assert_eq!(retry_request(&second, &refused), None);
        let crashed = Error::new(ErrorKind::Internal, "winrm: exit code 1");
        assert_eq!(retry_request(&first, &crashed), None);
    }

    #[test]
    fn scalars_of_another_type_are_accepted_for_protocol_1_0() {
        let schema = json!({"properties": {
            "port": {"type": "integer"},
            "on": {"type": ["boolean", "null"]},
            "tags": {"type": "array", "items": {"type": "string"}},
        }});
        for (protocol, values, accepted) in [
            (
                "1.0",
                json!({"port": "80", "on": "true", "tags": [1.5, true]}),
                true,
            ),
            ("1.0", json!({"port": "many"}), false),
            ("1.0", json!({"port": "true"}), false),
            ("1.0", json!({"tags": [[1]]}), false),
            ("1.1", json!({"tags": [1.5]}), false),
        ] {
            let hello = hello(json!({"protocol": protocol, "schema": schema}));
            let section = Section {
                values: values.as_object().cloned().unwrap_or_default(),
                ..Section::default()
            };
            let checked = typed::check(&schema, &settings_to_check(&hello, &section));
            assert_eq!(checked.is_ok(), accepted, "{protocol}: {values}");
        }
    }
}
