//! Follows the members through a timeline, and finds the step or fault that explains each change.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;

use banquet_sdk::Status;
use banquet_sdk::monitor::Ending;

use super::interventions::{Intervention, Interventions};
use crate::timeline::members::{Change, FIRST_EPHEMERAL_PORT, Harm, Means, MemberChange};
use crate::timeline::traffic::Gap;
use crate::timeline::{Entry, Graph, Observed, Period};

/// The exit code after SIGTERM.
pub(super) const TERMINATED: i64 = 143;

/// A change for the worse.
#[derive(Clone)]
pub(crate) struct Incident {
    pub at: u64,
    pub step: Vec<usize>,
    pub state: MemberChange,
    /// The step or fault that was acting on the member, and can have caused it.
    pub cause: Option<Means>,
    pub end: Option<Recovery>,
}

#[derive(Clone, Copy)]
pub(crate) struct Recovery {
    pub at: u64,
    pub is_planned: bool,
}

#[derive(Default)]
pub(crate) struct Tracks {
    /// In the order of time.
    pub incidents: Vec<Incident>,
    pub graph: Graph,
    /// Commands of the workstation, which can stop any member from the outside.
    pub(super) workstation: Interventions,
    members: BTreeMap<String, Track>,
}

#[derive(Default)]
pub(crate) struct Track {
    pub(super) interventions: Interventions,
    /// Whether the last intervention was a check, whose listeners may be temporary.
    is_changed_by_check: bool,
    /// When `ready` last held.
    pub ready_at: u64,
    /// The moments at which `ready` held, or a `wait` for one of its ports passed.
    answers: Vec<u64>,
    /// Whether it is a service of Compose.
    pub(super) is_service: bool,
    depends_on: Vec<String>,
    /// The member whose network stack it uses.
    pub network_owner: Option<String>,
    /// Whether the graph has all of its connections. `None` before its first reading.
    is_measured: Option<bool>,
    /// The members that were off while it asked a name server. Their names may not have resolved.
    looked_up: BTreeSet<String>,
    pub(super) is_off: bool,
    open_ports: BTreeSet<u16>,
    /// The ports that have ever looked like those of a lasting service, or that a `wait` has asked.
    lasting_ports: BTreeSet<u16>,
    /// The ports that would be lasting ones if a check had not opened them.
    ports_of_checks: BTreeSet<u16>,
    /// Those of them that have closed for no known reason, and are still closed.
    pub(super) lost_ports_of_checks: BTreeSet<u16>,
    /// The indices of its incidents that have not ended.
    open: Vec<usize>,
}

impl Track {
    /// Without those after which its service has answered.
    fn unconfirmed(&self, moment: u64) -> impl Iterator<Item = Intervention> {
        let recent = self.interventions.during(Period::new(moment, u64::MAX));
        recent.filter(|intervention| intervention.ended > self.ready_at)
    }

    /// Whether a step, other than a fault, can have changed it after `moment`.
    pub fn is_changed_since(&self, moment: u64) -> bool {
        self.unconfirmed(moment)
            .any(|intervention| !intervention.means.is_fault())
    }

    pub fn is_changed_by_check_since(&self, moment: u64) -> bool {
        self.is_changed_by_check && self.is_changed_since(moment)
    }

    pub(super) fn uses_network_of(&self, member: &str) -> bool {
        self.network_owner.as_deref() == Some(member)
    }

    pub(super) fn first_answer_after(&self, moment: u64) -> Option<u64> {
        let index = self.answers.partition_point(|answer| *answer < moment);
        self.answers.get(index).copied()
    }

    /// Whether it had answered by `moment`, after the last step or fault that can have started it.
    fn has_answered_since_start(&self, moment: u64) -> bool {
        let acting = self.interventions.during(Period::new(0, u64::MAX));
        let starts =
            acting.filter(|start| start.means >= Means::Driver && start.means.can_end_programs());
        let last_start = starts.map(|start| start.began).max();
        last_start
            .and_then(|began| self.first_answer_after(began))
            .is_some_and(|answered| answered <= moment)
    }

