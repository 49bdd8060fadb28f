//! The handle of a pod, and the explanation of its failures.

use std::time::Duration;

use banquet_sdk::{Error, Result, State};
use serde_json::Value;

use super::phase::{Phase, deleted, has_final_log};
use crate::api::{Api, Kind, Object, Watch, text, with_query};
use crate::keys::{CONTAINER, NAMESPACE, POD};

/// An exec knows that a container has ended before the status of its pod does, by at most so long.
const STATUS_LAG: Duration = Duration::from_secs(20);

/// The reasons of events that keep the containers of a pod from starting.
const HINDRANCES: [&str; 4] = [
    "FailedMount",
    "FailedAttachVolume",
    "FailedCreatePodSandBox",
    "NetworkNotReady",
];

/// The pod of a member, which may not exist. Cheap to clone.
#[derive(Clone)]
pub struct Pod {
    pub api: Api,
    pub object: Object,
    /// The container in which commands run.
    pub container: String,
}

impl Pod {
    /// The pod that the state names.
    pub fn noted(api: &Api, state: &State) -> Option<Self> {
        Some(Self {
            api: api.clone(),
            object: Kind::Pod.named(state.str(NAMESPACE)?, state.str(POD)?),
            container: state.str(CONTAINER)?.into(),
        })
    }

    /// The error of a state that names no pod.
    pub fn missing() -> Error {
        Error::machine("the instance has no pod").hint("Run `kitchen create` first.")
    }

    pub fn watch(&self, created: Option<Value>) -> Watch {
        Watch::new(&self.api, self.object.selection(), created)
    }

    /// The phase of the pod in the state `found`.
    pub fn phase(&self, found: Option<&Value>) -> Phase {
        found.map_or_else(
            || Phase::Ended(deleted("")),
            |it| Phase::of(it, &self.container),
        )
    }

    /// Fails, with the cause, unless the pod runs.
    pub async fn check(&self) -> Result<()> {
        let found = self.api.get(&self.object).await?;
        match self.phase(found.as_ref()).into_error() {
            Some(error) => Err(self.with_last_words(error, found.as_ref()).await),
            None => Ok(()),
        }
    }

    /// The error of a command that failed with `error`: the problem of the pod, if it has one.
    /// `cause` is the text of the server or of the connection.
    pub async fn explain(&self, error: Error, cause: &str) -> Error {
        if !cause.contains("container") {
            return self.check().await.err().unwrap_or(error);
        }
        self.explain_ending(error).await
    }

    /// Waits briefly for the status of a container that is ending. Returns `error` if none comes.
    pub async fn explain_ending(&self, error: Error) -> Error {
        tokio::time::timeout(STATUS_LAG, self.failure())
            .await
            .unwrap_or(error)
    }

    /// Waits until the pod no longer runs, and returns why. Never returns if it cannot be watched.
    pub async fn failure(&self) -> Error {
        let mut watch = self.watch(None);
        while let Ok(found) = watch.next().await {
            if let Some(error) = self.phase(found.as_ref()).into_error() {
                return self.with_last_words(error, found.as_ref()).await;
            }
        }
        std::future::pending().await
    }

    /// Adds the name of the pod to an error, and the end of what its container has printed.
    pub async fn with_last_words(&self, error: Error, found: Option<&Value>) -> Error {
        let mut error = error.while_doing(&self.object);
        if found.is_some_and(|it| has_final_log(it, &self.container)) {
            let query = [
                ("container", &*self.container),
                ("tailLines", "10"),
                ("limitBytes", "4096"),
            ];
            let path = with_query(&format!("{}/log", self.object.path()), &query);
            let log = self.api.text(&path).await.unwrap_or_default();
            if !log.trim().is_empty() {
                error.message += &format!("; its last words:\n{}", log.trim());
            }
        }
        error
    }

    /// The latest event that says why a volume or the network does not come up, if the user may
    /// read events.
    pub async fn warning(&self) -> Option<String> {
        let Object {
            namespace, name, ..
        } = &self.object;
        let selector = format!("involvedObject.name={name},type=Warning");
        let path = with_query(
            &format!("/api/v1/namespaces/{namespace}/events"),
            &[("fieldSelector", &selector)],
        );
        let mut events = self.api.list(&path).await.ok()?.into_iter();
        let last = events.rfind(|it| HINDRANCES.contains(&text(it, "/reason")))?;
        Some(format!(
            "{}: {}",
            text(&last, "/reason"),
            text(&last, "/message")
        ))
    }
}
