//! Notices that an engine stopped or restarted, or that the ssh connection to it was lost.
//!
//! An idle stream of events is kept open, and the engine is probed whenever it ends. The end alone
//! proves nothing, because proxies close idle connections. The probe asks for the network `bridge`,
//! which Docker creates with a new id at each start, so it also finds a restart that is over.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use banquet_sdk::{Context, Error, ErrorKind, Result};
use bollard::Docker;
use bollard::query_parameters::EventsOptionsBuilder;
use futures::StreamExt;
use tokio::time::{Instant, sleep};

use crate::engine::endpoint::Endpoint;
use crate::engine::errors;
use crate::engine::ssh::Tunnel;

const REOPEN_PAUSE: Duration = Duration::from_secs(1);
const RECOVERY_POLL: Duration = Duration::from_millis(250);
/// Time for ssh to exit after it has closed its connections.
const SSH_EXIT: Duration = Duration::from_millis(300);

#[derive(Debug)]
pub struct Monitor {
    client: Docker,
    endpoint: Endpoint,
    tunnel: Option<Arc<Tunnel>>,
    history: Mutex<History>,
    /// When the last complete probe began. Locked during a probe.
    last_probe: tokio::sync::Mutex<Option<Instant>>,
}

#[derive(Debug, Default)]
struct History {
    interruptions: u64,
    last_cause: Option<Error>,
    bridge_id: Option<String>,
    down_since: Option<Instant>,
}

impl History {
    /// `answer` is the id of the network `bridge`, or the reason why the engine did not answer.
    fn update(
        &mut self,
        host: &str,
        answer: Result<Option<String>, String>,
        ssh_loss: Option<String>,
    ) {
        let is_new_id = |id: &String| self.bridge_id.as_ref().is_some_and(|old| old != id);
        let event = match (&answer, ssh_loss) {
            (_, Some(reason)) => Some(format!(
                "the ssh connection to the engine at {host} was lost during the run: {reason}"
            )),
            // This interruption is counted already.
            _ if self.down_since.is_some() => None,
            (Err(reason), _) => Some(format!(
                "the engine at {host} stopped, restarted or became unreachable during the run: {reason}"
            )),
            (Ok(Some(id)), _) if is_new_id(id) => {
                Some(format!("the engine at {host} restarted during the run"))
            }
            (Ok(_), _) => None,
        };
        if let Some(message) = event {
            let hint = "This says nothing about the service under test. Run the test again.";
            self.interruptions += 1;
            self.last_cause = Some(Error::machine(message).hint(hint));
        }
        match answer {
            Ok(id) => (self.bridge_id, self.down_since) = (id.or(self.bridge_id.take()), None),
            Err(_) => self.down_since = self.down_since.or_else(|| Some(Instant::now())),
        }
    }

    fn last_cause(&self) -> Result<()> {
        self.last_cause.clone().map_or(Ok(()), Err)
    }
}

impl Monitor {
    /// The time limit of `client` is also the longest wait for an engine that is down.
    pub fn new(client: Docker, endpoint: Endpoint, tunnel: Option<Arc<Tunnel>>) -> Self {
        Self {
            client,
            endpoint,
            tunnel,
            history: Mutex::default(),
            last_probe: tokio::sync::Mutex::default(),
        }
    }

    /// Never returns.
    pub async fn watch(self: Arc<Self>) {
        // Nothing has this label.
        let filters = HashMap::from([("label", vec!["org.banquet.monitor"])]);
        let options = EventsOptionsBuilder::default().filters(&filters).build();
        self.probe().await;
        loop {
            let opened = Instant::now();
            let mut events = std::pin::pin!(self.client.events(Some(options.clone())));
            while let Some(Ok(_)) = events.next().await {}
            self.probe().await;
            tokio::time::sleep_until(opened + REOPEN_PAUSE).await;
        }
    }

    pub fn interruptions(&self) -> u64 {
        self.history().interruptions
    }

    /// Fails if the engine is down, or has had more than `known` interruptions.
    pub async fn check(&self, known: u64) -> Result<()> {
        if self.interruptions() == known {
            self.probe().await;
        }
        let history = self.history();
        if history.interruptions == known && history.down_since.is_none() {
            return Ok(());
        }
        history.last_cause()
    }

    /// Runs `removal` when the engine is up, and once more if the engine was interrupted meanwhile.
    pub async fn despite_interruption<F>(&self, cx: &Context, removal: impl Fn() -> F) -> Result<()>
    where
        F: Future<Output = Result<()>>,
    {
        self.wait_for_recovery(cx).await?;
        let known = self.interruptions();
        match removal().await {
            Err(error) if error.kind == ErrorKind::Machine && self.check(known).await.is_err() => {
                self.wait_for_recovery(cx).await?;
                removal().await
            }
            result => result,
        }
    }

    async fn wait_for_recovery(&self, cx: &Context) -> Result<()> {
        let Some(down_since) = self.history().down_since else {
            return Ok(());
        };
        let host = &self.endpoint.host;
        cx.note(format!("waiting for the engine at {host}")).await;
        loop {
            self.probe().await;
            if self.history().down_since.is_none() {
                return Ok(());
            }
            if down_since.elapsed() >= self.client.timeout() {
                let cause = self.history().last_cause();
                return cause.map_err(|it| it.hint("Run `kitchen destroy` when it is back."));
            }
            sleep(RECOVERY_POLL).await;
        }
    }

    /// Updates the history. Callers that wait at the same time share one request.
    async fn probe(&self) {
        let called = Instant::now();
        let mut last_probe = self.last_probe.lock().await;
        if last_probe.is_some_and(|began| began > called) {
            return;
        }
        let began = Instant::now();
        let answer = match self.client.inspect_network("bridge", None).await {
            Ok(network) => Ok(network.id),
            Err(error) if errors::is_unanswered(&error) => Err(errors::reason(&error)),
            Err(_) => Ok(None),
        };
        if answer.is_err() && self.tunnel.is_some() {
            sleep(SSH_EXIT).await;
        }
        let loss = self.tunnel.as_ref().and_then(|it| it.take_loss());
        self.history().update(&self.endpoint.host, answer, loss);
        *last_probe = Some(began);
    }

    fn history(&self) -> MutexGuard<'_, History> {
        self.history.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The number of interruptions after probes that found these ids. `-` is no answer.
    fn count(ids: &[&str]) -> u64 {
        let mut history = History::default();
        for id in ids {
            let answer = match *id {
                "-" => Err("refused".into()),
                "" => Ok(None),
                id => Ok(Some(id.into())),
            };
            history.update("unix:///e", answer, None);
        }
        history.interruptions
    }

    #[test]
    fn a_closed_stream_alone_is_not_an_interruption() {
        assert_eq!(count(&["a", "a", "", "a"]), 0);
    }

    #[test]
    fn each_restart_counts_once_whether_or_not_the_gap_was_seen() {
        assert_eq!(count(&["a", "b", "b"]), 1);
        assert_eq!(count(&["a", "-", "-", "b", "b"]), 1);
        assert_eq!(count(&["a", "-", "a", "-", "a"]), 2);
    }
}
