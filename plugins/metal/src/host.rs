//! One entry of `hosts`.

use std::net::Ipv4Addr;

use banquet_sdk::lenient::{Text, Texts};
use banquet_sdk_tools::provider::http::Uri;
use schemars::JsonSchema;
use serde::Deserialize;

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
    /// Whether the host boots with UEFI. Redfish needs this only if the controller reports no boot mode.
    #[serde(default)]
    pub uefi: bool,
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
