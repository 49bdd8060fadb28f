//! The host, port and path of a request.

use banquet_sdk::{Error, Peer, Result};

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
    pub fn seen_by(mut self, member: &Peer) -> Self {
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

/// Reads `http://HOST[:PORT][/PATH]`, `:PORT[/PATH]` or `/PATH`.
pub(crate) fn parse_target(url: &str) -> Result<Target> {
    let wrong = |why: &str| {
        Error::config("/http", format!("{url:?} is no URL to wait for: {why}"))
            .hint("Write `http://HOST:PORT/PATH`, or the member's own part of it: `:PORT/PATH`.")
    };
    if url.starts_with("https://") {
        return Err(wrong("https is not spoken"));
    }
    let rest = url.strip_prefix("http://").unwrap_or(url);
    let (authority, path) = match rest.find('/') {
        Some(slash) => rest.split_at(slash),
        None => (rest, "/"),
    };
    let (host, port) = match authority.rsplit_once(':') {
        Some((host, port)) => (
            host,
            port.parse().map_err(|_| wrong("its port is no number"))?,
        ),
        None => (authority, 80),
    };
    let absolute = url.starts_with("http://");
    if absolute == host.is_empty() {
        return Err(wrong("its host is missing, or `http://` is"));
    }
    Ok(Target {
        host: absolute.then(|| host.into()),
        port,
        path: path.into(),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn urls_lead_to_the_member_or_elsewhere() {
        let of = |host: Option<&str>, port, path: &str| Target {
            host: host.map(str::to_owned),
            port,
            path: path.into(),
        };
        assert_eq!(
            parse_target(":8080/health").unwrap(),
            of(None, 8080, "/health")
        );
        assert_eq!(
            parse_target("/health?x=1").unwrap(),
            of(None, 80, "/health?x=1")
        );
        assert_eq!(
            parse_target("http://10.0.0.2").unwrap(),
            of(Some("10.0.0.2"), 80, "/")
        );
        assert_eq!(
            parse_target("http://lb:81/a").unwrap(),
            of(Some("lb"), 81, "/a")
        );
        let member = Peer {
            suite: "lb".into(),
            address: Some("10.0.0.2".into()),
            ..Peer::default()
        };
        for own in ["http://lb:81/a", "http://10.0.0.2:81/a"] {
            let target = parse_target(own).unwrap().seen_by(&member);
            assert_eq!(target, of(None, 81, "/a"));
        }
        for wrong in ["https://lb/", "lb/", ":x/", "http:///"] {
            assert!(parse_target(wrong).is_err(), "{wrong}");
        }
    }
}
