//! The readings of one container, across its restarts and replacements.

use std::time::Duration;

use banquet_macros::async_trait;
use banquet_network::monitor::Probe;
use banquet_sdk::monitor::{Effort, Ending, Monitor, Monitoring, Reading, Usage};
use banquet_sdk::{Context, Result, State, Status};
use bollard::models::{ContainerInspectResponse, ContainerState};
use tokio::time::Instant;

use super::{ending, network};
use crate::containers::{boot, container, find, systemd};
use crate::driver::Docker;
use crate::engine::client::{ASK_AGAIN, Engine};
use crate::helper::Session;
use crate::networks::reach::Destination;
use crate::networks::{addresses, namespace};
use crate::power::processes::Processes;

/// How long the engine may take to notice that the main process has ended.
const EXIT_DELAY: Duration = Duration::from_secs(1);

struct ContainerMonitor {
    driver: Docker,
    /// Kept while the container exists, because finding it parses all settings.
    engine: Option<Engine>,
    effort: Effort,
    attachment: Option<Attachment>,
    /// The time of the last end, and its reason.
    last_end: (Option<String>, Option<Ending>),
    /// The helper that reads the processes, with the id of its container.
    process_helper: Option<(Option<String>, Session)>,
}

/// A container gets a new network stack at every start.
struct Attachment {
    started_at: Option<String>,
    /// Whether the workstation could see the main process.
    is_local: bool,
    probe: std::result::Result<Probe, String>,
}

impl Monitoring for Docker {
    fn monitor(&self, effort: Effort) -> Box<dyn Monitor> {
        Box::new(ContainerMonitor {
            driver: self.clone(),
            engine: None,
            effort,
            attachment: None,
            last_end: (None, None),
            process_helper: None,
        })
    }

    fn measures_usage(&self) -> bool {
        true
    }
}

#[async_trait]
impl Monitor for ContainerMonitor {
    async fn read(&mut self, cx: &Context, state: &State) -> Result<Reading> {
        let engine = &self.connect(cx, state).await?;
        let mut reading = Reading::new(Status::Absent);
        reading.traffic = Err("the container is not running".into());
        let found = self.inspect(engine, cx, state).await?;
        let Some(found) = found.filter(|it| status(it) != Status::Absent) else {
            (self.engine, self.attachment) = (None, None);
            reading.ending = state.get(find::ID).map(|_| Ending::Outside);
            return Ok(reading);
        };
        reading.status = status(&found);
        reading.has_init = boot::has_init(&found) || systemd::is_configured(&found);
        reading.restarts = found.restart_count.unwrap_or_default().unsigned_abs();
        let finished_at = found.state.as_ref().and_then(|it| it.finished_at.clone());
        if finished_at != self.last_end.0 {
            self.last_end = (finished_at, ending::find(engine, &found).await);
        }
        reading.ending = self.last_end.1;
        if reading.status == Status::Stopped {
            self.attachment = None;
            return Ok(reading);
        }
        if addresses::has_own_network(&found) {
            reading.addresses = addresses::assigned(&found);
            self.driver.shared.reach.remember(&cx.identity, &found);
        }
        match &mut self.attach(engine, cx, found).await.probe {
            Ok(probe) => probe.measure(&mut reading).await,
            Err(reason) => reading.traffic = Err(reason.clone()),
        }
        Ok(reading)
    }

    async fn read_usage(&mut self, cx: &Context, state: &State) -> Result<Option<Usage>> {
        let engine = &self.connect(cx, state).await?;
        let found = self.inspect(engine, cx, state).await?;
        let Some(container) = found.filter(|found| status(found) == Status::Running) else {
            return Ok(None);
        };
        let id = container.id.clone();
        let helper = self.process_helper.take().filter(|(known, _)| *known == id);
        let member = Destination {
            reach: &self.driver.shared.reach,
            engine,
            identity: &cx.identity,
            container,
        };
        let processes = Processes::with_helper(&member, helper.map(|(_, helper)| helper));
        let usage = processes.measure().await?;
        self.process_helper = processes.into_helper().map(|helper| (id, helper));
        Ok(usage)
    }

    async fn last_lines(&mut self, cx: &Context, state: &State, count: usize) -> Vec<String> {
        match (self.connect(cx, state).await, state.str(find::ID)) {
            (Ok(engine), Some(id)) => boot::last_lines(&engine, id, count).await,
            _ => Vec::new(),
        }
    }

    async fn close(&mut self, _cx: &Context, _state: &State) {
        if let Some(probe) = self.attachment.take().and_then(|it| it.probe.ok()) {
            probe.close().await;
        }
    }
}

impl ContainerMonitor {
    async fn connect(&mut self, cx: &Context, state: &State) -> Result<Engine> {
        let engine = match self.engine.take() {
            Some(engine) => engine,
            None => self.driver.connect(cx, state).await?,
        };
        Ok(self.engine.insert(engine).clone())
    }

    /// Waits briefly if the engine still reports a process that is gone.
    async fn inspect(
        &self,
        engine: &Engine,
        cx: &Context,
        state: &State,
    ) -> Result<Option<ContainerInspectResponse>> {
        let was_local = self.attachment.as_ref().is_some_and(|it| it.is_local);
        let is_outdated = |found: &ContainerInspectResponse| {
            was_local
                && status(found) == Status::Running
                && namespace::local_process(found).is_none()
        };
        let deadline = Instant::now() + EXIT_DELAY;
        loop {
            let found = find::noted(engine, cx, state).await?;
            if !found.as_ref().is_some_and(is_outdated) || Instant::now() >= deadline {
                return Ok(found);
            }
            tokio::time::sleep(ASK_AGAIN).await;
        }
    }

    /// Tries once for each start. A helper that has ended is not replaced, because the removal of the
    /// container begins with that of its helper.
    async fn attach(
        &mut self,
        engine: &Engine,
        cx: &Context,
        found: ContainerInspectResponse,
    ) -> &mut Attachment {
        let started_at = found.state.as_ref().and_then(|it| it.started_at.clone());
        if let Some(current) = self
            .attachment
            .take()
            .filter(|it| it.started_at == started_at)
        {
            return self.attachment.insert(current);
        }
        let member = Destination {
            reach: &self.driver.shared.reach,
            engine,
            identity: &cx.identity,
            container: found,
        };
        let attachment = Attachment {
            started_at,
            is_local: namespace::local_process(&member.container).is_some(),
            probe: network::open_probe(&member, self.effort).await,
        };
        self.attachment.insert(attachment)
    }
}

/// A container that waits for its restart has no process.
fn status(found: &ContainerInspectResponse) -> Status {
    match found.state {
        Some(ContainerState {
            restarting: Some(true),
            ..
        }) => Status::Stopped,
        _ => container::status(found),
    }
}
