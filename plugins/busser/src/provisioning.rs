//! Recognises the directories among a suite's tests that hold the input of a provisioner.

use std::path::Path;

use banquet_sdk::Context;
use serde_json::Value;

/// The first five are those that Test Kitchen skips (verifier/busser.rb, `plugins`).
const CHEF: &[&str] = &[
    "data",
    "data_bags",
    "environments",
    "nodes",
    "roles",
    "apply",
    "clients",
    "cookbooks",
    "site-cookbooks",
];
const PUPPET: &[&str] = &[
    "puppet",
    "files",
    "hiera",
    "hiera_keys",
    "hieradata",
    "manifests",
    "modules",
];
/// With the directories that Ansible itself reads beside a playbook.
const ANSIBLE: &[&str] = &[
    "ansible",
    "action_plugins",
    "callback_plugins",
    "collections",
    "filter_plugins",
    "group_vars",
    "handlers",
    "host_vars",
    "inventory",
    "library",
    "lookup_plugins",
    "module_utils",
    "tasks",
    "templates",
    "test_plugins",
    "vars",
];
const SALT: &[&str] = &["salt", "pillar"];

/// Whether the directory `name` of the tests has a name that a provisioner looks for, or contains a
/// path of the provisioner's settings. Names count with any provisioner, since the platforms of a
/// suite may use different ones.
pub(crate) fn owns(cx: &Context, name: &str) -> bool {
    if [CHEF, PUPPET, ANSIBLE, SALT].concat().contains(&name) {
        return true;
    }
    let Ok(directory) = cx.tests().join(name).canonicalize() else {
        return false;
    };
    let mut settings = cx.provisioner.values.values();
    settings.any(|value| points_into(value, &cx.root, &directory))
}

/// Paths may be items of lists, keys of maps (`uploads`), or joined by colons (`modules_path`).
fn points_into(value: &Value, root: &Path, directory: &Path) -> bool {
    let is_inside = |text: &str| {
        let mut paths = text
            .split(':')
            .chain([text])
            .map(|path| root.join(path).canonicalize());
        paths.any(|path| path.is_ok_and(|path| path.starts_with(directory)))
    };
    match value {
        Value::String(text) => is_inside(text),
        Value::Array(items) => items.iter().any(|item| points_into(item, root, directory)),
        Value::Object(map) => map
            .iter()
            .any(|(key, item)| is_inside(key) || points_into(item, root, directory)),
        _ => false,
    }
}
