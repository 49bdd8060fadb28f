//! Waits for changes of an object without polling.

use std::time::Duration;

use banquet_sdk::Result;
use futures::StreamExt;
use futures::stream::{self, BoxStream};
use hyper::Method;
use kube::core::WatchEvent;
use serde_json::Value;
use tokio::time::{Instant, sleep_until};

use super::client::{Api, request, text};

/// Least time between two watches of one object, if the server ends them.
const PAUSE: Duration = Duration::from_secs(5);

/// The states of an object: the present one, then one for each change.
pub struct Watch(BoxStream<'static, Result<Option<Value>>>);

impl Watch {
    /// Watches the first item of the list at `selection`. `created` is the answer to its creation,
    /// which saves a request.
    pub fn new(api: &Api, selection: String, created: Option<Value>) -> Self {
        let version = created
            .as_ref()
            .map(|it| text(it, "/metadata/resourceVersion").into());
        let watcher = Watcher {
            api: api.clone(),
            selection,
            version,
            events: None,
            next_list: Instant::now(),
        };
        let changes = stream::unfold(watcher, |mut it| async { Some((it.next().await, it)) });
        Self(
            stream::iter(created.map(|it| Ok(Some(it))))
                .chain(changes)
                .boxed(),
        )
    }

    /// The next state; none while the object does not exist. No state is lost if the call is dropped.
    pub async fn next(&mut self) -> Result<Option<Value>> {
        self.0.next().await.unwrap_or(Ok(None))
    }

    /// Waits for a state of which `wanted` is true, and returns it.
    pub async fn until(mut self, wanted: impl Fn(Option<&Value>) -> bool) -> Result<Option<Value>> {
        loop {
            let found = self.next().await?;
            if wanted(found.as_ref()) {
                return Ok(found);
            }
        }
    }
}

struct Watcher {
    api: Api,
    selection: String,
    /// The version from which the next watch goes on; none if a list must come first.
    version: Option<String>,
    events: Option<BoxStream<'static, kube::Result<WatchEvent<Value>>>>,
    next_list: Instant,
}

impl Watcher {
    async fn next(&mut self) -> Result<Option<Value>> {
        if let Some(version) = self.version.take() {
            self.open(&version).await?;
        }
        if let Some(events) = &mut self.events {
            match events.next().await {
                Some(Ok(WatchEvent::Added(it) | WatchEvent::Modified(it))) => return Ok(Some(it)),
                Some(Ok(WatchEvent::Deleted(_))) => return Ok(None),
                // The server has restarted, or the version is too old.
                _ => self.events = None,
            }
        }
        sleep_until(self.next_list).await;
        let (items, version) = self.api.list_with_version(&self.selection).await?;
        self.version = Some(version);
        Ok(items.into_iter().next())
    }

    async fn open(&mut self, version: &str) -> Result<()> {
        let path = format!("{}&watch=true&resourceVersion={version}", self.selection);
        let client = &self.api.server.client;
        let attempt = || async {
            client
                .request_events(request(Method::GET, &path, None)?)
                .await
        };
        self.next_list = Instant::now() + PAUSE;
        let events = self.api.retry(attempt).await;
        self.events = Some(events.map_err(|it| self.api.error("watch", it))?.boxed());
        Ok(())
    }
}
