//! The hosts of the pool, from the configuration or from a file.

use std::collections::HashMap;
use std::path::PathBuf;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::SystemTime;

use banquet_erb::Environment;
use banquet_sdk::{Context, Error, Result, lenient, wording};
use banquet_system::{files, text};
use banquet_yaml::{Dialect, parse_boolean};
use serde_json::Value;

use crate::host::Host;
use crate::settings::{Settings, is_plain_name};

const LONGEST_FILE: u64 = 4 << 20;

type Hosts = Arc<[Arc<Host>]>;

/// Reads each list of hosts once for all members. A file is read again only if it has changed, for
/// example by a hook.
#[derive(Default)]
pub struct Inventory(Mutex<HashMap<Source, Result<Hosts>>>);

#[derive(PartialEq, Eq, Hash)]
enum Source {
    /// The list as JSON.
    Inline(String),
    /// With the length and the modification time, if the file exists.
    File(PathBuf, Option<(u64, SystemTime)>),
}

impl Inventory {
    /// The checked hosts. Their MAC addresses are in lower case, with colons.
    pub fn hosts(&self, cx: &Context, settings: &Settings) -> Result<Hosts> {
        let source = match &settings.hosts {
            Value::String(path) => {
                let path = files::locate(path, &cx.root);
                let version = path
                    .metadata()
                    .and_then(|it| Ok((it.len(), it.modified()?)));
                Source::File(path, version.ok())
            }
            list => Source::Inline(list.to_string()),
        };
        let mut lists = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        lists
            .entry(source)
            .or_insert_with(|| read(cx, settings))
            .clone()
    }
}

fn read(cx: &Context, settings: &Settings) -> Result<Hosts> {
    let wrong = |message: String| Error::config("/hosts", message);
    let list = match &settings.hosts {
        Value::String(path) => {
            read_file(cx, path).map_err(|it| wrong(format!("read {path}: {it}")))?
        }
        list => list.clone(),
    };
    let list = list.as_array().filter(|it| !it.is_empty());
    let list = list.ok_or_else(|| wrong("it needs a list of hosts, or a file with one".into()))?;
    let (mut hosts, mut owners) = (Vec::new(), HashMap::new());
    for (value, number) in list.iter().zip(1..) {
        let name = value["name"]
            .as_str()
            .map_or(format!("number {number}"), Into::into);
        let host = parse(value).map_err(|it| wrong(format!("host {name}: {it}")))?;
        for (key, value) in [
            ("name", host.name.clone()),
            ("MAC address", host.mac.clone()),
            ("address", host.address.to_string()),
            ("controller", host.bmc.url.clone()),
        ] {
            if let Some(other) = owners.insert((key, value.clone()), name.clone()) {
                return Err(wrong(format!(
                    "the hosts {other} and {name} have the same {key}, {value}"
                )));
            }
        }
        hosts.push(Arc::new(host));
    }
    Ok(hosts.into())
}

fn read_file(cx: &Context, path: &str) -> Result<Value, String> {
    let path = files::locate(path, &cx.root);
    let template = text::read(&path, LONGEST_FILE).map_err(|it| it.to_string())?;
    let rendered =
        banquet_erb::render(&template, &path, Environment::current).map_err(|it| it.message)?;
    parse_file(&rendered.text)
}

fn parse_file(text: &str) -> Result<Value, String> {
    let mut value: Value =
        banquet_yaml::from_str(text, Dialect::Literal).map_err(|it| it.to_string())?;
    let mut hosts = value.get_mut("hosts").map(Value::take).unwrap_or(value);
    // Unlike kitchen.yml, this file may have `y` and `n` as booleans.
    for host in hosts.as_array_mut().into_iter().flatten() {
        for pointer in ["/take_over", "/bmc/uefi"] {
            if let Some(value) = host.pointer_mut(pointer)
                && let Some(flag) = value.as_str().and_then(parse_boolean)
            {
                *value = flag.into();
            }
        }
    }
    Ok(hosts)
}

