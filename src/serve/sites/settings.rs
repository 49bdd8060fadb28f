//! One entry of `sites` in the file of `--config`.

use std::net::IpAddr;
use std::path::{Path, PathBuf};

use axum::http::Uri;
use rustls::RootCertStore;
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject;
use serde::Deserialize;

use crate::serve::tokens::SHORTEST_MASKED;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct SiteSettings {
    url: String,
    pub token: String,
    /// The authorities to trust in place of the system's. Relative to the file of `--config`.
    pub ca: Option<PathBuf>,
}

impl SiteSettings {
    /// Returns the URL if all keys are valid. No error repeats the URL, which may have a token.
    pub fn check(&self, name: &str) -> Result<Uri, String> {
        if name.is_empty()
            || !name
                .chars()
                .all(|it| it.is_alphanumeric() || "-_.".contains(it))
        {
            return Err("a name must consist of letters, digits, `-`, `_` and `.`".into());
        }
        let url = parse_url(&self.url)?;
        if !self.token.bytes().all(|it| it.is_ascii_graphic()) {
            return Err("`token` must be one word of ASCII: the token itself, without its name or a template".into());
        }
        if self.token.len() < SHORTEST_MASKED {
            return Err(format!(
                "`token` must have at least {SHORTEST_MASKED} characters, so that it can be masked; \
                 `openssl rand -hex 24` makes one"
            ));
        }
        if let Some(path) = &self.ca {
            if url.scheme_str() != Some("https") {
                return Err("`ca` needs a `url` with https".into());
            }
            check_authorities(path).map_err(|it| format!("`ca`: read {}: {it}", path.display()))?;
        }
        Ok(url)
    }
}

pub fn is_loopback(url: &Uri) -> bool {
    let host = url.host().unwrap_or_default().trim_matches(['[', ']']);
    host.eq_ignore_ascii_case("localhost") || host.parse().is_ok_and(|it: IpAddr| it.is_loopback())
}

fn parse_url(text: &str) -> Result<Uri, &'static str> {
    let malformed = "`url` must look like https://lab.example.com:7780";
    if text.contains(['@', '?', '#']) {
        return Err("`url` cannot have a user, `?` or `#`; the token belongs in `token`");
    }
    let url: Uri = text.parse().map_err(|_| malformed)?;
    let authority = url.authority().ok_or(malformed)?;
    let has_bad_port = authority.port().is_none() && authority.as_str() != authority.host();
    match url.scheme_str() {
        _ if has_bad_port || authority.host().is_empty() => Err(malformed),
        _ if url.path().contains("/api/v1") => {
            Err("`url` is that of the site's page, without /api/v1")
        }
        Some("http") if !is_loopback(&url) => {
            Err("`url` needs https, or the token would cross the network unencrypted")
        }
        Some("http" | "https") => Ok(url),
        _ => Err(malformed),
    }
}

fn check_authorities(path: &Path) -> Result<(), String> {
    let certificates = CertificateDer::pem_file_iter(path).and_then(Iterator::collect);
    let certificates: Vec<_> = certificates.map_err(|it| it.to_string())?;
    match RootCertStore::empty().add_parsable_certificates(certificates) {
        (0, _) => Err("it has no certificate in the format PEM".into()),
        _ => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn plain_http_is_only_for_the_loopback() {
        for url in [
            "https://lab.example/kitchen/",
            "http://127.0.0.2:80",
            "http://[::1]:1",
            "http://LOCALHOST",
        ] {
            assert_eq!(parse_url(url).err(), None, "{url}");
        }
        for (url, expected) in [
            ("http://192.0.2.1", "needs https"),
            ("http://0.0.0.0", "needs https"),
            ("http://localhost.example", "needs https"),
            ("http://127.0.0.1@lab.example", "cannot have"),
            ("https://lab.example/#token=x", "cannot have"),
            ("https://lab.example:77800", "must look"),
            ("https://lab.example/api/v1", "without"),
            ("lab.example:7780", "must look"),
            ("ftp://lab.example", "must look"),
        ] {
            assert!(parse_url(url).unwrap_err().contains(expected), "{url}");
        }
    }
}
