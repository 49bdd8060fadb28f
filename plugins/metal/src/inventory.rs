//! The hosts of the pool, from the configuration or from a file.

use std::collections::HashMap;
use std::net::Ipv4Addr;

use banquet_erb::Environment;
use banquet_sdk::lenient::{self, Text, Texts};
use banquet_sdk::{Context, Error, Result, wording};
use banquet_sdk_tools::http::Uri;
use banquet_sdk_tools::{files, text};
use schemars::JsonSchema;
use serde::Deserialize;
use serde_json::Value;

use crate::settings::{Settings, is_plain_name};

const LONGEST_FILE: u64 = 4 << 20;

#[derive(Clone, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Host {
    /// The name for people.
    pub name: String,
    /// The MAC address of the port that boots, in quotes.
    pub mac: String,
    /// The IPv4 address that DHCP gives it.
    pub address: Ipv4Addr,
    /// Words by which a suite can ask for it.
    #[serde(default)]
    pub labels: Texts,
    /// Whether it may be reinstalled although it is on and has no lease.
    #[serde(default)]
    pub take_over: bool,
    /// Its management controller.
    pub bmc: Bmc,
}

#[derive(Clone, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Bmc {
    /// `https://HOST` for Redfish, with the path of the system if there are several; or `ipmi://HOST`.
    pub url: String,
    /// The user of the controller.
    pub username: String,
    /// Its password.
    pub password: Text,
    /// The SHA-256 fingerprint of the controller's certificate.
    pub fingerprint: Option<String>,
    /// A file with the authority that has signed the certificate.
    pub ca_file: Option<String>,
    /// The cipher suite of IPMI; default: ipmitool chooses.
    pub cipher: Option<u8>,
    /// Whether the host boots with UEFI. Only IPMI needs to be told.
    #[serde(default)]
    pub uefi: bool,
}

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
    // The other lines of the error are an excerpt of the file, with its passwords.
    let first_line = |error: serde_saphyr::Error| {
        error
            .to_string()
            .lines()
            .next()
            .unwrap_or_default()
            .to_owned()
    };
    let mut value: Value = serde_saphyr::from_str(&rendered.text).map_err(first_line)?;
    Ok(value.get_mut("hosts").map(Value::take).unwrap_or(value))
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

impl Bmc {
    pub fn parsed_url(&self) -> Result<Uri, &'static str> {
        let url = self.url.parse::<Uri>().ok();
        let url = url.filter(|it| matches!(it.scheme_str(), Some("https" | "http" | "ipmi")));
        let url =
            url.filter(|it| it.host().is_some_and(|it| !it.is_empty()) && !self.url.contains('@'));
        url.ok_or("`bmc.url` must be https://HOST or ipmi://HOST, without a user")
    }

    /// In lower case, without colons.
    pub fn parsed_fingerprint(&self) -> Result<Option<String>, &'static str> {
        let Some(text) = &self.fingerprint else {
            return Ok(None);
        };
        let digits = text
            .to_lowercase()
            .trim_start_matches("sha256")
            .replace([':', '=', ' '], "");
        if digits.len() != 64 || !digits.bytes().all(|it| it.is_ascii_hexdigit()) {
            return Err("`bmc.fingerprint` must be 64 hexadecimal digits of SHA-256");
        }
        Ok(Some(digits))
    }
}