    pub(super) fn has_outage(&self, period: Period) -> bool {
        self.interventions
            .during(period)
            .any(|intervention| intervention.means.is_outage())
    }

    pub(super) fn service_ports(&self) -> impl Iterator<Item = u16> {
        self.open_ports.intersection(&self.lasting_ports).copied()
    }

    /// Returns the changes for the worse. A member that a fault switches off owes its ports afterwards.
    fn apply(&mut self, state: &MemberChange, is_by_fault: bool) -> Vec<Change> {
        let mut losses = Vec::new();
        match state.change {
            Change::FirstSeen | Change::Started | Change::PortOpened(_) | Change::Ready => {}
            Change::PortClosed {
                port,
                connections,
                was_idle,
            } => {
                let may_be_done = connections > 0 && !was_idle;
                // Other listeners may be meant to end, such as that of `nc -l` in a test.
                if self.lasting_ports.contains(&port) || connections > 1 {
                    losses.push(state.change);
                } else if self.ports_of_checks.contains(&port)
                    && !state.is_planned
                    && !state.may_exit
                    && !may_be_done
                {
                    self.lost_ports_of_checks.insert(port);
                }
                self.open_ports.remove(&port);
            }
            change => losses.push(change),
        }
        self.is_off = state.is_off();
        if self.is_off {
            if is_by_fault {
                let close = |port| Change::PortClosed {
                    port,
                    connections: 0,
                    was_idle: true,
                };
                losses.extend(self.service_ports().map(close));
            }
            self.open_ports.clear();
        }
        for port in state.ports.iter().flatten() {
            let is_public = *port < FIRST_EPHEMERAL_PORT && !state.loopback_ports.contains(port);
            if !self.open_ports.insert(*port) || !is_public {
                continue;
            }
            self.lost_ports_of_checks.remove(port);
            if self.is_changed_by_check {
                self.ports_of_checks.insert(*port);
            } else {
                self.lasting_ports.insert(*port);
            }
        }
        losses
    }
}

impl Incident {
    pub(super) fn is_of_port(&self) -> bool {
        matches!(self.state.change, Change::PortClosed { .. })
    }

    fn is_ended_by(&self, later: &MemberChange, is_by_fault: bool) -> bool {
        match self.state.change {
            Change::PortClosed { port, .. } => {
                let is_owed = is_by_fault && self.cause.is_some_and(Means::is_fault);
                later.change == Change::PortOpened(port) || (later.is_off() && !is_owed)
            }
            Change::NotReady { .. } => later.is_off() || later.change == Change::Ready,
            _ => matches!(
                later.change,
                Change::Started | Change::Ended(_) | Change::Removed
            ),
        }
    }
}

impl Tracks {
    pub fn member(&self, name: &str) -> &Track {
        static UNSEEN: LazyLock<Track> = LazyLock::new(Track::default);
        self.members.get(name).unwrap_or(&UNSEEN)
    }

    fn member_mut(&mut self, name: &str) -> &mut Track {
        self.members.entry(name.into()).or_default()
    }

    /// Also writes `is_planned` and `is_healthy` into a change, for the reports.
    pub(in crate::verdict) fn add(&mut self, entry: &mut Entry) {
        match &mut entry.observed {
            Observed::Member(state) => self.add_change(entry.at, &entry.step, state),
            Observed::ActionBegan { members, means } => {
                if members.is_empty() {
                    self.workstation.begin(*means, entry.at);
                }
                for name in members {
                    let track = self.member_mut(name);
                    track.interventions.begin(*means, entry.at);
                    if means.can_end_programs() {
                        track.is_changed_by_check = *means == Means::Check;
                    }
                }
            }
            Observed::ActionEnded { members, means } => {
                if members.is_empty() {
                    self.workstation.end(*means, entry.at);
                }
                for name in members {
                    self.member_mut(name).interventions.end(*means, entry.at);
                }
            }
            Observed::ReadyHeld { member } => {
                let track = self.member_mut(member);
                track.ready_at = entry.at;
                track.answers.push(entry.at);
            }
            Observed::PortAnswered { member, port } => {
                let track = self.member_mut(member);
                track.lasting_ports.insert(*port);
                track.answers.push(entry.at);
            }
            Observed::Service { member, depends_on } => {
                let track = self.member_mut(member);
                track.is_service = true;
                track.depends_on.clone_from(depends_on);
            }
            Observed::Connected { from, to } => {
                self.graph.connect(from, to);
            }
            Observed::Traffic(period) => {
                for (server, _) in period.gaps.iter().filter(|(_, gap)| *gap == Gap::Off) {
                    for client in period.lookups.keys() {
                        self.member_mut(client).looked_up.insert(server.clone());
                    }
                }
            }
            Observed::NotMeasured { member, .. } => {
                self.member_mut(member).is_measured = Some(false);
            }
            Observed::SharedNetwork { member, owner } => {
                let track = self.member_mut(member);
                track.is_measured = Some(false);
                track.network_owner = Some(owner.clone());
            }
            _ => {}
        }
    }

