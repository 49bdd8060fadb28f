//! One question, over whatever stream reaches the machine.

use banquet_sdk::{Error, PortStream, Result};
use http_body_util::{BodyExt, Empty, Limited};
use hyper::body::Bytes;
use hyper_util::rt::TokioIo;
use serde::{Deserialize, Serialize};

use crate::event::{Cause, Failure};
use crate::matrix::Step;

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

/// A regular expression over a body, whose lines have beginnings and ends.
pub(crate) fn pattern(text: &str) -> Result<regex::Regex, regex::Error> {
    regex::RegexBuilder::new(text).multi_line(true).build()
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
