//! Where the instance is, as InSpec's options say it.

use banquet_sdk::values::parse_duration;
use banquet_sdk::{Context, Error, Result, Shell, SshTarget, Target, WinrmTarget, lenient};
use banquet_sdk_tools::tool::Base;
use serde_json::{Map, Value, json};

use crate::config::Config;

/// Options of `inspec exec` (as its configuration file has them) and variables for it.
pub(crate) type Way = (Map<String, Value>, Vec<(String, String)>);

/// Keys of the transports that InSpec has under the same names.
const RETRY_KEYS: [&str; 3] = [
    "connection_retries",
    "connection_retry_sleep",
    "max_wait_until_ready",
];
const SSH_KEYS: [&str; 6] = [
    "connection_timeout",
    "keepalive",
    "keepalive_interval",
    "compression",
    "compression_level",
    "forward_agent",
];

/// How InSpec reaches the instance (kitchen-inspec, `runner_options_for_*`).
pub(crate) fn way(cx: &Context, target: Target, config: &Config, base: &Base) -> Result<Way> {
    match target {
        Target::Ssh(ssh) => {
            let mut options = transport_options(cx, &[&RETRY_KEYS[..], &SSH_KEYS].concat());
            options.extend(over_ssh(cx.shell(), &ssh, config, base));
            Ok((options, Vec::new()))
        }
        Target::Winrm(winrm) => {
            let mut options = transport_options(cx, &RETRY_KEYS);
            options.extend(over_winrm(&winrm, config));
            Ok((options, Vec::new()))
        }
        Target::Container(container) => {
            let options = object(json!({"backend": "docker", "host": container.id}));
            let mut variables = vec![("DOCKER_HOST".to_owned(), container.engine)];
            if let Some(path) = container.certificates {
                variables.push(("DOCKER_TLS_VERIFY".into(), "1".into()));
                variables.push(("DOCKER_CERT_PATH".into(), path.display().to_string()));
            }
            Ok((options, variables))
        }
        Target::Local => Ok((object(json!({"backend": "local"})), Vec::new())),
        Target::Other => Err(Error::unsupported(
            "InSpec cannot reach the instance by itself: its transport is neither ssh, winrm, docker nor exec",
        )
        .hint("Reach it by the transport ssh.")),
    }
}

/// The numbers and switches that the transport's settings have for these keys.
fn transport_options(cx: &Context, keys: &[&str]) -> Map<String, Value> {
    let entry = |key: &&str| {
        let value = cx.transport_setting(key)?;
        let value = match value {
            Value::Number(_) | Value::Bool(_) => value.clone(),
            Value::String(text) => match lenient::as_bool(value) {
                Some(switch) => switch.into(),
                // A count has the same value as so many seconds.
                None => json!(lenient::Seconds(parse_duration(text).ok()?)),
            },
            _ => return None,
        };
        Some(((*key).to_owned(), value))
    };
    keys.iter().filter_map(entry).collect()
}

fn over_winrm(winrm: &WinrmTarget, config: &Config) -> Map<String, Value> {
    let (certificate, key) = winrm.certificate.clone().unzip();
    let mode = if winrm.basic {
        "plaintext"
    } else if key.is_some() {
        "ssl"
    } else {
        "negotiate"
    };
    object(json!({
        "backend": "winrm",
        "host": config.host.as_ref().unwrap_or(&winrm.hostname),
        "port": config.port.unwrap_or(winrm.port),
        "user": winrm.username,
        "password": winrm.password,
        "ssl": winrm.ssl,
        "self_signed": !winrm.verify,
        "winrm_transport": mode,
        "winrm_basic_auth_only": winrm.basic,
        "client_cert": certificate,
        "client_key": key,
    }))
}

fn over_ssh(shell: Shell, ssh: &SshTarget, config: &Config, base: &Base) -> Map<String, Value> {
    let keys: Vec<String> = ssh
        .keys
        .iter()
        .filter(|key| key.exists())
        .map(|key| key.display().to_string())
        .collect();
    let sudo = base.sudo && ssh.username != "root" && shell == Shell::Posix;
    let proxy = config.proxy_command.clone().or_else(|| proxy_command(ssh));
    let options = json!({
        "backend": "ssh",
        "host": config.host.as_ref().unwrap_or(&ssh.hostname),
        "port": config.port.unwrap_or(ssh.port),
        "user": ssh.username,
        "key_files": (!keys.is_empty()).then_some(keys),
        "password": ssh.password,
        "sudo": sudo.then_some(true),
        "sudo_password": ssh.sudo_password.as_ref().filter(|_| sudo),
        "sudo_command": sudo.then(|| base.sudo_command.as_deref().unwrap_or("sudo -E")),
        "sudo_options": config.sudo_options.as_ref().filter(|_| sudo),
        "proxy_command": proxy,
        "forward_agent": config.forward_agent,
    });
    object(options)
}

/// The transport's way through other hosts, without ssh's doubled percent signs: InSpec knows `%h`
/// and `%p` only.
fn proxy_command(ssh: &SshTarget) -> Option<String> {
    let options = ssh.options.iter();
    let mut command = options.filter_map(|option| option.strip_prefix("ProxyCommand="));
    command
        .next_back()
        .map(|command| command.replace("%%", "%"))
}

fn object(value: Value) -> Map<String, Value> {
    match value {
        Value::Object(map) => map
            .into_iter()
            .filter(|(_, value)| !value.is_null())
            .collect(),
        _ => Map::new(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn ssh(user: &str) -> SshTarget {
        SshTarget {
            hostname: "10.0.0.2".into(),
            port: 22,
            username: user.into(),
            keys: vec!["/no/such/key".into()],
            password: Some("secret".into()),
            options: ["-o", "ProxyCommand=ssh -W %%h:%%p gate"]
                .map(String::from)
                .into(),
            ..SshTarget::default()
        }
    }

    #[test]
    fn a_user_becomes_root_by_sudo_and_root_needs_none() {
        let (config, base) = (
            Config::default(),
            Base {
                sudo: true,
                ..Base::default()
            },
        );
        assert_eq!(
            Value::Object(over_ssh(Shell::Posix, &ssh("kitchen"), &config, &base)),
            json!({"backend": "ssh", "host": "10.0.0.2", "port": 22, "user": "kitchen",
                   "password": "secret", "sudo": true, "sudo_command": "sudo -E",
                   "proxy_command": "ssh -W %h:%p gate"})
        );
        assert_eq!(
            over_ssh(Shell::Posix, &ssh("root"), &config, &base).get("sudo"),
            None
        );
    }

    #[test]
    fn the_settings_may_name_another_place() {
        let config = Config {
            host: Some("192.0.2.1".into()),
            port: Some(2222),
            proxy_command: Some("nc %h %p".into()),
            ..Config::default()
        };
        let options = over_ssh(Shell::Posix, &ssh("root"), &config, &Base::default());
        assert_eq!(options["host"], "192.0.2.1");
        assert_eq!(options["port"], 2222);
        assert_eq!(options["proxy_command"], "nc %h %p");
    }

    #[test]
    fn winrm_has_the_options_of_kitchen_inspec() {
        let winrm = WinrmTarget {
            hostname: "win".into(),
            port: 5986,
            ssl: true,
            ..WinrmTarget::default()
        };
        let options = over_winrm(&winrm, &Config::default());
        let values = ["backend", "host", "port", "ssl", "self_signed"].map(|key| &options[key]);
        assert_eq!(json!(values), json!(["winrm", "win", 5986, true, true]));
        assert!(!options.contains_key("client_cert"));
    }
}
