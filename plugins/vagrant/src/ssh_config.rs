//! `vagrant ssh-config` and `winrm-config`: where machines can be reached.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use crate::record::Login;

/// What the text of `vagrant ssh-config` says, by name of machine, as keys of the state
/// (kitchen-vagrant, `update_state`). With `wsl`, paths of Windows are translated.
pub fn parse(text: &str, wsl: bool) -> BTreeMap<String, Login> {
    let mut all: BTreeMap<String, Login> = BTreeMap::new();
    let mut host = String::new();
    for line in text.lines() {
        let Some((key, value)) = line.trim().split_once(' ') else {
            continue;
        };
        let value = value.trim().trim_matches('"');
        if key == "Host" {
            value.clone_into(&mut host);
            all.entry(host.clone()).or_default();
        } else if let Some(login) = all.get_mut(&host) {
            let path = wsl_path(value).filter(|_| wsl && key == "IdentityFile");
            add(login, key, path.as_deref().unwrap_or(value));
        }
    }
    all
}

/// Whether this is Windows' subsystem for Linux, where `vagrant.exe` prints paths of Windows.
pub fn is_wsl() -> bool {
    let variables = ["WSL_DISTRO_NAME", "VAGRANT_WSL_ENABLE_WINDOWS_ACCESS"];
    let kernel = std::fs::read_to_string("/proc/version").unwrap_or_default();
    variables
        .iter()
        .any(|name| std::env::var_os(name).is_some())
        || kernel.to_lowercase().contains("microsoft")
}

/// Turns `C:/Users` into `/mnt/c/Users`.
fn wsl_path(path: &str) -> Option<String> {
    let (drive, rest) = path.split_once(":/")?;
    (drive.len() == 1).then(|| format!("/mnt/{}/{rest}", drive.to_lowercase()))
}

fn add(login: &mut Login, key: &str, value: &str) {
    let number = || value.parse::<u64>().map_or(json!(value), Value::from);
    match key {
        // What is published on every address is reached on the workstation's own.
        "HostName" if value == "0.0.0.0" => login.insert("hostname".into(), json!("127.0.0.1")),
        "HostName" => login.insert("hostname".into(), json!(value)),
        "Port" => login.insert("port".into(), number()),
        "User" => login.insert("username".into(), json!(value)),
        "Password" => login.insert("password".into(), json!(value)),
        "ProxyCommand" => login.insert("proxy_command".into(), json!(value)),
        "RDPPort" => login.insert("rdp_port".into(), number()),
        "IdentityFile" => {
            // Newer Vagrants know more than one key of theirs.
            let key = match login.get("ssh_key") {
                None => json!(value),
                Some(Value::Array(keys)) => [keys.as_slice(), &[json!(value)]].concat().into(),
                Some(one) => json!([one, value]),
            };
            login.insert("ssh_key".into(), key)
        }
        _ => None,
    };
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn machines_and_their_keys() {
        let text = "Host db\n  HostName 127.0.0.1\n  User vagrant\n  Port 2222\n  \
            IdentityFile \"/home/a b/key\"\n  IdentitiesOnly yes\n\nHost web\n  HostName 0.0.0.0\n  \
            IdentityFile /one\n  IdentityFile /two\n  IdentityFile /three\n  ProxyCommand nc %h %p\n";
        let all = parse(text, false);
        let db = json!({"hostname": "127.0.0.1", "username": "vagrant", "port": 2222, "ssh_key": "/home/a b/key"});
        assert_eq!(json!(all["db"]), db);
        let web = json!({"hostname": "127.0.0.1", "ssh_key": ["/one", "/two", "/three"], "proxy_command": "nc %h %p"});
        assert_eq!(json!(all["web"]), web);
        assert!(parse("==> nothing of this is known", false).is_empty());
    }

    #[test]
    fn key_paths_of_windows_are_translated_in_wsl() {
        let text = "Host a\n  IdentityFile C:/Users/Me/key\n  IdentityFile /key\n";
        let keys = |wsl| parse(text, wsl)["a"]["ssh_key"].clone();
        assert_eq!(keys(true), json!(["/mnt/c/Users/Me/key", "/key"]));
        assert_eq!(keys(false), json!(["C:/Users/Me/key", "/key"]));
    }
}
