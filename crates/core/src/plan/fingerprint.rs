//! Describes steps as JSON, so that `--resume` and `--reuse` notice a change of the file.
//!
//! Hashes of these texts are stored. Keys without a value are left out, so a step can gain a key whose
//! default is empty or `false`, and its stored hashes stay valid.

use serde_json::{Value, json};

use crate::matrix::{Cluster, Step, StepNode, each};

/// A hash of the step's own settings, and of those of the plugins that it uses in `cluster`. What the
/// files of the project hold is no part of it.
pub(crate) fn hash_settings(node: &StepNode, cluster: &Cluster) -> String {
    let mut hasher = blake3::Hasher::new();
    each(node, &mut |step| {
        let options = &step.options;
        let expected = json!([
            options.expect_failure,
            options.allow_failure,
            options.idempotent,
            options.files_except,
        ]);
        let members = step.suites().filter_map(|suite| cluster.member(suite));
        let plugins: Vec<_> = members
            .flat_map(|member| step.form().plugins.iter().map(|kind| member.plugin(*kind)))
            .map(|plugin| (&plugin.name, &plugin.section.values))
            .collect();
        let all = json!([step.text, describe_keys(step), expected, plugins]);
        hasher.update(all.to_string().as_bytes());
    });
    hasher.finalize().to_hex()[..16].to_owned()
}

/// The step's word and keys, with the settings that it gives to plugins.
pub(crate) fn describe_keys(step: &Step) -> Value {
    let keys = without_empty_keys(step.behavior().to_json());
    json!([step.form().word, keys, step.overrides.values])
}

/// All that is written of a step or block, without its place in the file.
pub(crate) fn describe_node(node: &StepNode) -> Value {
    // An empty `files_except` differs from none. Each build begins `--reuse` anew, so new options do no harm.
    let options = json!(node.options());
    match node {
        StepNode::Step(step) => {
            json!([
                step.text,
                describe_keys(step),
                step.groups,
                step.choices,
                options
            ])
        }
        StepNode::Block(block) => {
            let keys = without_empty_keys(block.behavior.to_json());
            let children: Vec<_> = block.children.iter().map(describe_node).collect();
            json!([block.form.word, keys, options, children])
        }
    }
}

fn without_empty_keys(value: Value) -> Value {
    match value {
        Value::Array(items) => items.into_iter().map(without_empty_keys).collect(),
        Value::Object(map) => {
            let entries = map.into_iter();
            let entries = entries.map(|(key, value)| (key, without_empty_keys(value)));
            let mut map: serde_json::Map<_, _> =
                entries.filter(|(_, value)| !is_empty(value)).collect();
            map.sort_keys();
            map.into()
        }
        scalar => scalar,
    }
}

/// An empty text and 0 are values: `NAME: ""` sets a variable, and `allow_failures: 0` a limit.
fn is_empty(value: &Value) -> bool {
    match value {
        Value::Null | Value::Bool(false) => true,
        Value::Array(items) => items.is_empty(),
        Value::Object(map) => map.is_empty(),
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn new_keys_with_empty_defaults_change_nothing() {
        let later = json!({"z": 0, "flag": false, "inner": {"list": [], "text": null}, "a": ""});
        assert_eq!(without_empty_keys(later).to_string(), r#"{"a":"","z":0}"#);
    }
}