fn parse(value: &Value) -> Result<Host, String> {
    for key in ["name", "mac", "bmc.username", "bmc.password"] {
        // The value is not shown, because it may be a secret.
        let kind = match key.split('.').try_fold(value, |map, key| map.get(key)) {
            None | Some(Value::String(_)) => continue,
            Some(Value::Number(_) | Value::Bool(_)) if key == "bmc.password" => continue,
            Some(Value::Number(_)) => "a number",
            Some(Value::Bool(_)) => "a boolean",
            Some(Value::Null) => "empty",
            Some(Value::Array(_)) => "a list",
            Some(Value::Object(_)) => "a map",
        };
        return Err(format!("YAML has read `{key}` as {kind}; put it in quotes"));
    }
    let mut host: Host =
        lenient::from_value(value.clone()).map_err(|it| wording::serde_error(&it.to_string()))?;
    host.mac = host.mac.to_lowercase().replace('-', ":");
    let is_byte = |it: &str| it.len() == 2 && it.bytes().all(|it| it.is_ascii_hexdigit());
    if host.mac.len() != 17 || !host.mac.split(':').all(is_byte) {
        return Err(format!("`{}` is not a MAC address", host.mac));
    }
    if !is_plain_name(&host.name) {
        return Err("a name may have only letters, digits, `.`, `_` and `-`".into());
    }
    host.bmc.parsed_url()?;
    host.bmc.parsed_fingerprint()?;
    Ok(host)
}

#[cfg(test)]
mod tests {
    use banquet_sdk::{Identity, Section};
    use serde_json::json;

    use super::*;

    #[test]
    fn a_file_is_read_again_only_after_a_change() {
        let root = tempfile::tempdir().unwrap();
        let cx = Context::for_tests(
            Identity::for_tests(),
            root.path().into(),
            Section::default(),
        );
        let settings = Settings {
            hosts: "hosts.yml".into(),
            ..Settings::default()
        };
        let inventory = Inventory::default();
        assert!(inventory.hosts(&cx, &settings).is_err());
        for name in ["r1", "renamed"] {
            let bmc = json!({"url": "ipmi://bmc", "username": "u", "password": "p"});
            let list = json!([{"name": name, "mac": "52:54:00:00:00:11", "address": "192.0.2.11", "bmc": bmc}]);
            std::fs::write(root.path().join("hosts.yml"), list.to_string()).unwrap();
            let hosts = inventory.hosts(&cx, &settings).unwrap();
            assert_eq!(hosts[0].name, name);
            assert!(Arc::ptr_eq(
                &hosts,
                &inventory.hosts(&cx, &settings).unwrap()
            ));
        }
    }

    #[test]
    fn a_password_that_is_not_text_is_named_and_not_shown() {
        for written in ["[hush]", "{hush}", "#hush"] {
            let hosts = parse_file(&format!("- bmc:\n    password: {written}")).unwrap();
            let error = parse(&hosts[0]).err().unwrap();
            assert!(
                error.contains("`bmc.password`") && !error.contains("hush"),
                "{error}"
            );
        }
    }

    #[test]
    fn values_of_a_hosts_file_keep_their_spelling() {
        for written in ["08154711", "0755", "1e3", "0x1F", "1.10", "no", "y"] {
            let text = format!(
                "login: &login {{username: {written}, password: {written}}}
hosts:
- name: {written}
  mac: 52:54:00:00:00:11
  address: 192.0.2.11
  labels: [{written}]
  take_over: y
  bmc: {{<<: *login, url: 'ipmi://bmc', cipher: 17, uefi: true, ca_file: }}"
            );
            let host = parse(&parse_file(&text).unwrap()[0]).unwrap();
            let bmc = &host.bmc;
            let texts = [
                &host.name,
                &host.labels.0[0],
                &bmc.username,
                &bmc.password.0,
            ];
            assert_eq!(texts, [written; 4]);
            assert!(host.take_over && bmc.uefi);
            assert_eq!((bmc.cipher, &bmc.ca_file), (Some(17), &None));
        }
    }
}
