//! The URL of a wait or a heartbeat. The planner checks it, and the run reads it with its expressions replaced.

use std::net::Ipv6Addr;

use hyper::http::uri::PathAndQuery;
use percent_encoding::percent_decode_str;
use url::{Position, Url};

/// Each is put in the place of all expressions of a URL, until the result is valid.
const SAMPLE_VALUES: [&str; 3] = ["1", "::1", ""];

#[derive(Debug, PartialEq, Eq)]
pub(crate) struct RequestUrl {
    pub is_secure: bool,
    /// `USER:PASSWORD`, without percent-encoding.
    pub credentials: Option<Vec<u8>>,
    /// `None` means the member of the step. An IPv6 address has no brackets.
    pub host: Option<String>,
    pub port: u16,
    /// With the query.
    pub path: String,
}

#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum UrlError {
    #[error("it does not begin with `http://` or `https://`")]
    Scheme,
    #[error("its port is not a number from 1 to 65535")]
    Port,
    #[error("its host is missing")]
    MissingHost,
    #[error(transparent)]
    Syntax(#[from] url::ParseError),
}

impl UrlError {
    pub const HINT: &str = "Write `http://HOST:PORT/PATH` or `https://…`, or the member's own part of it: `:PORT/PATH`.";

    pub fn describe(&self, url: &str) -> String {
        format!("{url:?} is not a valid URL: {self}")
    }
}

/// The parts of a URL as they are written. They may have expressions, and each may be missing.
pub(super) struct WrittenUrl<'a> {
    scheme: Option<&'a str>,
    /// With its `@`.
    user: &'a str,
    pub host: &'a str,
    pub port: Option<&'a str>,
    path: &'a str,
}

impl<'a> WrittenUrl<'a> {
    pub fn split(text: &'a str) -> Self {
        let (scheme, rest) = match text.split_once("://") {
            Some((scheme, rest)) if scheme.chars().all(char::is_alphanumeric) => {
                (Some(scheme), rest)
            }
            _ => (None, text),
        };
        let (authority, path) = rest.split_at(rest.find(['/', '?', '#']).unwrap_or(rest.len()));
        let (user, address) = authority.split_at(authority.rfind('@').map_or(0, |index| index + 1));
        let (host, port) = match address.rsplit_once(':') {
            Some((host, port)) if !address.ends_with(']') => (host, Some(port)),
            _ => (address, None),
        };
        Self {
            scheme,
            user,
            host,
            port,
            path,
        }
    }

    fn has_scheme(&self, wanted: &str) -> bool {
        self.scheme
            .is_some_and(|scheme| scheme.eq_ignore_ascii_case(wanted))
    }

    pub fn default_port(&self) -> u16 {
        if self.has_scheme("https") { 443 } else { 80 }
    }

    /// The standard would change or refuse the suites `Web` and `pg-9.6`, and the IPv6 address that an
    /// expression gives.
    fn keeps_host(&self) -> bool {
        let is_name = self.host.contains(char::is_alphabetic)
            && self
                .host
                .chars()
                .all(|character| character.is_alphanumeric() || "-_.".contains(character));
        is_name || self.host.is_empty() || self.host.parse::<Ipv6Addr>().is_ok()
    }
}

impl RequestUrl {
    /// Reads a whole URL, or the member's part of one: `:PORT/PATH` or `/PATH`.
    pub fn parse(text: &str) -> Result<Self, UrlError> {
        let written = WrittenUrl::split(text.trim());
        let is_secure = written.has_scheme("https");
        let is_whole = is_secure || written.has_scheme("http");
        if !is_whole && (written.scheme.is_some() || !written.host.is_empty()) {
            return Err(UrlError::Scheme);
        }
        if is_whole && written.host.is_empty() {
            return Err(UrlError::MissingHost);
        }
        let port = match written.port {
            Some(port) => port
                .parse()
                .ok()
                .filter(|port| *port > 0)
                .ok_or(UrlError::Port)?,
            None => written.default_port(),
        };
        let standard_host = if written.keeps_host() {
            "member"
        } else {
            written.host
        };
        let url = Url::parse(&format!(
            "http://{}{standard_host}:{port}{}",
            written.user, written.path
        ))?;
        let host = if written.keeps_host() {
            written.host
        } else {
            url.host_str().unwrap_or_default()
        };
        // A test may send `/a/../b` on purpose.
        let path = match written.path.parse::<PathAndQuery>() {
            Ok(path) if written.path.starts_with('/') && written.path.is_ascii() => {
                path.to_string()
            }
            _ => url[Position::BeforePath..Position::AfterQuery].to_owned(),
        };
        let credentials = format!("{}:{}", url.username(), url.password().unwrap_or_default());
        Ok(Self {
            is_secure,
            credentials: (!written.user.is_empty())
                .then(|| percent_decode_str(&credentials).collect()),
            host: is_whole.then(|| host.trim_matches(['[', ']']).to_owned()),
            port,
            path,
        })
    }

