//! Finds what a converge would refuse or ignore, for `validate` and `plan`.

use std::path::Path;

use banquet_sdk::{Context, Error, Result, lenient};
use banquet_sdk_tools::tool;
use serde_json::Value;

use crate::play::{self, TOOL};
use crate::settings::{Config, Place, WithoutEffect};
use crate::workstation;

/// Built-in transports for which Ansible has no connection plugin.
const UNREACHABLE: [&str; 2] = ["kubernetes", "sandbox"];

/// Fails for settings that a converge would refuse. The kitchen checks the declared paths itself.
pub fn check(cx: &Context, config: &Config, place: Place) -> Result<()> {
    if place == Place::Instance {
        cx.needs_posix("Ansible without `run_from: workstation`")?;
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
pub fn warnings(cx: &Context, config: &Config, ignored: &WithoutEffect) -> Vec<Error> {
    let is_set = |value: &Option<Value>| {
        value
            .as_ref()
            .is_some_and(|it| lenient::as_bool(it) != Some(false))
    };
    let has_file = |name| tool::lookup(cx, Some(TOOL), name, Path::is_file).is_some();
    let no_questions = "a converge cannot ask questions";
    let missing_cfg = config.ansible_cfg_path.as_ref();
    let missing_cfg = missing_cfg.is_some_and(|path| !cx.root.join(path).exists());
    let conditions = [
        (
            "ansiblefile_path",
            is_set(&ignored.ansiblefile_path) || has_file("Ansiblefile"),
            "the roles of the Ansiblefile are not installed; list them in `requirements_path`",
        ),
        (
            "kerberos_conf_file",
            is_set(&ignored.kerberos_conf_file) || has_file("kerberos_conf"),
            "the Kerberos configuration is not copied to /etc/krb5.conf; use `uploads` and \
             `custom_pre_play_command`",
        ),
        (
            "require_windows_support",
            is_set(&ignored.require_windows_support),
            "pywinrm and Kerberos are not installed; use `custom_post_install_command`",
        ),
        (
            "require_ruby_for_busser",
            is_set(&ignored.require_ruby_for_busser),
            "Ruby is not installed; for Serverspec, the image must have Ruby and the gem",
        ),
        (
            "ask_vault_pass",
            is_set(&ignored.ask_vault_pass),
            no_questions,
        ),
        (
            "ask_sudo_pass",
            is_set(&ignored.ask_sudo_pass),
            no_questions,
        ),
        ("step", is_set(&ignored.step), no_questions),
        (
            "ansible_cfg_path",
            missing_cfg && !config.ignore_ansible_cfg,
            "the file does not exist, so Ansible runs without it",
        ),
    ];
    let conditions = conditions.into_iter().filter(|(_, applies, _)| *applies);
    let mut warnings: Vec<Error> = conditions
        .map(|(key, _, message)| Error::config(format!("/{key}"), message))
        .collect();
    for (name, value) in &config.env_vars {
        if value.0.contains(['$', '`']) {
            let message = "the value is passed as written; kitchen-ansible lets a shell expand it";
            warnings.push(Error::config(format!("/env_vars/{name}"), message));
        }
    }
    warnings
}
