//! The options of the server.

use std::fmt;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::str::FromStr;
use std::time::Duration;

use axum::http::Uri;

pub struct Options {
    /// If it is empty, the working directory is the project.
    pub projects: Vec<PathBuf>,
    pub listen: Option<SocketAddr>,
    pub token_file: Option<PathBuf>,
    pub config: Option<PathBuf>,
    /// The certificate chain and its key.
    pub tls: Option<(PathBuf, PathBuf)>,
    pub public_url: Option<PublicUrl>,
    pub max_queued: usize,
    pub grace: Duration,
    /// The name of the Lease that chooses the active replica.
    pub lease: Option<String>,
}

/// The value of `--public-url`.
#[derive(Clone, Debug)]
pub struct PublicUrl {
    /// As a browser writes it: the scheme, the host, and the port unless it is the usual one.
    pub origin: String,
    pub host: String,
    path: String,
}

impl FromStr for PublicUrl {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let hint = "write a URL such as https://kitchen.example.com";
        let url: Uri = text.parse().map_err(|_| hint)?;
        let (scheme, usual_port) = match url.scheme_str() {
            Some("http") => ("http", 80),
            Some("https") => ("https", 443),
            _ => return Err(hint),
        };
        let host = url.host().ok_or(hint)?.to_ascii_lowercase();
        let port = url.port_u16().filter(|it| *it != usual_port);
        let port = port.map(|it| format!(":{it}")).unwrap_or_default();
        Ok(Self {
            origin: format!("{scheme}://{host}{port}"),
            host,
            path: url.path().trim_end_matches('/').into(),
        })
    }
}

impl fmt::Display for PublicUrl {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}{}/", self.origin, self.path)
    }
}
