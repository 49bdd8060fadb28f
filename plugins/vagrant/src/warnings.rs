//! Settings that are accepted, but do not have the effect that they have in kitchen-vagrant.

use std::path::Path;

use banquet_sdk::{Context, Error, lenient};
use serde_json::Value;

use crate::settings::Settings;
use crate::{erb_template, vagrantfile};

/// kitchen-vagrant puts the values of these keys between double quotes of Ruby, unescaped.
const INTERPOLATED: [&str; 11] = [
    "box",
    "box_url",
    "box_version",
    "box_arch",
    "vm_hostname",
    "username",
    "password",
    "ssh_key",
    "winrm",
    "customize",
    "env",
];

/// Switches that lack their effect: the key, the warning and the advice.
const IGNORED_SWITCHES: [(&str, &str, &str); 3] = [
    (
        "use_sudo",
        "`use_sudo` has no effect: Vagrant runs as the user of the kitchen",
        "Give that user access to the provider, or run the kitchen with sudo.",
    ),
    (
        "dry_run",
        "`dry_run` has no effect: machines are created and destroyed",
        "`kitchen plan` shows the steps without running them.",
    ),
    (
        "use_cached_chef_client",
        "`use_cached_chef_client` shares the directory, but Chef is still downloaded each time",
        "To avoid the download, use a box that has Chef.",
    ),
];

pub fn collect(cx: &Context, settings: &Settings) -> Vec<Error> {
    let values = &cx.section.values;
    let mut warnings = Vec::new();
    for (key, message, hint) in IGNORED_SWITCHES {
        if values.get(key).and_then(lenient::as_bool) == Some(true) {
            warnings.push(Error::config(format!("/{key}"), message).hint(hint));
        }
    }
    match erb_template::find(cx, settings) {
        Some(template) => warnings.extend(erb_template::check(cx, &template).err()),
        None => {
            let keys = INTERPOLATED.into_iter();
            let keys = keys.filter(|key| values.get(*key).is_some_and(has_interpolation));
            warnings.extend(keys.map(interpolation));
        }
    }
    let files = settings.vagrantfiles.0.iter();
    warnings.extend(files.filter_map(|path| defined_machines(cx, path)));
    // These stop only `create`, so that a machine with such settings can still be destroyed.
    warnings.extend(vagrantfile::check(cx, settings).err());
    warnings
}

fn has_interpolation(value: &Value) -> bool {
    match value {
        Value::String(text) => text.contains("#{"),
        Value::Array(items) => items.iter().any(has_interpolation),
        // `storage` of libvirt is Ruby here too.
        Value::Object(map) => map
            .iter()
            .any(|(key, value)| key != "storage" && has_interpolation(value)),
        _ => false,
    }
}

fn interpolation(key: &str) -> Error {
    let message = format!("`#{{…}}` in `{key}` stays text; kitchen-vagrant runs it as Ruby");
    Error::config(format!("/{key}"), message)
        .hint("Use ERB in the kitchen file, for example `<%= ENV['HOME'] %>`.")
}

/// kitchen-vagrant starts every machine that a Vagrantfile defines.
fn defined_machines(cx: &Context, path: &Path) -> Option<Error> {
    let text = vagrantfile::read_template(Path::new(&Settings::path(cx, path))).ok()?;
    let mut code = text.lines().filter(|it| !it.trim_start().starts_with('#'));
    code.any(|line| line.contains(".vm.define")).then(|| {
        let path = path.display();
        let message = format!("the machines that {path} defines are not started");
        Error::config("/vagrantfiles", message)
            .hint("Make each machine a suite, and join them under `multisuites`.")
    })
}