    fn add_change(&mut self, at: u64, step: &[usize], state: &mut MemberChange) {
        let mut cause = None;
        state.is_planned = match state.change {
            Change::Ready => true,
            Change::NotReady { is_overdue, .. } => {
                !is_overdue && self.excuses_unready(&state.member)
            }
            _ => {
                self.member_mut(&state.member)
                    .is_measured
                    .get_or_insert(true);
                cause = self.find_cause(at, state);
                cause.is_some()
            }
        };
        if let Some(ports) = &state.ports {
            self.graph
                .listeners
                .entry(state.member.clone())
                .or_default()
                .extend(ports);
        }
        let is_by_fault = cause.is_some_and(Means::is_fault);
        let recovery = Recovery {
            at,
            is_planned: state.is_planned,
        };
        let track = self.members.entry(state.member.clone()).or_default();
        let mut was_signalled = matches!(state.change, Change::Restarted(_))
            && cause == Some(Means::Fault(Harm::Kills));
        track.open.retain(|index| {
            let incident = &mut self.incidents[*index];
            was_signalled |= incident.cause == Some(Means::Fault(Harm::Kills));
            incident.end = incident.is_ended_by(state, is_by_fault).then_some(recovery);
            incident.end.is_none()
        });
        for change in track.apply(state, is_by_fault) {
            let end = matches!(change, Change::Restarted(_)).then_some(recovery);
            if end.is_none() {
                track.open.push(self.incidents.len());
            }
            let state = MemberChange {
                change,
                ..state.clone()
            };
            self.incidents.push(Incident {
                at,
                step: step.to_vec(),
                state,
                cause,
                end,
            });
        }
        if was_signalled && track.open.is_empty() {
            track.interventions.end_signals(at);
        }
        let has_lost_port = self
            .open_incidents(&state.member)
            .any(|open| open.is_of_port() && open.cause.is_none());
        state.is_healthy = (state.status == Status::Running || state.is_finished())
            && state.ready != Some(false)
            && !has_lost_port;
    }

    fn find_cause(&self, at: u64, state: &MemberChange) -> Option<Means> {
        let change = state.change;
        let own = self.member(&state.member);
        let period = Period::new(state.since, at);
        let mut causes = Vec::new();
        for track in self.list_possible_origins(state) {
            for Intervention { means, ended, .. } in track.interventions.during(period) {
                // The service has answered since, so this did not stop it.
                let is_cleared =
                    ended <= track.ready_at && ended <= state.read_at && !change.is_from_outside();
                if means.can_cause(change) && !is_cleared {
                    causes.push((ended, means));
                }
            }
        }
        let mut is_by_command = match change {
            Change::Paused
            | Change::Ended(Some(Ending::Outside))
            | Change::Restarted(Some(Ending::Outside)) => {
                self.workstation.running().next().is_some()
            }
            Change::Ended(None) => self.workstation.during(period).next().is_some(),
            // An orderly shutdown can take much longer than the command that has begun it.
            Change::Ended(Some(Ending::Exit(0 | TERMINATED) | Ending::Shutdown)) => {
                own.is_changed_by_check_since(own.ready_at)
            }
            _ => false,
        };
        // No command may end a service of Compose, whether or not a policy starts it again.
        if own.is_service && state.is_restart() && !state.may_exit {
            causes.retain(|(_, means)| *means != Means::Check);
            is_by_command = false;
        }
        let is_starting = state.has_restart_policy
            && !(own.is_service && own.has_answered_since_start(state.since));
        match causes.into_iter().max() {
            _ if state.is_destroyed => Some(Means::Driver),
            Some((_, latest)) => Some(latest),
            None => (is_by_command || is_starting).then_some(Means::Check),
        }
    }

