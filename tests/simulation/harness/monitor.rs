//! A stand-in for the monitor of a driver. It counts packets only with `measure: true`.

use std::net::{IpAddr, Ipv4Addr};

use banquet_sdk::monitor::{
    Effort, Endpoint, Flow, Listeners, Monitor, Monitoring, Protocol, Reading, Traffic,
};
use banquet_sdk::{Context, Result, State, Status, async_trait};

use super::machines::{Machines, SERVICE_PORT, Service};
use super::plugins::Settings;

impl Monitoring for Machines {
    fn monitor(&self, _: Effort) -> Box<dyn Monitor> {
        Box::new(self.clone())
    }
}

#[async_trait]
impl Monitor for Machines {
    async fn read(&mut self, cx: &Context, _: &State) -> Result<Reading> {
        let settings: Settings = cx.config()?;
        Ok(self.with(&cx.identity.instance, |machine| {
            let mut reading = Reading::new(machine.status);
            reading.ending = machine.ending;
            if settings.measure {
                let (mut listeners, mut traffic) = (Listeners::default(), machine.traffic.clone());
                if machine.service != Service::Stopped && machine.status != Status::Stopped {
                    listeners
                        .tcp
                        .push((Ipv4Addr::UNSPECIFIED, SERVICE_PORT).into());
                }
                traffic.counts_loopback = true;
                (reading.listeners, reading.traffic) = (Some(listeners), Ok(traffic));
            }
            reading
        }))
    }
}

/// How far a request came.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Progress {
    Lost,
    Refused,
    Delivered,
}

/// Counts a request at its client, or at its server. `remote` is `None` for the workstation.
pub fn count_request(
    traffic: &mut Traffic,
    remote: Option<IpAddr>,
    is_outgoing: bool,
    port: u16,
    progress: Progress,
) {
    let (remote, protocol) = (
        remote.map_or(Endpoint::Workstation, Endpoint::Address),
        Protocol::Tcp,
    );
    let flow = traffic
        .flows
        .entry(Flow {
            remote,
            is_outgoing,
            protocol,
            port,
        })
        .or_default();
    flow.attempts += 1;
    flow.refused += u64::from(progress == Progress::Refused);
    let peer = traffic.peers.entry(remote).or_default();
    let (counts, answers) = if is_outgoing {
        (&mut peer.sent, &mut peer.received)
    } else {
        (&mut peer.received, &mut peer.sent)
    };
    answers.packets += u64::from(progress == Progress::Delivered);
    counts.packets += 1;
    counts.attempts += 1;
    counts.messages += u64::from(progress == Progress::Delivered);
}
