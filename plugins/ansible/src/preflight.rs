//! Finds what a converge would refuse or ignore, for `validate` and `plan`.

use std::path::Path;

use banquet_sdk::{Context, Error, Result, lenient};
use banquet_sdk_tools::tool;
use serde_json::Value;

use crate::play::{self, TOOL};
use crate::settings::{Config, Place};
use crate::workstation;

/// Built-in transports for which Ansible has no connection plugin.
const UNREACHABLE: [&str; 2] = ["kubernetes", "sandbox"];

/// Keys without effect that deserve a warning, each with its message.
const IGNORED: [(&str, &str); 7] = [
    (
        "ansiblefile_path",
        "the roles of the Ansiblefile are not installed; list them in `requirements_path`",
    ),
    (
        "kerberos_conf_file",
        "the Kerberos configuration is not copied to /etc/krb5.conf; use `uploads` and \
         `custom_pre_play_command`",
    ),
    (
        "require_windows_support",
        "pywinrm and Kerberos are not installed; use `custom_post_install_command`",
    ),
    (
        "require_ruby_for_busser",
        "Ruby is not installed; for Serverspec, the image must have Ruby and the gem",
    ),
    ("ask_vault_pass", "a converge cannot ask questions"),
    ("ask_sudo_pass", "a converge cannot ask questions"),
    ("step", "a converge cannot ask questions"),
];

/// Fails on a workstation that Ansible itself does not support.
pub fn check_system() -> Result<()> {
    let alternative =
        "Run Ansible on the machines with `ansible_playbook`, or run the kitchen in WSL.";
    banquet_system::os::needs_unix("Ansible", alternative)
}

/// Fails for settings that a converge would refuse. The kitchen checks the declared paths itself.
pub fn check(cx: &Context, config: &Config, place: Place) -> Result<()> {
    if place == Place::Instance {
        cx.needs_posix("Ansible without `run_from: workstation`")?;
    } else {
        check_system()?;
    }
    play::options(config, false)?;
    play::playbook(cx, config)?;
    play::vault_files(cx, config)?;
    if place == Place::Workstation
        && workstation::generates_inventory(config)
        && UNREACHABLE.contains(&cx.plugins.transport.as_str())
    {
        return Err(workstation::unreachable_transport(cx));
    }
    if let (None, Some(file)) = (&config.ansible_inventory, &config.ansible_inventory_file)
        && file != "none"
    {
        tool::required(cx, "ansible_inventory_file", file)?;
    }
    if place == Place::Workstation {
        for file in play::variables(cx, config).1 {
            let listed = config.extra_vars_file.0.contains(&file);
            let key = if listed {
                "extra_vars_file"
            } else {
                "extra_vars"
            };
            tool::required(cx, key, &file)?;
        }
    }
    Ok(())
}

/// Settings and files that have an effect in the Ruby plugins, and none here.
pub fn warnings(cx: &Context, config: &Config) -> Vec<Error> {
    let has_file = |name| tool::lookup(cx, Some(TOOL), name, Path::is_file).is_some();
    let is_on = |value: &Value| !value.is_null() && lenient::as_bool(value) != Some(false);
    let applies = |key: &str| match key {
        "ansiblefile_path" if has_file("Ansiblefile") => true,
        "kerberos_conf_file" if has_file("kerberos_conf") => true,
        key => cx.section.values.get(key).is_some_and(is_on),
    };
    let ignored = IGNORED.into_iter().filter(|(key, _)| applies(key));
    let mut warnings =
        Vec::from_iter(ignored.map(|(key, it)| Error::config(format!("/{key}"), it)));
    let cfg = config.ansible_cfg_path.as_ref();
    if !config.ignore_ansible_cfg && cfg.is_some_and(|path| !cx.root.join(path).exists()) {
        let message = "the file does not exist, so Ansible runs without it";
        warnings.push(Error::config("/ansible_cfg_path", message));
    }
    for (name, value) in &config.env_vars {
        if value.0.contains(['$', '`']) {
            let message = "the value is passed as written; kitchen-ansible lets a shell expand it";
            warnings.push(Error::config(format!("/env_vars/{name}"), message));
        }
    }
    warnings
}
