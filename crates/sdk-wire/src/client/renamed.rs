//! Refuses the names of protocol 1.0, with an error that says what to rename.
//!
//! The version in a handshake does not tell which names a plugin uses, so every plugin is checked.

use banquet_sdk::{Error, Result};
use serde_json::Value;

use crate::message::{Initialized, Method};

const OLD_REPORTS_CHANGES: &str = "provisioner/tells_changes";

/// Renamed fields of results: the end of the method's name, the old field and the new one.
const FIELDS: [(&str, &str, &str); 3] = [
    ("/doctor", "faults", "findings"),
    ("/examine", "faults", "findings"),
    ("/package", "path", "image"),
];

/// Fails if the plugin announces a method only under its old name.
pub(super) fn check_handshake(hello: &Initialized) -> Result<()> {
    let announces = |name: &str| hello.capabilities.methods.iter().any(|own| own == name);
    let new = Method::ReportsChanges.name();
    if announces(OLD_REPORTS_CHANGES) && !announces(new) {
        return Err(rename_error("method", OLD_REPORTS_CHANGES, new));
    }
    Ok(())
}

/// Fails if the result of `method` has a field only under its old name.
pub(super) fn check_result(method: &str, result: &Value) -> Result<()> {
    for (end, old, new) in FIELDS {
        if method.ends_with(end) && result.get(old).is_some() && result.get(new).is_none() {
            return Err(rename_error("field", old, new));
        }
    }
    Ok(())
}

fn rename_error(kind: &str, old: &str, new: &str) -> Error {
    Error::unsupported(format!("the {kind} `{old}` belongs to protocol 1.0"))
        .hint(format!("Rename `{old}` to `{new}` in the plugin."))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn advice(checked: Result<()>) -> Option<String> {
        checked.err().map(|error| error.hints.concat())
    }

    #[test]
    fn old_method_is_refused_unless_the_new_one_is_announced_too() {
        let old = "provisioner/tells_changes";
        let new = "provisioner/reports_changes";
        let rename = format!("Rename `{old}` to `{new}` in the plugin.");
        for (methods, expected) in [
            (vec![old], Some(rename)),
            (vec![new], None),
            (vec![old, new], None),
            (vec![], None),
        ] {
            let hello =
                json!({"protocol": "1.1", "name": "lab", "capabilities": {"methods": methods}});
            let hello = serde_json::from_value(hello).unwrap();
            assert_eq!(advice(check_handshake(&hello)), expected, "{methods:?}");
        }
    }

    #[test]
    fn old_field_is_refused_unless_the_new_one_is_there_too() {
        let findings = Some("Rename `faults` to `findings` in the plugin.");
        let image = Some("Rename `path` to `image` in the plugin.");
        for (method, result, expected) in [
            ("driver/doctor", json!({"faults": []}), findings),
            ("verifier/examine", json!({"faults": []}), findings),
            ("driver/package", json!({"path": "a"}), image),
            ("driver/package", json!({"path": "a", "image": "b"}), None),
            ("transport/doctor", json!({"findings": []}), None),
            ("driver/create", json!({"path": "a"}), None),
        ] {
            let advice = advice(check_result(method, &result));
            assert_eq!(advice.as_deref(), expected, "{method}: {result}");
        }
    }
}
