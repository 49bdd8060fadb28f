//! Requests that a driver's relay sends. The relay measures the time, so the way to it is not part
//! of the latency, except with https.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use banquet_sdk::{ExchangeFailure, PortStream, Relay, wording};
use banquet_system::tasks;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::time::Instant;
use tokio_util::task::AbortOnDropHandle;

use super::asker::Http;
use super::keys::Heartbeat;
use super::pace::{self, Reply};
use super::record::Record;
use crate::step::*;
use crate::steps::checks::http;
use crate::steps::checks::http::check_answer;

/// A request that can be sent many times.
pub(super) struct RelayedRequest {
    target: SocketAddr,
    http: Option<Http>,
    body: Option<regex::Regex>,
    bytes: Vec<u8>,
    timeout: Duration,
}

impl RelayedRequest {
    pub fn new(target: SocketAddr, http: Option<Http>, timeout: Duration) -> Result<Self, Failure> {
        let body = http
            .as_ref()
            .and_then(|it| it.body.as_deref())
            .map(probe::pattern);
        let bytes = http.as_ref().map(|it| it.question.to_bytes()).transpose();
        Ok(Self {
            target,
            http,
            body: body
                .transpose()
                .map_err(|error| Failure::new(Cause::Config, error.to_string()))?,
            bytes: bytes?.unwrap_or_default(),
            timeout,
        })
    }

    /// Sends the request at the moments of `beat`, and records the samples.
    pub async fn repeat(
        self,
        relay: Arc<dyn Relay>,
        beat: &Heartbeat,
        record: &mut Record<'_>,
        scope: &Scope,
    ) -> Result<(), Failure> {
        let (pacer, collector) = pace::pair(beat, record);
        let pacing = async move { pacer.run(|| self.send(&relay)).await };
        let task = AbortOnDropHandle::new(tasks::spawn(pacing));
        collector.run(beat, record, scope).await?;
        Ok(task.await?)
    }

    /// Fails only if the relay does.
    pub async fn send(&self, relay: &Arc<dyn Relay>) -> Result<Reply, Failure> {
        if self
            .http
            .as_ref()
            .is_some_and(|http| http.question.encryption.is_some())
        {
            return self.send_over_stream(relay).await;
        }
        let exchange = relay
            .exchange(self.target, &self.bytes, self.timeout)
            .await?;
        let error = match exchange.response {
            Ok(response) => self.check(response).await,
            Err(failure) => Some(self.describe(failure)),
        };
        Ok(Reply {
            took: exchange.took,
            error,
        })
    }

    async fn send_over_stream(&self, relay: &Arc<dyn Relay>) -> Result<Reply, Failure> {
        let started = Instant::now();
        let outcome = match relay.clone().open_stream(self.target, self.timeout).await? {
            Ok(stream) => tokio::time::timeout_at(started + self.timeout, self.ask(stream))
                .await
                .map_err(|_| ExchangeFailure::Timeout),
            Err(failure) => Err(failure),
        };
        Ok(Reply {
            took: started.elapsed(),
            error: outcome.unwrap_or_else(|failure| Some(self.describe(failure))),
        })
    }

    fn describe(&self, failure: ExchangeFailure) -> String {
        match failure {
            ExchangeFailure::Timeout => format!("no answer within {}", wording::time(self.timeout)),
            ExchangeFailure::Connect(reason) => format!(
                "connect to {}: {}",
                self.target,
                wording::without_os_codes(&reason)
            ),
        }
    }

    /// Replays `response` to the HTTP client of the direct path, so that both judge it alike.
    async fn check(&self, response: Vec<u8>) -> Option<String> {
        self.http.as_ref()?;
        let (client, mut server) = tokio::io::duplex(self.bytes.len() + response.len());
        let replay = async move {
            // The client takes a response that precedes its request for an error.
            let _ = server.read_u8().await;
            let _ = server.write_all(&response).await;
            let _ = server.shutdown().await;
            server
        };
        let (error, _server) = tokio::join!(self.ask(Box::new(client)), replay);
        error
    }

    /// Returns what is wrong with the answer, if anything.
    async fn ask(&self, stream: Box<dyn PortStream>) -> Option<String> {
        let http = self.http.as_ref()?;
        match http::ask(stream, &http.question).await {
            Ok(answer) => check_answer(&answer, http.status, self.body.as_ref()),
            Err(error) => Some(error.message),
        }
    }
}
