//! HTTP/1.1 for plugins that talk to a service. The caller owns each connection: there is no pool.

mod authorities;
mod legacy_certificate;
mod tls;

use std::time::Duration;

use banquet_sdk::{Error, PortStream, Result};
use banquet_system::tasks;
use futures::future::BoxFuture;
use http_body_util::{BodyExt, Full, Limited};
pub use hyper::body::Bytes;
use hyper::body::Incoming;
use hyper::client::conn::http1::{self, SendRequest};
pub use hyper::{Method, Request, Response, Uri};
use hyper_util::client::proxy::matcher::Matcher;
use hyper_util::rt::TokioIo;
pub use tls::Tls;
use tokio::net::TcpStream;
use tokio::time::timeout;
use tokio_util::task::AbortOnDropHandle;

/// Longest body of a response, in bytes.
const LONGEST_BODY: usize = 64 << 20;

/// An open connection to a server. Dropping it closes it.
pub struct Link {
    /// The certificate of the server in DER; none without TLS.
    pub certificate: Option<Vec<u8>>,
    /// `HOST:PORT`.
    server: String,
    sender: SendRequest<Full<Bytes>>,
    _io: AbortOnDropHandle<hyper::Result<()>>,
}

impl Link {
    /// Connects directly to the server of `url`, within `limit`. A certificate that is not trusted is
    /// an error of the configuration.
    pub async fn open(url: &Uri, tls: &Tls, limit: Duration) -> Result<Self> {
        let stream = async { Ok(Box::new(dial(url).await?) as Box<dyn PortStream>) };
        Self::over(Box::pin(stream), url, tls, limit).await
    }

    /// As [`Link::open`], but https goes through the proxy that `https_proxy` and `no_proxy` choose.
    pub async fn open_by_proxy(url: &Uri, tls: &Tls, limit: Duration) -> Result<Self> {
        let Some(proxy) = Matcher::from_env()
            .intercept(url)
            .filter(|_| is_secure(url))
        else {
            return Self::open(url, tls, limit).await;
        };
        let mut link = Self::open(proxy.uri(), tls, limit).await?;
        let mut request = Request::connect(server(url)).header("Host", server(url));
        if let Some(credentials) = proxy.basic_auth() {
            request = request.header("Proxy-Authorization", credentials);
        }
        let tunnel = async {
            let request = request.body(Full::default()).map_err(broken)?;
            let response = link.sender.send_request(request).await.map_err(broken)?;
            if !response.status().is_success() {
                return Err(Error::machine(format!(
                    "the proxy {} answers {}",
                    link.server,
                    response.status()
                )));
            }
            let upgraded = hyper::upgrade::on(response).await.map_err(broken)?;
            Ok(Box::new(TokioIo::new(upgraded)) as Box<dyn PortStream>)
        };
        Self::over(Box::pin(tunnel), url, tls, limit).await
    }

