//! Compares the readings of one member, and knows when steps were acting on it.

use std::collections::{BTreeMap, BTreeSet};

use banquet_sdk::Status;
use banquet_sdk::monitor::{Ending, Reading};

use crate::timeline::members::{Change, FIRST_EPHEMERAL_PORT, MemberChange};

/// A change within this many microseconds after a step is that step's: a signal needs a moment.
const GRACE: u64 = 500_000;
const MAX_PORTS: usize = 256;
/// The exit code after SIGTERM.
const TERMINATED: i64 = 143;

/// The steps that can change something on purpose.
#[derive(Clone, Copy, Default)]
pub(super) struct Interventions {
    running: usize,
    last_end: Option<u64>,
}

impl Interventions {
    pub fn begin(&mut self) {
        self.running += 1;
    }

    pub fn end(&mut self, now: u64) {
        self.running -= 1;
        self.last_end = Some(now);
    }

    pub fn is_running(self) -> bool {
        self.running > 0
    }

    /// Whether one of them can have had its effect after `moment`.
    pub fn reach_beyond(self, moment: u64) -> bool {
        self.running > 0 || self.last_end.is_some_and(|end| end + GRACE >= moment)
    }
}

#[derive(Clone, Copy, Default)]
struct Port {
    /// Whether it looks like the port of a lasting service.
    is_lasting: bool,
    /// The connections that it had accepted at the reading.
    accepted: u64,
}

#[derive(Default)]
pub(super) struct MemberTrack {
    pub interventions: Interventions,
    /// Those of them in which the driver can switch or remove the machine.
    pub driver_calls: Interventions,
    /// Whether the last intervention was a check, whose listeners may be temporary.
    pub is_changed_by_check: bool,
    /// It was started without waiting, and has not been `ready` since.
    pub is_unawaited: bool,
    /// The ports that a `wait` has asked.
    pub awaited_ports: BTreeSet<u16>,
    /// `None` until `ready` has held once.
    pub ready: Option<bool>,
    /// When `ready` last held.
    pub ready_at: u64,
    /// When the last reading began.
    pub read_at: u64,
    pub status: Option<Status>,
    restarts: u64,
    may_exit: bool,
    ports: Option<BTreeMap<u16, Port>>,
    /// The ports of services that have closed, with whether that was planned.
    lost_ports: BTreeMap<u16, bool>,
}

impl MemberTrack {
    /// Returns the changes since the last reading. `accepted` counts the connections of a port.
    pub fn compare(&mut self, reading: &Reading, accepted: impl Fn(u16) -> u64) -> Vec<Change> {
        let before = self.status.replace(reading.status);
        let mut changes = Vec::from_iter(match reading.status {
            status if before == Some(status) => None,
            Status::Running if before.is_none() => Some(Change::FirstSeen),
            Status::Running => Some(Change::Started),
            Status::Paused => Some(Change::Paused),
            Status::Stopped => Some(Change::Ended(reading.ending)),
            Status::Absent => Some(Change::Removed),
        });
        if changes.is_empty()
            && reading.status == Status::Running
            && reading.restarts > self.restarts
        {
            changes.push(Change::Restarted(reading.ending));
        }
        (self.restarts, self.may_exit) = (reading.restarts, reading.may_exit);
        if matches!(reading.status, Status::Stopped | Status::Absent) {
            self.ports.iter_mut().for_each(BTreeMap::clear);
            self.lost_ports.clear();
        } else if let Some(listeners) = &reading.listeners {
            let mut ports: BTreeMap<u16, Port> = BTreeMap::new();
            for address in &listeners.tcp {
                let is_public = !address.ip().to_canonical().is_loopback()
                    && address.port() < FIRST_EPHEMERAL_PORT;
                let port = ports.entry(address.port()).or_default();
                port.accepted = accepted(address.port());
                port.is_lasting |= is_public && !self.is_changed_by_check;
            }
            let port_changes = self
                .compare_ports(ports.into_iter().take(MAX_PORTS).collect(), |port| {
                    reading.traffic.is_ok().then(|| accepted(port))
                });
            changes.extend(port_changes.into_iter().filter(|_| before.is_some()));
        }
        changes
    }

    fn compare_ports(
        &mut self,
        mut now: BTreeMap<u16, Port>,
        accepted: impl Fn(u16) -> Option<u64>,
    ) -> Vec<Change> {
        let before = self.ports.take().unwrap_or_default();
        let opened = now.keys().filter(|it| !before.contains_key(it));
        let mut changes = Vec::from_iter(opened.map(|it| Change::PortOpened(*it)));
        for (port, last) in before {
            if let Some(kept) = now.get_mut(&port) {
                kept.is_lasting = last.is_lasting;
            } else {
                let is_service = last.is_lasting
                    || self.awaited_ports.contains(&port)
                    || accepted(port) > Some(1);
                changes.push(Change::PortClosed {
                    port,
                    is_service,
                    was_idle: accepted(port) == Some(last.accepted),
                });
            }
        }
        self.lost_ports.retain(|port, _| !now.contains_key(port));
        self.ports = Some(now);
        changes
    }

    /// Whether a step on the member explains a change since the last reading.
    pub fn explains(&self, change: Change) -> bool {
        if change.is_from_outside() {
            return self.driver_calls.reach_beyond(self.read_at);
        }
        // An orderly shutdown can take much longer than the command that has begun it.
        let is_orderly = matches!(
            change,
            Change::Ended(Some(Ending::Exit(0 | TERMINATED) | Ending::Shutdown))
        );
        self.interventions.reach_beyond(self.read_at)
            || (is_orderly
                && self.is_changed_by_check
                && self.interventions.reach_beyond(self.ready_at))
    }

    /// Its service has answered, so the steps that have ended did not stop it.
    pub fn confirm_ready(&mut self, now: u64) {
        (self.ready, self.ready_at) = (Some(true), now);
        self.interventions.last_end = None;
    }

    pub fn is_running(&self) -> bool {
        self.status.is_none_or(|it| it == Status::Running)
    }

    /// Whether it lacks something that other members may need.
    pub fn is_out_of_service(&self) -> bool {
        (!self.is_running() && !self.may_exit) || !self.lost_ports.is_empty()
    }

    pub fn apply(&mut self, member: &str, change: Change, is_planned: bool) -> MemberChange {
        if let Change::PortClosed {
            port,
            is_service: true,
            ..
        } = change
        {
            self.lost_ports.insert(port, is_planned);
        }
        MemberChange {
            member: member.into(),
            status: self.status.unwrap_or(Status::Running),
            ports: self.ports.as_ref().map(|it| it.keys().copied().collect()),
            ready: self.ready,
            restarts: self.restarts,
            may_exit: self.may_exit,
            is_planned,
            is_healthy: (self.is_running()
                || (self.may_exit && change == Change::Ended(Some(Ending::Exit(0)))))
                && self.ready != Some(false)
                && self.lost_ports.values().all(|it| *it),
            change,
        }
    }
}
