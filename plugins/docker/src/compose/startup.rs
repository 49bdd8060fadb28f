//! Gives a service without a health check time to start.
//!
//! Its container runs long before its server does if an entry script first sets up a database. An image
//! with `EXPOSE` promises a server, but workers and jobs use such images too. So the wait is limited,
//! and never fails. It reads the list of sockets, because servers log empty connections.

use std::time::Duration;

use banquet_network::monitor::Probe;
use banquet_sdk::monitor::Effort;
use banquet_sdk::project_copy::IMAGE_PORTS;
use banquet_sdk::{Context, Result, State, Status};
use bollard::models::{ContainerInspectResponse, ImageConfig};
use serde_json::json;
use tokio::time::{Instant, sleep};

use super::isolation::container_name;
use super::probe::{check_command, measure_uptime};
use crate::containers::{container, find};
use crate::engine::client::Engine;
use crate::monitor::network::open_probe;
use crate::networks::reach::{Destination, Reach};
use crate::power::processes::Processes;

/// Key of the state: the first start has opened no port, so later ones are not waited for.
pub const NEVER_LISTENS: &str = "compose_never_listens";

/// The time to open a port, from the start of the container or from the end of its entry script.
const SERVER_LIMIT: Duration = Duration::from_secs(10);
/// The uptime from which even an entry script is not waited for. Some never end.
const SCRIPT_LIMIT: Duration = Duration::from_secs(60);
const POLL: Duration = Duration::from_millis(100);
/// The list of processes may need a helper, so a quick start does without it.
const SCRIPT_POLL: Duration = Duration::from_secs(2);

pub struct Startup<'a> {
    pub engine: &'a Engine,
    pub reach: &'a Reach,
    pub cx: &'a Context,
}

impl Startup<'_> {
    /// Records the ports of the image of a new container, and waits for its server.
    pub async fn finish_creation(&self, state: &mut State) -> Result<()> {
        self.record_image_ports(state).await?;
        if self.stays_closed(state).await? {
            let suite = &self.cx.identity.suite;
            let remark = format!(
                "{suite} counts as ready, although it has opened no port of its image. A `healthcheck` would replace this wait."
            );
            self.cx.note(remark).await;
            state.set(NEVER_LISTENS, true);
        }
        Ok(())
    }

    pub async fn record_image_ports(&self, state: &mut State) -> Result<()> {
        let name = container_name(&self.cx.identity, &self.cx.identity.suite);
        let found = find::inspect(self.engine, &name).await?.unwrap_or_default();
        let exposed = self.read_image(&found).await.exposed_ports;
        let mut ports: Vec<u16> = exposed
            .iter()
            .flatten()
            .filter_map(|port| port.trim_end_matches("/tcp").parse().ok())
            .collect();
        ports.sort_unstable();
        if ports.is_empty() || container::address(&found, None).is_none() {
            state.remove(IMAGE_PORTS);
        } else {
            state.set(IMAGE_PORTS, json!(ports));
        }
        Ok(())
    }

    /// Waits until the service listens or ends. Returns true if the time ran out first.
    pub async fn stays_closed(&self, state: &State) -> Result<bool> {
        if state.get(IMAGE_PORTS).is_none() || state.get(NEVER_LISTENS).is_some() {
            return Ok(false);
        }
        let identity = &self.cx.identity;
        let name = container_name(identity, &identity.suite);
        let member = self.reach.look_up(self.engine, identity, &name).await?;
        let has_check = member
            .container
            .config
            .as_ref()
            .and_then(check_command)
            .is_some();
        if has_check || !member.is_on() {
            return Ok(false);
        }
        let probe = match open_probe(&member, Effort::Low).await {
            Ok(probe) => Ok(probe),
            Err(_) => open_probe(&member, Effort::High).await,
        };
        match probe {
            Ok(probe) if is_closed(&probe).await => self.poll(&member, &probe).await,
            _ => Ok(false),
        }
    }

    async fn poll(&self, member: &Destination<'_>, probe: &Probe) -> Result<bool> {
        let found = &member.container;
        let first_uptime = measure_uptime(self.engine, found).await?;
        let began = Instant::now();
        let entrypoint = self.read_image(found).await.entrypoint.unwrap_or_default();
        let processes = Processes::new(member);
        let mut script_seen_at = Duration::ZERO;
        let mut may_run_script = !entrypoint.is_empty();
        while is_closed(probe).await && self.still_runs(found).await? {
            let uptime = first_uptime + began.elapsed();
            if may_run_script && uptime >= script_seen_at + SCRIPT_POLL {
                let tree = processes.list().await;
                may_run_script = tree.is_ok_and(|tree| tree.runs_script(&entrypoint));
                if may_run_script && script_seen_at.is_zero() {
                    self.cx
                        .note(format!(
                            "waiting for the entry script of {}",
                            self.cx.identity.suite
                        ))
                        .await;
                }
                if may_run_script {
                    script_seen_at = uptime;
                }
            }
            if uptime >= SCRIPT_LIMIT.min(script_seen_at + SERVER_LIMIT) {
                return Ok(true);
            }
            sleep(POLL).await;
        }
        Ok(false)
    }

    async fn still_runs(&self, before: &ContainerInspectResponse) -> Result<bool> {
        let process = |found: &ContainerInspectResponse| found.state.as_ref()?.pid;
        let now = find::inspect(self.engine, before.id.as_deref().unwrap_or_default()).await?;
        Ok(now.is_some_and(|now| {
            container::status(&now) == Status::Running && process(&now) == process(before)
        }))
    }

    /// A later build may have removed the image.
    async fn read_image(&self, found: &ContainerInspectResponse) -> ImageConfig {
        let id = found.image.as_deref().unwrap_or_default();
        let image = self.engine.asked.inspect_image(id).await;
        image
            .ok()
            .and_then(|image| image.config)
            .unwrap_or_default()
    }
}

/// Any port counts, because the file may choose another one. An entry script's own server is on loopback.
async fn is_closed(probe: &Probe) -> bool {
    probe.list_listeners().await.is_ok_and(|listeners| {
        let mut addresses = listeners.tcp.iter();
        addresses.all(|address| address.ip().to_canonical().is_loopback())
    })
}
