//! Compares each reading of a member with the one before.

use std::collections::{BTreeMap, BTreeSet, HashSet};

use banquet_sdk::Status;
use banquet_sdk::monitor::{Listeners, Reading};

use crate::timeline::members::{Change, MemberChange};

const MAX_PORTS: usize = 256;

#[derive(Default)]
pub(super) struct MemberTrack {
    /// It has restarted or was started without waiting, and has not been `ready` since.
    pub is_unawaited: bool,
    /// `None` until `ready` has held once.
    pub ready: Option<bool>,
    /// When the last reading began.
    pub read_at: u64,
    pub status: Option<Status>,
    pub has_monitor: bool,
    /// Whether its monitor has seen an init system.
    pub has_init: bool,
    pub lacks_systemd: bool,
    /// When a step has created it.
    pub created_at: u64,
    /// The ends of units that the timeline has, each with its time on the member's clock.
    pub unit_ends: HashSet<(String, u64)>,
    restarts: u64,
    may_exit: bool,
    /// Each with the number of connections that it had accepted at the reading.
    ports: Option<BTreeMap<u16, u64>>,
    loopback_ports: BTreeSet<u16>,
}

impl MemberTrack {
    /// Returns the changes since the last reading. `accepted` counts the connections of a port.
    pub fn compare(&mut self, reading: &Reading, accepted: impl Fn(u16) -> u64) -> Vec<Change> {
        let before = self.status.replace(reading.status);
        let is_same = before == Some(reading.status);
        let mut changes = Vec::new();
        changes.extend(match reading.status {
            Status::Running if is_same && reading.restarts > self.restarts => {
                Some(Change::Restarted(reading.ending))
            }
            // A job can start and finish between two readings.
            Status::Stopped if !is_same || (reading.may_exit && !self.may_exit) => {
                Some(Change::Ended(reading.ending))
            }
            // So can a service that crashes in a loop.
            Status::Stopped if reading.restarts > self.restarts => {
                Some(Change::Ended(reading.ending))
            }
            Status::Running if before.is_none() => Some(Change::FirstSeen),
            Status::Running if !is_same => Some(Change::Started),
            Status::Paused if !is_same => Some(Change::Paused),
            Status::Absent if !is_same => Some(Change::Removed),
            _ => None,
        });
        self.restarts = reading.restarts;
        self.may_exit = reading.may_exit;
        self.has_init = reading.has_init;
        if matches!(reading.status, Status::Stopped | Status::Absent) {
            self.ports.iter_mut().for_each(BTreeMap::clear);
        } else if let Some(listeners) = &reading.listeners {
            let port_changes = self.compare_ports(listeners, reading.traffic.is_ok(), accepted);
            if before.is_some() {
                changes.extend(port_changes);
            }
        }
        changes
    }

    fn compare_ports(
        &mut self,
        listeners: &Listeners,
        is_counted: bool,
        accepted: impl Fn(u16) -> u64,
    ) -> Vec<Change> {
        let all: BTreeSet<u16> = listeners
            .tcp
            .iter()
            .map(std::net::SocketAddr::port)
            .collect();
        let open: BTreeSet<u16> = all.into_iter().take(MAX_PORTS).collect();
        let before = self
            .ports
            .replace(open.iter().map(|port| (*port, accepted(*port))).collect())
            .unwrap_or_default();
        let opened = open.iter().filter(|port| !before.contains_key(port));
        let mut changes: Vec<_> = opened.map(|port| Change::PortOpened(*port)).collect();
        for (port, last_count) in before.into_iter().filter(|(port, _)| !open.contains(port)) {
            let connections = if is_counted { accepted(port) } else { 0 };
            changes.push(Change::PortClosed {
                port,
                connections,
                was_idle: is_counted && connections == last_count,
            });
        }
        self.loopback_ports = open;
        for address in &listeners.tcp {
            if !address.ip().to_canonical().is_loopback() {
                self.loopback_ports.remove(&address.port());
            }
        }
        changes
    }

    /// Why it can have refused `port`, as the end of a sentence that begins with its name.
    pub fn explain_refusal(&self, port: u16) -> Option<String> {
        const MOST_PORTS: usize = 3;
        if self.loopback_ports.contains(&port) {
            return Some("listens there only on its loopback address".into());
        }
        let ports = self
            .ports
            .as_ref()
            .filter(|ports| !ports.contains_key(&port))?;
        let open = ports
            .keys()
            .filter(|port| !self.loopback_ports.contains(port));
        let open: Vec<String> = open.map(u16::to_string).collect();
        (1..=MOST_PORTS)
            .contains(&open.len())
            .then(|| format!("listens only on {}", open.join(", ")))
    }

    pub fn is_running(&self) -> bool {
        self.status.is_none_or(|status| status == Status::Running)
    }

    pub fn describe(&self, member: &str, change: Change) -> MemberChange {
        MemberChange {
            member: member.into(),
            change,
            text: change.to_string(),
            since: self.read_at,
            status: self.status.unwrap_or(Status::Running),
            ports: self
                .ports
                .as_ref()
                .map(|ports| ports.keys().copied().collect()),
            loopback_ports: self.loopback_ports.clone(),
            ready: self.ready,
            restarts: self.restarts,
            may_exit: self.may_exit,
            ..MemberChange::default()
        }
    }
}