    /// The members on which a step can cause this change. A port can belong to any that shares its network stack.
    pub(super) fn list_possible_origins(&self, state: &MemberChange) -> Vec<&Track> {
        let own = self.member(&state.member);
        let mut origins = vec![own];
        origins.extend(own.network_owner.as_ref().map(|owner| self.member(owner)));
        if matches!(state.change, Change::PortClosed { .. }) {
            let tracks = self.members.values();
            origins.extend(tracks.filter(|track| track.uses_network_of(&state.member)));
        }
        origins
    }

    fn open_incidents(&self, name: &str) -> impl Iterator<Item = &Incident> {
        self.member(name)
            .open
            .iter()
            .map(|index| &self.incidents[*index])
    }

    /// The member, and those that it may need. If its traffic is unknown, these are all.
    fn needed_by<'a>(&'a self, name: &'a str) -> BTreeSet<&'a str> {
        let mut needed = self.used_by(name);
        for client in self.graph.reachable_from(name) {
            needed.extend(self.member(client).looked_up.iter().map(String::as_str));
        }
        needed
    }

    /// Like [`Self::needed_by`], but the lookups of a client count only if nothing else can have caused them.
    pub(super) fn used_by<'a>(&'a self, name: &'a str) -> BTreeSet<&'a str> {
        let mut needed = self.graph.reachable_from(name);
        for client in needed.clone() {
            let track = self.member(client);
            needed.extend(track.depends_on.iter().map(String::as_str));
            if track.depends_on.is_empty() && self.graph.servers(client).is_empty() {
                needed.extend(track.looked_up.iter().map(String::as_str));
            }
        }
        let is_measured = self.member(name).is_measured == Some(true);
        for (other, track) in &self.members {
            if !is_measured
                || track
                    .network_owner
                    .as_deref()
                    .is_some_and(|owner| needed.contains(owner))
            {
                needed.insert(other);
            }
        }
        needed
    }

    /// Whether a fault that was in force at `moment` has taken away the member, or something that it needs.
    pub(super) fn has_outage_at(&self, name: &str, moment: u64) -> bool {
        self.needed_by(name).into_iter().any(|needed| {
            let mut acting = self
                .member(needed)
                .interventions
                .during(Period::new(moment, moment));
            acting.any(|fault| fault.means.is_outage() && fault.ended >= moment)
        })
    }

    /// Whether a fault in force, a step or the lack of another member can keep a member from being ready.
    pub fn excuses_unready(&self, name: &str) -> bool {
        let own = self.member(name);
        let needed = self.needed_by(name);
        // A primary may need its replicas, although they are its clients. A user's fault can act anywhere.
        let has_fault = self.members.iter().any(|(other, track)| {
            let is_near = needed.contains(other.as_str()) || self.graph.uses(other, name);
            let mut running = track.interventions.running();
            running.any(|means| (is_near && means.is_fault()) || means == Means::Fault(Harm::Any))
        });
        let is_out_of_service = |incident: &Incident| match incident.state.change {
            Change::NotReady { .. } => false,
            _ => incident.is_of_port() || !incident.state.may_exit,
        };
        let lacks_other = needed
            .into_iter()
            .filter(|other| *other != name)
            .any(|other| {
                self.open_incidents(other).any(is_out_of_service)
                    || self.member(other).is_changed_by_check_since(own.ready_at)
            });
        has_fault || lacks_other || own.is_changed_since(own.ready_at)
    }
}
