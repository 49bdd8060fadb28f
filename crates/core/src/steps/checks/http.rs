//! One question, over whatever stream reaches the machine.

use banquet_sdk::{Error, PortStream, Result};
use http_body_util::{BodyExt, Empty, Limited};
use hyper::body::Bytes;
use hyper_util::rt::TokioIo;
use serde::{Deserialize, Serialize};

use crate::step::probe::pattern;
use crate::step::*;

/// Longest body that is looked at, in bytes.
const LONGEST: usize = 1 << 20;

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
}

impl Question {
    /// The request as [`ask`] sends it.
    pub fn to_bytes(&self) -> Result<Vec<u8>> {
        let request = self.to_request()?;
        let (method, uri, host) = (request.method(), request.uri(), &self.host);
        Ok(format!("{method} {uri} HTTP/1.1\r\nhost: {host}\r\nconnection: close\r\n\r\n").into())
    }

    fn to_request(&self) -> Result<hyper::Request<Empty<Bytes>>> {
        hyper::Request::builder()
            .method(self.method.as_str())
            .uri(&self.path)
            .header("Host", &self.host)
            .header("Connection", "close")
            .body(Empty::new())
            .map_err(|error| Error::config("/http", format!("{:?}: {error}", self.path)))
    }

    pub fn get(host: &str, path: &str) -> Self {
        Self {
            method: "GET".into(),
            host: host.into(),
            path: path.into(),
        }
    }
}

/// A [`pattern`] that `step` has, with its expressions replaced.
pub(crate) fn pattern_of_step(text: &str, step: &Step) -> Result<regex::Regex, Failure> {
    pattern(text)
        .map_err(|error| Failure::new(Cause::Config, format!("{}: {text:?}: {error}", step.text)))
}

pub(crate) async fn ask(stream: Box<dyn PortStream>, question: &Question) -> Result<Answer> {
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
    tokio::pin!(connection, answer);
    tokio::select! {
        answered = &mut answer => answered,
        ended = &mut connection => {
            ended.map_err(spoken)?;
            answer.await
        }
    }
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
