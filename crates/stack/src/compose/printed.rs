//! Makes one model that Compose can read again from the two forms in which it prints a project.
//!
//! Its JSON loses zeros, misnames some keys, and fails for others. Its YAML has all of these, but
//! Compose 2 can change the white space at the beginning of a text there.

use banquet_yaml::Dialect;
use serde_json::Value;

/// None if neither text is a model.
pub(super) fn combine(json: &[u8], yaml: &[u8]) -> Option<Value> {
    let json = serde_json::from_slice(json).ok().filter(Value::is_object);
    let yaml = banquet_yaml::from_str(&String::from_utf8_lossy(yaml), Dialect::Kubectl);
    let mut model = yaml
        .ok()
        .filter(Value::is_object)
        .or_else(|| json.clone())?;
    take_texts(&mut model, &json.unwrap_or_default());
    let services = model.get_mut("services").and_then(Value::as_object_mut);
    for (_, service) in services.into_iter().flatten() {
        repair_service(service);
    }
    Some(model)
}

fn take_texts(value: &mut Value, json: &Value) {
    match value {
        Value::Object(map) => {
            for (key, value) in map {
                take_texts(value, &json[key]);
            }
        }
        Value::Array(list) => {
            for (index, value) in list.iter_mut().enumerate() {
                take_texts(value, &json[index]);
            }
        }
        _ if json.is_string() => value.clone_from(json),
        _ => {}
    }
}

/// Corrects the values that Compose prints in a form that it does not accept.
fn repair_service(service: &mut Value) {
    for key in [
        "memswap_limit",
        "mem_swappiness",
        "mem_limit",
        "mem_reservation",
    ] {
        if service[key] == "-1" {
            service[key] = (-1).into();
        }
    }
    let keys = service
        .pointer_mut("/build/ssh")
        .and_then(Value::as_array_mut);
    for key in keys.into_iter().flatten() {
        if let Some(text) = key.as_str().filter(|it| !it.contains('=')) {
            *key = text.replacen(": ", "=", 1).into();
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn structure_comes_from_yaml_and_texts_come_from_json() {
        let json = br#"{"services": {"a": {"ulimits": {"core": {}}, "command": ["\n x"]}}}"#;
        let yaml = b"services: {a: {ulimits: {core: {soft: 0, hard: 0}}, command: [' x']}}";
        let expected = json!({"ulimits": {"core": {"soft": 0, "hard": 0}}, "command": ["\n x"]});
        assert_eq!(combine(json, yaml).unwrap()["services"]["a"], expected);
    }

    #[test]
    fn one_form_is_enough() {
        let yaml = b"services: {a: {memswap_limit: '-1', build: {ssh: [default, 'key: /id']}}}";
        let expected = json!({"memswap_limit": -1, "build": {"ssh": ["default", "key=/id"]}});
        assert_eq!(combine(b"", yaml).unwrap()["services"]["a"], expected);
        assert_eq!(combine(b"{}", b"["), Some(json!({})));
        assert_eq!(combine(b"", b""), None);
    }
}
