//! Keeps Ansible from evaluating names and passwords as Jinja templates.

use serde_json::{Map, Value, json};

/// In JSON, Ansible reads an object with only this key as text that is never a template.
const UNSAFE: &str = "__ansible_unsafe";
/// The same mark in YAML.
const UNSAFE_TAG: &str = "!unsafe";

fn has_template(text: &str) -> bool {
    ["{{", "{%", "{#"].iter().any(|start| text.contains(start))
}

/// Marks each text in `value` that Ansible would evaluate.
pub fn mark_unsafe(value: &mut Value) {
    match value {
        Value::String(text) if has_template(text) => *value = json!({UNSAFE: text}),
        Value::Array(items) => items.iter_mut().for_each(mark_unsafe),
        Value::Object(map) => map.values_mut().for_each(mark_unsafe),
        _ => {}
    }
}

/// The text of an inventory. It is JSON, unless a name of a host or a group needs a mark: only YAML
/// can mark a key.
pub fn render_inventory(inventory: &Value) -> String {
    let names = ["hosts", "children"].map(|key| inventory["all"][key].as_object());
    let mut names = names.into_iter().flatten().flat_map(Map::keys);
    if names.any(|name| has_template(name)) {
        to_yaml(inventory) + "\n"
    } else {
        format!("{inventory:#}\n")
    }
}

fn to_yaml(value: &Value) -> String {
    match value {
        Value::Array(items) => {
            let items: Vec<_> = items.iter().map(to_yaml).collect();
            format!("[{}]", items.join(", "))
        }
        Value::Object(map) if map.contains_key(UNSAFE) => format!("{} {}", UNSAFE_TAG, map[UNSAFE]),
        Value::Object(map) => {
            let entry = |(key, value): (&String, &Value)| {
                let tag = if has_template(key) { "!unsafe " } else { "" };
                format!("{tag}{}: {}", json!(key), to_yaml(value))
            };
            let entries: Vec<_> = map.iter().map(entry).collect();
            format!("{{{}}}", entries.join(", "))
        }
        scalar => scalar.to_string(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_text_with_a_template_is_marked() {
        let mut value = json!({"port": 22, "roles": ["db", "{{6*7}}"], "password": "a{#b"});
        mark_unsafe(&mut value);
        assert_eq!(
            value,
            json!({"port": 22, "roles": ["db", {UNSAFE: "{{6*7}}"}], "password": {UNSAFE: "a{#b"}})
        );
    }

    #[test]
    fn names_are_tagged_and_variables_of_the_user_are_not() {
        let variables = json!({"own": "{{ x }}", "suite": {UNSAFE: "{%a"}});
        assert_eq!(
            render_inventory(&json!({"all": {"hosts": {"{%a": variables}}})),
            r#"{"all": {"hosts": {!unsafe "{%a": {"own": "{{ x }}", "suite": !unsafe "{%a"}}}}"#
                .to_owned()
                + "\n"
        );
    }
}
