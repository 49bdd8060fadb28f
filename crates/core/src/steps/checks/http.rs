//! One question, over whatever stream reaches the machine.

use banquet_sdk::{Error, PortStream, Result};
use base64::prelude::{BASE64_STANDARD, Engine};
use http_body_util::{BodyExt, Empty, Limited};
use hyper::body::Bytes;
use hyper_util::rt::TokioIo;

use super::https::{Encryption, Trust};
use crate::plan::url::RequestUrl;
use crate::step::probe::pattern;
use crate::step::*;

/// Longest body that is looked at, in bytes.
const LONGEST: usize = 1 << 20;

/// The key `http` of a wait or a heartbeat. `url` and `body` may hold expressions.
#[derive(Clone, Serialize)]
pub(crate) struct HttpCheck {
    pub url: String,
    pub method: String,
    /// Without it, any status below 400 passes.
    pub status: Option<u16>,
    /// A regular expression that the body must match.
    pub body: Option<String>,
    pub trust: Trust,
}

impl HttpCheck {
    pub fn read(fields: &mut Fields<'_, '_>) -> Option<Self> {
        if fields.take("http")?.as_map().is_none() {
            return Some(Self {
                url: fields.text("http")?,
                method: "GET".into(),
                status: None,
                body: None,
                trust: Trust::default(),
            });
        }
        let mut inner = fields.inner("http")?;
        let url = inner.text("url");
        let method = inner.is_declared("method").then(|| inner.text("method"));
        let method = method.flatten().as_deref().unwrap_or("GET").to_uppercase();
        if hyper::Method::from_bytes(method.as_bytes()).is_err() {
            let node = inner.take("method")?;
            inner.wrong::<()>("method", node, "one word, such as POST");
        }
        let status = inner.number("status");
        let body = inner.pattern("body");
        let trust = Trust::read(&mut inner);
        inner.finish("`http`");
        Some(Self {
            url: url?,
            method,
            status,
            body,
            trust,
        })
    }

    pub fn texts(&self) -> Vec<&str> {
        [self.url.as_str()]
            .into_iter()
            .chain(self.body.as_deref())
            .collect()
    }
}

/// What a server answered.
#[derive(Debug)]
pub(crate) struct Answer {
    pub status: u16,
    pub body: String,
}

/// What is asked.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Question {
    /// GET, HEAD, …
    pub method: String,
    /// For the header.
    pub host: String,
    pub path: String,
    /// The value of the header `Authorization`.
    pub authorization: Option<String>,
    pub encryption: Option<Encryption>,
}

impl Question {
    /// The request as [`ask`] sends it.
    pub fn to_bytes(&self) -> Result<Vec<u8>> {
        let request = self.to_request()?;
        let mut bytes = format!("{} {} HTTP/1.1\r\n", request.method(), request.uri()).into_bytes();
        for (name, value) in request.headers() {
            bytes.extend([name.as_str().as_bytes(), b": ", value.as_bytes(), b"\r\n"].concat());
        }
        bytes.extend(b"\r\n");
        Ok(bytes)
    }

    fn to_request(&self) -> Result<hyper::Request<Empty<Bytes>>> {
        let mut request = hyper::Request::builder()
            .method(self.method.as_str())
            .uri(&self.path)
            .header("Host", &self.host)
            .header("Connection", "close");
        if let Some(credentials) = &self.authorization {
            request = request.header("Authorization", credentials);
        }
        request
            .body(Empty::new())
            .map_err(|error| Error::config("/http", format!("{:?}: {error}", self.path)))
    }

    /// The request of `check` for its expanded `url`. Without TLS, the header `Host` names the host of `target`.
    pub fn new(
        cx: StepContext<'_>,
        url: &RequestUrl,
        target: &dialer::Target,
        check: &HttpCheck,
    ) -> Result<Self, Failure> {
        let server_name = url.host.as_deref().filter(|_| url.is_secure);
        let mut host = dialer::bracket_ipv6(server_name.unwrap_or(target.host_name()));
        if url.is_secure && url.port != 443 {
            host = format!("{host}:{}", url.port);
        }
        Ok(Self {
            method: check.method.clone(),
            host,
            path: url.path.clone(),
            authorization: url
                .credentials
                .as_ref()
                .map(|credentials| format!("Basic {}", BASE64_STANDARD.encode(credentials))),
            encryption: server_name
                .map(|name| Encryption::new(cx, name, &check.trust))
                .transpose()?,
        })
    }
}

/// A [`pattern`] that `step` has, with its expressions replaced.
pub(crate) fn pattern_of_step(text: &str, step: &Step) -> Result<regex::Regex, Failure> {
    pattern(text)
        .map_err(|error| Failure::new(Cause::Config, format!("{}: {text:?}: {error}", step.text)))
}

pub(crate) async fn ask(stream: Box<dyn PortStream>, question: &Question) -> Result<Answer> {
    let stream = match &question.encryption {
        Some(encryption) => encryption.start(stream).await?,
        None => stream,
    };
    let spoken = |error: hyper::Error| Error::machine(format!("no HTTP: {error}"));
    let (mut sender, connection) = hyper::client::conn::http1::handshake(TokioIo::new(stream))
        .await
        .map_err(spoken)?;
    let request = question.to_request()?;
    let answer = async {
        let answer = sender.send_request(request).await.map_err(spoken)?;
        let status = answer.status().as_u16();
        let body = Limited::new(answer.into_body(), LONGEST).collect().await;
        let body = body.map_err(|error| Error::machine(format!("the body: {error}")))?;
        Ok(Answer {
            status,
            body: String::from_utf8_lossy(&body.to_bytes()).into_owned(),
        })
    };
    tokio::pin!(answer);
    let ended = tokio::select! {
        answered = &mut answer => return answered,
        ended = connection => ended,
    };
    // Closing can fail after a complete answer.
    answer
        .await
        .map_err(|error| ended.err().map_or(error, spoken))
}

pub(crate) fn check_answer(
    answer: &Answer,
    status: Option<u16>,
    body: Option<&regex::Regex>,
) -> Option<String> {
    let good = status.map_or(answer.status < 400, |status| status == answer.status);
    if !good {
        return Some(format!("status {}", answer.status));
    }
    let matched = body.is_none_or(|body| body.is_match(&answer.body));
    (!matched).then(|| {
        format!(
            "a body that begins {:?}",
            answer.body.chars().take(80).collect::<String>()
        )
    })
}

pub(super) const HTTP_STATUS: Key = key! {
    /// The status of the answer.
    status: U16, default "any below 400"
};

pub(super) const HTTP_BODY: Key = key! {
    /// A regular expression that the answer's body matches.
    body: Text
};

/// The instance that `url` means for the step's member, or else for the workstation.
pub(super) fn find_target(cx: StepContext<'_>, url: &str) -> Option<String> {
    let target = dialer::parse_target(&cx.expand(url).ok()?).ok()?;
    let target = cx.dialer().resolve_host_port(cx.member(), &target);
    cx.dialer()
        .find_instance(cx.member(), target.host.as_deref())
}
