//! Settings that are accepted, but lack the effect that they have in Test Kitchen.

use banquet_sdk::{Context, Error, lenient};
use banquet_sdk_tools::shell::login;
use serde_json::Value;

use crate::config::flavor::Flavor;
use crate::config::spec::Spec;
use crate::containers::container;
use crate::networks::shared_network;

pub fn of_driver(cx: &Context, spec: &Spec) -> Vec<Error> {
    let mut warnings = spec.findings.warnings.clone();
    let mut warn = |key: &str, reason: &str, hint: &str| {
        let message = format!("`{key}` has no effect: {reason}");
        warnings.push(Error::config(format!("/{key}"), message).hint(hint));
    };
    let value = |key: &str| cx.section.values.get(key).unwrap_or(&Value::Null);
    let is_in_template = spec.dockerfile.is_some();
    if spec.flavor == Flavor::Docker && !spec.has_login() && !is_in_template {
        for key in ["username", "private_key", "public_key"] {
            if !value(key).is_null() {
                warn(key, "the image is not prepared", "Set `prepare: true`.");
            }
        }
    }
    if spec.flavor == Flavor::Docker && spec.socket.is_none() {
        let binary = value("binary").as_str().unwrap_or("docker");
        if binary.contains(" -") || !binary.contains("docker") {
            let hint = "Name the engine in `socket`. Without it, Docker is preferred to Podman.";
            warn("binary", "the driver calls the engine's API", hint);
        }
    }
    if spec.flavor == Flavor::Dokken && value("creds_file").is_string() {
        let reason = "credentials come from your Docker configuration";
        warn("creds_file", reason, "Run `docker login`.");
    }
    if spec.flavor == Flavor::Dokken
        && lenient::as_bool(value("docker_config_creds")) == Some(false)
    {
        let reason = "the credentials of your Docker configuration are always used";
        warn(
            "docker_config_creds",
            reason,
            "Point DOCKER_CONFIG at an empty directory.",
        );
    }
    let is_default_network = match &spec.network {
        Some(network) => !container::is_user_defined(network),
        None => cx.identity.cluster.is_none() && !spec.uses_project_network(cx),
    };
    if is_default_network && spec.more_networks.is_empty() && !spec.hostname_aliases.0.is_empty() {
        let hint = "Put the suites into a multisuite, or name a network of your own in `network`.";
        warn("hostname_aliases", "this network has no name service", hint);
    }
    if spec.flavor == Flavor::Dokken
        && lenient::as_bool(value("ipv6")) == Some(true)
        && spec.network.is_none()
        && !spec.uses_project_network(cx)
    {
        let hint =
            "Create a network with `docker network create --ipv6`, and name it in `network_mode`.";
        warn("ipv6", "the network of a cluster has IPv4 only", hint);
    }
    warnings.extend(shared_network::warning(cx, spec));
    warnings.extend(ssh_without_network(cx, spec));
    warnings
}

fn ssh_without_network(cx: &Context, spec: &Spec) -> Option<Error> {
    let is_affected = cx.plugins.transport == "ssh" && spec.has_login() && !spec.has_own_network();
    let message = "sshd is not started in a container without a `network` of its own";
    is_affected.then(|| Error::config("/network", message).hint("Use the transport `docker`."))
}

/// Keys of the transport `ssh` that change what a command sees or where it runs. Its other keys
/// only tune a connection, or give way to the login that the driver sets up.
const VISIBLE_SSH_KEYS: [&str; 8] = [
    "forward_agent",
    "proxy_command",
    "proxy_jump",
    "request_pty",
    "ssh_gateway",
    "ssh_http_proxy",
    "ssh_proxy_command",
    "sudo_password",
];

/// For the transport `docker` in a file that names no transport, and so is written for `ssh`.
pub fn of_ssh_keys(cx: &Context) -> Vec<Error> {
    if login::names_transport(cx) {
        return Vec::new();
    }
    let is_set = |key: &&str| {
        let value = cx.section.values.get(*key);
        value.is_some_and(|it| !it.is_null() && lenient::as_bool(it) != Some(false))
    };
    let warning = |key| {
        let message = format!("`{key}` has no effect: commands go through the engine");
        Error::config(format!("/{key}"), message).hint("Add `name: ssh` to the transport.")
    };
    let keys = VISIBLE_SSH_KEYS.into_iter();
    keys.filter(is_set).map(warning).collect()
}

/// For the transport `docker_cli`.
pub fn of_cli_transport(cx: &Context) -> Vec<Error> {
    let changed = [
        ("lxc_driver", Value::Bool(false)),
        ("docker_base", "docker".into()),
    ];
    let changed = changed.into_iter().filter(|(key, default)| {
        let value = cx.section.values.get(*key);
        value.is_some_and(|value| !value.is_null() && value != default)
    });
    changed
        .map(|(key, _)| {
            let message = format!("`{key}` has no effect: the transport calls the engine's API");
            Error::config(format!("/{key}"), message)
                .hint("The driver's `socket` names the engine.")
        })
        .collect()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::config::spec::tests::context;

    #[test]
    fn only_settings_without_effect_are_reported() {
        for (flavor, section, expected) in [
            (
                Flavor::Docker,
                json!({"username": "app"}),
                Some("/username"),
            ),
            (
                Flavor::Docker,
                json!({"username": "app", "prepare": true}),
                None,
            ),
            (Flavor::Docker, json!({"binary": "podman"}), Some("/binary")),
            (Flavor::Docker, json!({"binary": "/usr/bin/docker"}), None),
            (
                Flavor::Docker,
                json!({"volume": "$BANQUET_NOT_SET/a:/a"}),
                Some("/volume"),
            ),
            (
                Flavor::Docker,
                json!({"hostname_aliases": "a"}),
                Some("/hostname_aliases"),
            ),
            (
                Flavor::Docker,
                json!({"hostname_aliases": "a", "network": "lan"}),
                None,
            ),
            (
                Flavor::Dokken,
                json!({"creds_file": "creds.json"}),
                Some("/creds_file"),
            ),
        ] {
            let cx = context(section.clone());
            let warnings = of_driver(&cx, &Spec::of(&cx, flavor).unwrap());
            let keys: Vec<_> = warnings.iter().filter_map(|it| it.key.as_deref()).collect();
            assert_eq!(keys, Vec::from_iter(expected), "{section}");
        }
    }
}
