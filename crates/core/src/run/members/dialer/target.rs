//! The host, port and path of a request.

use banquet_sdk::{Error, Peer, Result};

use crate::plan::url::{RequestUrl, UrlError};

/// Where an URL leads: the member itself, or another host.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Target {
    /// None: the member that the step names.
    pub host: Option<String>,
    pub port: u16,
    pub path: String,
}

impl Target {
    pub fn host_name(&self) -> &str {
        self.host.as_deref().unwrap_or("localhost")
    }

    /// The same, where `member` is the one that the step names.
    pub(crate) fn seen_by(mut self, member: &Peer) -> Self {
        self.host = self.host.filter(|host| {
            member.address.as_ref() != Some(host) && !member.names().contains(&host.as_str())
        });
        self
    }
}

/// Whether `host` means the machine that asks.
pub(super) fn is_loopback(host: &str) -> bool {
    let address = host.trim_matches(['[', ']']).parse::<std::net::IpAddr>();
    host.eq_ignore_ascii_case("localhost")
        || address.is_ok_and(|it| it.is_loopback() || it.is_unspecified())
}

/// Whether `host` is an IPv6 address that has a meaning only on a member or in the cluster's network.
pub(super) fn is_private_ipv6(host: &str) -> bool {
    host.parse::<std::net::Ipv6Addr>()
        .is_ok_and(|address| address.is_loopback() || address.is_unique_local())
}

/// `host` as a URL has it.
pub(crate) fn bracket_ipv6(host: &str) -> String {
    if host.contains(':') && !host.starts_with('[') {
        format!("[{host}]")
    } else {
        host.to_owned()
    }
}

impl From<&RequestUrl> for Target {
    fn from(url: &RequestUrl) -> Self {
        Self {
            host: url.host.clone(),
            port: url.port,
            path: url.path.clone(),
        }
    }
}

pub(crate) fn parse_url(url: &str) -> Result<RequestUrl> {
    RequestUrl::parse(url)
        .map_err(|error| Error::config("/http", error.describe(url)).hint(UrlError::HINT))
}

pub(crate) fn parse_target(url: &str) -> Result<Target> {
    Ok(Target::from(&parse_url(url)?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn member_recognises_its_name_and_address() {
        let member = Peer {
            suite: "lb".into(),
            address: Some("10.0.0.2".into()),
            ..Peer::default()
        };
        let host = |url| parse_target(url).unwrap().seen_by(&member).host;
        assert_eq!(host("http://lb:81/a"), None);
        assert_eq!(host("http://10.0.0.2:81/a"), None);
        assert_eq!(host("http://db/").as_deref(), Some("db"));
    }
}