    /// Reads `text` with samples in place of its expressions. `None` if these decide too much of it.
    pub fn parse_template(text: &str) -> Option<Result<Self, UrlError>> {
        let has_open_start = text.starts_with("{{") && text.contains("outputs");
        if has_open_start || text.contains("{{#") {
            return None;
        }
        if text.starts_with("{{") {
            return Some(Err(UrlError::Scheme));
        }
        SAMPLE_VALUES
            .into_iter()
            .map(|sample| Self::parse(&replace_expressions(text, sample)))
            .min_by_key(Result::is_err)
    }
}

fn replace_expressions(text: &str, value: &str) -> String {
    let mut replaced = String::new();
    let mut rest = text;
    while let Some((before, inside)) = rest.split_once("{{")
        && let Some((_, after)) = inside.split_once("}}")
    {
        replaced.extend([before, value]);
        rest = after.trim_start_matches('}');
    }
    replaced + rest
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ordinary_urls_give_host_port_and_path() {
        for (text, host, port, path) in [
            (":8080/health", None, 8080, "/health"),
            ("/go?to=http://a:1/", None, 80, "/go?to=http://a:1/"),
            ("http://10.0.0.2", Some("10.0.0.2"), 80, "/"),
            ("HTTPS://Web", Some("Web"), 443, "/"),
            ("http://pg-9.6:81/a/../b#top", Some("pg-9.6"), 81, "/a/../b"),
            ("http://web:8080?ready=1", Some("web"), 8080, "/?ready=1"),
            ("http://a:b@web/x@y z/ä", Some("web"), 80, "/x@y%20z/%C3%A4"),
            ("https://[FD00:0::2]", Some("fd00::2"), 443, "/"),
            ("http://fd00::2:81/", Some("fd00::2"), 81, "/"),
        ] {
            let url = RequestUrl::parse(text).unwrap();
            assert_eq!(
                (url.host.as_deref(), url.port, url.path.as_str()),
                (host, port, path),
                "{text}"
            );
        }
    }

    #[test]
    fn credentials_are_decoded() {
        let read = |text| RequestUrl::parse(text).unwrap().credentials;
        assert_eq!(read("http://me:p%2Fa@s:s@web/").unwrap(), b"me:p/a@s:s");
        assert_eq!(read("http://token@web/").unwrap(), b"token:");
        assert_eq!(read("http://web/"), None);
    }

    #[test]
    fn mistakes_are_found_in_spite_of_expressions() {
        for text in [
            "web/",
            "ftp://web/",
            ":x/",
            "http:///",
            "http://web:99999",
            "http://a b/",
            "http://[::1",
            "http://10.0.0.300/",
            "http://{{peers.a.address}}:x/",
            "{{peers.a.address}}:80/",
            "{{peers.a.ports.80}}/",
        ] {
            assert!(
                matches!(RequestUrl::parse_template(text), Some(Err(_))),
                "{text}"
            );
        }
        for text in [
            "http://{{peers.a.ports.80}}/",
            "http://[{{peers.a.address}}]:81",
            "http://a:8080{{outputs.path}}",
            "{{outputs.url}}/a",
        ] {
            assert!(
                !matches!(RequestUrl::parse_template(text), Some(Err(_))),
                "{text}"
            );
        }
    }
}
