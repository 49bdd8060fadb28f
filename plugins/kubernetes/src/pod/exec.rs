//! Shell code in a pod, over a WebSocket.
//!
//! The arguments of an exec are in its URL, and so in the audit log of the cluster. The code, with its
//! variables, therefore travels as the first line of standard input. That input is never closed:
//! before Kubernetes 1.30 this is impossible, and it is the lifeline of the command.

use std::convert::Infallible;
use std::time::Duration;

use banquet_sdk::{Error, ExitStatus, Result, Stream};
use banquet_sdk_tools::shell::container::marker::UntilMarker;
use banquet_sdk_tools::shell::single_quote;
use futures::future::BoxFuture;
use futures::stream::BoxStream;
use futures::{FutureExt, Sink, SinkExt, StreamExt};
use hyper::Method;
use serde_json::Value;
use tokio::io::{AsyncRead, AsyncReadExt};
use tokio_tungstenite::tungstenite::{self, Message};

use super::handle::Pod;
use crate::api::{Refusal, items, request, text, with_query};

/// The file that exists while a pod is switched off.
pub const OFF: &str = "/dev/shm/.kitchen-off";
/// The file that exists while a pod is paused.
pub const PAUSED: &str = "/dev/shm/.kitchen-paused";

/// Runs the first line of its input, whose rest is on descriptor 3. Then prints the markers, with the
/// token `$1` and the exit code, or else `$kitchen_refusal`. The code must not `exit`.
const BOOTSTRAP: &str = r#"exec 3<&0 </dev/null; kitchen_newline='
'; IFS= read -r kitchen_line <&3 || exit; eval "$kitchen_line"; set -- "$1" "${kitchen_refusal:-$?}"; exec 3<&-
printf '\001%s%03d' "$@"; printf '\001%s%03d' "$@" >&2"#;

/// The channels of the protocol `v4.channel.k8s.io`: the first byte of each message.
const STDIN: u8 = 0;
const STDOUT: u8 = 1;
const STDERR: u8 = 2;
const STATUS: u8 = 3;

/// Bytes of input in one message.
const CHUNK: usize = 64 * 1024;
/// Load balancers close connections that are silent for a minute.
const PING: Duration = Duration::from_secs(30);
/// A command that runs longer has its pod watched: a node that dies closes no connection.
const WATCHED_AFTER: Duration = Duration::from_secs(5);

/// What happens next to a command.
pub enum Event {
    Printed(Stream, Vec<u8>),
    Exited(ExitStatus),
    /// The shell was killed, and Kubernetes reports this exit code. The pod may have ended.
    Killed(ExitStatus),
}

/// Code that runs in a pod. Dropping this ends its input.
pub struct Running<'a> {
    pod: &'a Pod,
    messages: BoxStream<'static, tungstenite::Result<Message>>,
    /// Sends the input and watches the pod.
    failure: BoxFuture<'a, Error>,
    /// Of standard output and of standard error.
    filters: [UntilMarker; 2],
}

