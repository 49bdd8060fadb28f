//! Measures a sandbox. While it is off, the counters are in the cluster's own network namespace, where
//! the commands of the workstation run.

use std::io;
use std::net::Ipv4Addr;

use banquet_helper::usage;
use banquet_macros::async_trait;
use banquet_network::monitor::{LocalStack, Probe, parse_usage};
use banquet_sdk::monitor::{
    Effort, Ending, Endpoint, Flow, Monitor, Monitoring, Reading, Traffic, Usage,
};
use banquet_sdk::{Context, Result, State, Status};

use super::client::Helper;
use super::driver::SandboxDriver;
use super::group::Keeper;
use super::keys;
use super::processes::list_others;
use super::state::{keeper_of, live_init, status_of};
use crate::wire::Target;

struct SandboxMonitor {
    helper: Helper,
    /// With the init or the keeper in whose namespace it counts.
    probe: Option<(Target, Probe)>,
}

impl Monitoring for SandboxDriver {
    fn monitor(&self, _effort: Effort) -> Box<dyn Monitor> {
        Box::new(SandboxMonitor {
            helper: self.helper.clone(),
            probe: None,
        })
    }

    fn measures_usage(&self) -> bool {
        true
    }
}

impl SandboxMonitor {
    /// The probe in the namespace of `target`. It replaces one in another namespace.
    async fn attach(
        &mut self,
        cx: &Context,
        state: &State,
        target: Target,
        create: impl FnOnce(LocalStack) -> Probe,
    ) -> &mut Probe {
        let probe = match self.probe.take_if(|(attached, _)| *attached == target) {
            Some((_, probe)) => probe,
            None => {
                self.close(cx, state).await;
                let sockets = self.helper.open_netlink(cx, state, target).await;
                let sockets = sockets.map_err(|error| io::Error::other(error.message));
                create(LocalStack::new(target.process.pid, sockets))
            }
        };
        &mut self.probe.insert((target, probe)).1
    }
}

#[async_trait]
impl Monitor for SandboxMonitor {
    async fn read_usage(&mut self, _cx: &Context, state: &State) -> Result<Option<Usage>> {
        let Some(init) = live_init(state) else {
            return Ok(None);
        };
        Ok(parse_usage(&usage::describe(list_others(init.process))?))
    }

    async fn read(&mut self, cx: &Context, state: &State) -> Result<Reading> {
        let address = state.address().and_then(|text| text.parse().ok());
        if let (Some(init), Some(address)) = (live_init(state), address) {
            let mut reading = Reading::new(Status::Running);
            let probe = self.attach(cx, state, init, Probe::new).await;
            probe.measure(&mut reading).await;
            // Read last, so that a sandbox that has just ended does not seem to run without its ports.
            reading.status = status_of(state);
            if matches!(reading.status, Status::Running | Status::Paused) {
                reading.traffic = reading.traffic.map(|it| name_workstation(it, address));
                return Ok(reading);
            }
        }
        let mut reading = Reading::new(status_of(state));
        // The init runs no program of the user, so it cannot crash.
        reading.ending = state.get(keys::INIT).map(|_| Ending::Outside);
        reading.traffic = match (keeper_of(state).filter(Keeper::lives), address) {
            (Some(keeper), Some(address)) => {
                let create = |stack| Probe::towards(stack, address);
                let probe = self.attach(cx, state, keeper.target, create).await;
                probe.count().await.map(reverse)
            }
            _ => Err("the sandbox does not exist".into()),
        };
        Ok(reading)
    }

    async fn close(&mut self, _cx: &Context, _state: &State) {
        if let Some((_, probe)) = self.probe.take() {
            probe.close().await;
        }
    }
}

/// The workstation has the address of the bridge, which is the first one in the member's network.
fn name_workstation(mut traffic: Traffic, member: Ipv4Addr) -> Traffic {
    let [first, second, ..] = member.octets();
    let bridge = Endpoint::Address([first, second, 0, 1].into());
    if let Some(counts) = traffic.peers.remove(&bridge) {
        traffic.peers.insert(Endpoint::Workstation, counts);
    }
    for (mut flow, counts) in std::mem::take(&mut traffic.flows) {
        if flow.remote == bridge {
            flow.remote = Endpoint::Workstation;
        }
        traffic.flows.insert(flow, counts);
    }
    traffic
}

/// Turns what the workstation has sent to one member into the traffic of that member.
fn reverse(mut traffic: Traffic) -> Traffic {
    let remote = Endpoint::Workstation;
    if let Some((_, counts)) = traffic.peers.pop_first() {
        traffic.peers.entry(remote).or_default().received = counts.sent;
    }
    for (flow, counts) in std::mem::take(&mut traffic.flows) {
        let incoming = Flow {
            remote,
            is_outgoing: false,
            ..flow
        };
        traffic.flows.insert(incoming, counts);
    }
    traffic
}
