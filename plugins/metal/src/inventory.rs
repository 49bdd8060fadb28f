//! The hosts of the pool, from the configuration or from a file.

use std::collections::HashMap;

use banquet_erb::Environment;
use banquet_sdk::{Context, Error, Result, lenient, wording};
use banquet_sdk_tools::{files, text};
use banquet_yaml::{Dialect, parse_boolean};
use serde_json::Value;

use crate::host::Host;
use crate::settings::{Settings, is_plain_name};

const LONGEST_FILE: u64 = 4 << 20;

/// The checked hosts. Their MAC addresses are in lower case, with colons.
pub fn read(cx: &Context, settings: &Settings) -> Result<Vec<Host>> {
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
        hosts.push(host);
    }
    Ok(hosts)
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
    if value["mac"].is_number() {
        return Err("YAML has read `mac` as a number; put it in quotes".into());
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
    use super::*;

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