impl<'a> Running<'a> {
    /// Starts `code`, which finds `input` on descriptor 3.
    pub async fn start(
        pod: &'a Pod,
        code: &str,
        input: impl AsyncRead + Send + Unpin + 'a,
    ) -> Result<Self> {
        let token = format!("{:032x}", rand::random::<u128>());
        let mut query = vec![("container", &*pod.container)];
        query.extend(["stdin", "stdout", "stderr"].map(|it| (it, "true")));
        query.extend(["sh", "-c", BOOTSTRAP, "sh", &token].map(|it| ("command", it)));
        let path = with_query(&format!("{}/exec", pod.object.path()), &query);
        // Nothing runs before the first line is sent, so a second attempt is safe.
        let attempt = || async {
            pod.api
                .server
                .client
                .connect(request(Method::GET, &path, None)?)
                .await
        };
        let connection = match pod.api.retry(attempt).await {
            Ok(connection) => connection,
            Err(refusal) => {
                let pod_cause = match &refusal {
                    Refusal::Status(400 | 404 | 500.., message) => Some(message.clone()),
                    _ => None,
                };
                let error = pod
                    .api
                    .error(format!("run a command in {}", pod.object), refusal);
                return Err(if let Some(cause) = pod_cause {
                    pod.explain(error, &cause).await
                } else {
                    error
                });
            }
        };
        let (sink, messages) = connection.into_stream().split();
        let line = format!(
            "eval {}\n",
            single_quote(code).replace('\n', r#"'"$kitchen_newline"'"#)
        );
        let failure = async move {
            tokio::select! {
                Err(error) = feed(sink, line, input) => Error::from(error).while_doing("read the input"),
                error = tokio::time::sleep(WATCHED_AFTER).then(|()| pod.failure()) => lost(error),
            }
        };
        Ok(Self {
            pod,
            messages: messages.boxed(),
            failure: failure.boxed(),
            filters: [(); 2].map(|()| UntilMarker::new(&token)),
        })
    }

    /// The next output, or the end. Fails if the connection breaks or the pod ends.
    pub async fn next(&mut self) -> Result<Event> {
        loop {
            if let [Some(code), Some(_)] = self.filters.each_ref().map(|it| it.code) {
                return Ok(Event::Exited(ExitStatus(code)));
            }
            let message = tokio::select! {
                message = self.messages.next() => message,
                error = &mut self.failure => return Err(error),
            };
            let bytes = match message {
                Some(Ok(Message::Binary(bytes))) => bytes,
                Some(Ok(_)) => continue,
                Some(Err(error)) => return Err(self.broken(&error.to_string()).await),
                None => return Err(self.broken("the server has closed it").await),
            };
            match &*bytes {
                [STDOUT, rest @ ..] => {
                    return Ok(Event::Printed(Stream::Out, self.filters[0].push(rest)));
                }
                [STDERR, rest @ ..] => {
                    return Ok(Event::Printed(Stream::Err, self.filters[1].push(rest)));
                }
                [STATUS, rest @ ..] if !rest.is_empty() => return self.without_marker(rest).await,
                _ => {}
            }
        }
    }

    /// Reads the status of an exec whose shell has not come to its end. It is never a success.
    async fn without_marker(&mut self, status: &[u8]) -> Result<Event> {
        let status: Value = serde_json::from_slice(status).unwrap_or_default();
        let mut causes = items(&status, "/details/causes").iter();
        let code = causes.find(|it| it["reason"] == "ExitCode");
        match code.and_then(|it| text(it, "/message").parse().ok()) {
            Some(code @ 1..) => Ok(Event::Killed(ExitStatus(code))),
            _ => Err(self
                .broken(
                    status["message"]
                        .as_str()
                        .unwrap_or("its shell has ended early"),
                )
                .await),
        }
    }

    /// The error of a connection that broke: the pod's own problem, else `cause`.
    fn broken(&self, cause: &str) -> impl Future<Output = Error> + use<'a> {
        let pod = self.pod;
        let own = Error::machine(format!("the connection to {} broke: {cause}", pod.object))
            .hint("The pod, its node or the API server has stopped: see `kubectl get pods,nodes`.");
        let cause = cause.to_owned();
        async move { lost(pod.explain(own, &cause).await) }
    }
}

fn lost(error: Error) -> Error {
    Error {
        lost: true,
        ..error
    }
}

/// Sends `line` and `input`, then keeps the connection alive. If the connection breaks, its reader
/// reports that.
async fn feed(
    mut sink: impl Sink<Message> + Unpin,
    line: String,
    mut input: impl AsyncRead + Unpin,
) -> std::io::Result<Infallible> {
    let mut message = [&[STDIN], line.as_bytes()].concat();
    loop {
        message.reserve(CHUNK);
        input.read_buf(&mut message).await?;
        let full = std::mem::replace(&mut message, vec![STDIN]);
        if full.len() == 1 || sink.send(Message::binary(full)).await.is_err() {
            break;
        }
    }
    loop {
        tokio::time::sleep(PING).await;
        let _ = sink.send(Message::Ping(Vec::new().into())).await;
    }
}