    /// It returns a box, or each plugin would compile the client of hyper again.
    fn over<'a>(
        stream: BoxFuture<'a, Result<Box<dyn PortStream>>>,
        url: &'a Uri,
        tls: &'a Tls,
        limit: Duration,
    ) -> BoxFuture<'a, Result<Self>> {
        let opening = async {
            let mut stream = stream.await?;
            let mut certificate = None;
            if is_secure(url) {
                (stream, certificate) = tls.connect(host(url), stream).await?;
            }
            let (sender, io) = http1::Builder::new()
                .title_case_headers(true)
                .handshake(TokioIo::new(stream))
                .await
                .map_err(broken)?;
            Ok(Self {
                certificate,
                server: server(url),
                sender,
                _io: AbortOnDropHandle::new(tasks::spawn(io.with_upgrades())),
            })
        };
        Box::pin(async move {
            let opened = timeout(limit, opening)
                .await
                .unwrap_or_else(|_| Err(Error::timeout("it", limit)));
            opened.map_err(|error| error.while_doing(format!("connect to {}", server(url))))
        })
    }

    /// Whether the server has closed the connection.
    pub fn is_closed(&self) -> bool {
        self.sender.is_closed()
    }

    /// Sends a request whose URI is a path, and reads the whole response within `limit`. Each error
    /// is [`lost`](Error::lost): the server may have done what was asked.
    pub async fn send(
        &mut self,
        head: hyper::http::request::Builder,
        body: Bytes,
        limit: Duration,
    ) -> Result<Response<Bytes>> {
        let exchange = async {
            let head = head
                .header("Host", &self.server)
                .header("Content-Length", body.len());
            let request = head.body(Full::new(body)).map_err(broken)?;
            let _call = banquet_system::trace::Call::begin(|| {
                format!("{} to {}", request.method(), self.server)
            });
            self.sender.ready().await.map_err(broken)?;
            let (head, body) = self
                .sender
                .send_request(request)
                .await
                .map_err(broken)?
                .into_parts();
            let body = Limited::new(body, LONGEST_BODY)
                .collect()
                .await
                .map_err(broken)?;
            Ok(Response::from_parts(head, body.to_bytes()))
        };
        let ended = timeout(limit, exchange)
            .await
            .unwrap_or_else(|_| Err(Error::timeout("it", limit)));
        ended.map_err(|error| {
            Error::lost(format!("no complete answer from {}: {error}", self.server))
        })
    }

    /// Requests `url` with `headers`, for a body of any length. `limit` applies to the head of the
    /// response, and to each pause in its body.
    pub async fn get(
        self,
        url: &Uri,
        headers: &[(&str, &str)],
        limit: Duration,
    ) -> Result<Response<StreamedBody>> {
        let path = url.path_and_query().map_or("/", |it| it.as_str());
        // Signed redirects cover this header, so it must not gain a default port.
        let host = url.authority().map_or("", |it| it.as_str());
        let mut head = Request::get(path).header("Host", host);
        for (name, value) in headers {
            head = head.header(*name, *value);
        }
        self.stream(head, Bytes::new(), limit).await
    }

    /// Sends a request whose URI is a path and which has the header `Host`, for a response of any
    /// length. `limit` applies to the head of the response, and to each pause in its body.
    pub async fn stream(
        mut self,
        head: hyper::http::request::Builder,
        body: Bytes,
        limit: Duration,
    ) -> Result<Response<StreamedBody>> {
        let request = head.body(Full::new(body)).map_err(broken)?;
        let _call = banquet_system::trace::Call::begin(|| {
            format!("{} to {}", request.method(), self.server)
        });
        let response = timeout(limit, self.sender.send_request(request))
            .await
            .map_err(|_| Error::timeout(format!("the answer of {}", self.server), limit))?
            .map_err(|error| Error::lost(format!("no answer from {}: {error}", self.server)))?;
        Ok(response.map(|body| StreamedBody {
            body,
            limit,
            link: self,
        }))
    }
}

/// The body of a response, which keeps its connection open.
pub struct StreamedBody {
    body: Incoming,
    limit: Duration,
    link: Link,
}

impl StreamedBody {
    /// The next part, or none at the end. A body that is shorter than announced is an error.
    pub async fn next_chunk(&mut self) -> Result<Option<Bytes>> {
        let server = &self.link.server;
        let frame = timeout(self.limit, self.body.frame())
            .await
            .map_err(|_| Error::timeout(format!("waiting for data from {server}"), self.limit))?
            .transpose()
            .map_err(|error| Error::lost(format!("the connection to {server} broke: {error}")))?;
        Ok(frame.map(|frame| frame.into_data().unwrap_or_default()))
    }
}

/// The beginning of an unexpected body as one line without markup, for a message.
pub fn excerpt(body: &[u8]) -> String {
    let text = String::from_utf8_lossy(body);
    let outside_tags = text
        .split('<')
        .map(|part| part.split_once('>').map_or(part, |it| it.1));
    let words: Vec<_> = outside_tags
        .flat_map(str::split_whitespace)
        .take(60)
        .collect();
    words
        .join(" ")
        .chars()
        .filter(|c| !c.is_control())
        .take(300)
        .collect()
}

async fn dial(url: &Uri) -> Result<TcpStream> {
    let stream = TcpStream::connect(server(url)).await?;
    // If the server has already reset the connection, macOS says "Invalid argument", which hides that.
    let _ = stream.set_nodelay(true);
    Ok(stream)
}

fn is_secure(url: &Uri) -> bool {
    url.scheme_str() == Some("https")
}

fn host(url: &Uri) -> &str {
    url.host().unwrap_or_default().trim_matches(['[', ']'])
}

fn server(url: &Uri) -> String {
    let port = url
        .port_u16()
        .unwrap_or(if is_secure(url) { 443 } else { 80 });
    format!("{}:{port}", url.host().unwrap_or_default())
}

fn broken(error: impl std::fmt::Display) -> Error {
    Error::machine(error.to_string())
}
