//! Decides about each change of a member's power, ports and `ready`.

use super::ruling::{
    BRIEF_CLOSURE, DOWN_UNDER_FAULT, END_OF_TIME, Finding, INTENDED, NOT_STARTED, REACTION, Ruling,
    find_running_test,
};
use super::tracks::Incident;
use crate::timeline::Period;
use crate::timeline::members::{Change, FIRST_EPHEMERAL_PORT, Harm, Means};
use crate::verdict::rules::evidence::Evidence;

/// A program closes its ports within this many microseconds after the start of a fault that kills it.
const SIGNAL_TIME: u64 = 3_000_000;
/// A service that ends by itself closes its ports at most this many microseconds before.
const SHUTDOWN_TIME: u64 = 10_000_000;

impl Incident {
    /// Such as `db stopped listening on 5432`.
    pub fn describe(&self, evidence: &Evidence) -> String {
        format!(
            "{} {}",
            evidence.plan.suite_of(&self.state.member),
            self.state.change
        )
    }

    pub fn follows_power_loss(&self) -> bool {
        self.cause == Some(Means::Fault(Harm::SwitchesOff))
    }

    pub(super) fn judge(&self, evidence: &Evidence) -> Finding<'_> {
        Finding {
            at: self.at,
            step: &self.step,
            member: &self.state.member,
            unit: None,
            text: self.describe(evidence),
            ended: self.end.map(|end| end.at),
            ruling: self.rule(evidence),
        }
    }

    pub(super) fn rule(&self, evidence: &Evidence) -> Ruling {
        let state = &self.state;
        if state.is_finished() && state.is_presumed_job {
            return self.rule_on_presumed_job(evidence);
        }
        match state.change {
            _ if state.is_finished() => Ruling::Harmless("it may end"),
            _ if state.is_planned => self.rule_on_planned(evidence),
            change if change.is_from_outside() => Ruling::Interference,
            Change::Ended(_) | Change::Restarted(_) if state.may_exit => Ruling::Allowed,
            _ if state.may_exit => Ruling::Harmless("it may end"),
            _ if state.is_restart() => self.rule_on_restart(evidence),
            Change::PortClosed { was_idle, .. } => self.rule_on_port(evidence, was_idle),
            Change::NotReady {
                is_final: false, ..
            } => Ruling::Harmless("it had time to recover"),
            _ => Ruling::Breakdown,
        }
    }

    fn rule_on_restart(&self, evidence: &Evidence) -> Ruling {
        let (tracks, member) = (&evidence.members, &self.state.member);
        let last_end = tracks.incidents.iter().rfind(|earlier| {
            earlier.at < self.at
                && earlier.state.member == *member
                && matches!(
                    earlier.state.change,
                    Change::Ended(_) | Change::Restarted(_)
                )
        });
        if tracks.is_reaction(member, self.period())
            || tracks.is_late_reaction(member, self.period(), last_end.map(|end| end.at))
        {
            self.rule_on_reaction(evidence)
        } else if tracks.member(member).is_service {
            Ruling::Restart
        } else {
            Ruling::Breakdown
        }
    }

    fn rule_on_reaction(&self, evidence: &Evidence) -> Ruling {
        match self.end {
            Some(_) => REACTION,
            None if evidence
                .members
                .has_outage_at(&self.state.member, END_OF_TIME) =>
            {
                DOWN_UNDER_FAULT
            }
            None => Ruling::NotRecovered,
        }
    }

    /// The restart in the course of which this port has closed.
    fn find_restart<'a>(&self, evidence: &'a Evidence) -> Option<&'a Self> {
        let reopened = self.end.map_or(END_OF_TIME, |end| end.at);
        let closed = self.state.since..=reopened.min(self.at + SHUTDOWN_TIME);
        evidence.members.incidents.iter().find(|other| {
            let track = evidence.members.member(&other.state.member);
            (other.state.member == self.state.member || track.uses_network_of(&self.state.member))
                && other.state.is_restart()
                && !other.state.is_planned
                && closed.contains(&other.at)
        })
    }

    fn rule_on_planned(&self, evidence: &Evidence) -> Ruling {
        let state = &self.state;
        let track = evidence.members.member(&state.member);
        if self.end.is_some() {
            return Ruling::Harmless("a step or fault has caused it, and it is over");
        }
        let harm = match self.cause {
            // Another program than the killed one has ended, perhaps because it lacked that one.
            Some(Means::Fault(Harm::Kills)) if !self.follows_signal(evidence) => Harm::Starves,
            Some(Means::Fault(harm)) => harm,
            _ if state.change == Change::Removed => {
                return Ruling::Harmless("a step has removed it");
            }
            Some(Means::Check) if self.has_outlasted_fault(evidence) => {
                return Ruling::NotRecovered;
            }
            _ => return INTENDED,
        };
        if self.is_of_port() && track.is_off {
            return Ruling::Harmless("the whole member is off");
        }
        let mut tracks = evidence.members.list_possible_origins(state).into_iter();
        let is_in_force = tracks.any(|track| {
            track
                .interventions
                .running()
                .any(|means| means.can_cause(state.change))
        });
        // A member can come back in another role, which has fewer ports.
        let is_serving = track.ready_at > self.at || track.service_ports().next().is_some();
        let member = evidence.plan.members.get(&state.member);
        match harm {
            Harm::Starves | Harm::Any if is_in_force => DOWN_UNDER_FAULT,
            _ if is_in_force => Ruling::Harmless("its fault is still in force"),
            _ if state.is_presumed_job => Ruling::Quit,
            _ if state.may_exit => Ruling::Named("and is still down, which its settings allow"),
            Harm::Starves => Ruling::NotRecovered,
            _ if !self.is_of_port() => Ruling::NotRecovered,
            _ if !is_serving && member.is_some_and(|member| member.restarts_service) => {
                Ruling::NotRecovered
            }
            _ => NOT_STARTED,
        }
    }

    /// A command under a fault is usually its check, and is not meant to end a service for good.
    fn has_outlasted_fault(&self, evidence: &Evidence) -> bool {
        let state = &self.state;
        !state.may_exit
            && !state.change.is_from_outside()
            && evidence.members.has_outage_at(&state.member, self.at)
            && !evidence.members.has_outage_at(&state.member, END_OF_TIME)
    }

    fn follows_signal(&self, evidence: &Evidence) -> bool {
        let recently = Period::new(self.state.since.saturating_sub(SIGNAL_TIME), self.at);
        let tracks = evidence
            .members
            .list_possible_origins(&self.state)
            .into_iter();
        let mut acting = tracks.flat_map(|track| track.interventions.during(recently));
        acting
            .any(|fault| fault.means == Means::Fault(Harm::Kills) && fault.began >= recently.began)
    }

    fn rule_on_port(&self, evidence: &Evidence, was_idle: bool) -> Ruling {
        if let Some(restart) = self.find_restart(evidence) {
            return if restart.rule(evidence).is_warning() {
                Ruling::Harmless("its restart gets the warning")
            } else {
                self.rule_on_reaction(evidence)
            };
        }
        let member = &self.state.member;
        let period = self.period();
        // Some services close their port on purpose for as long as they cannot reach their peers.
        let interventions = evidence.members.member(member).interventions.during(period);
        let cuts =
            interventions.filter(|intervention| intervention.means == Means::Fault(Harm::Cuts));
        let cut_until = cuts.map(|cut| cut.ended).max();
        let Some(end) = self.end else {
            return if cut_until == Some(END_OF_TIME) {
                DOWN_UNDER_FAULT
            } else {
                Ruling::Breakdown
            };
        };
        if cut_until.is_some() {
            Ruling::Harmless("the member was cut off")
        } else if !was_idle && end.at.saturating_sub(self.at) < BRIEF_CLOSURE {
            Ruling::Harmless("it listens anew after each client")
        } else if !end.is_planned && evidence.members.is_reaction(member, period) {
            Ruling::Harmless("it has recovered from a fault by itself")
        } else if find_running_test(evidence, member, self.at).is_some() {
            Ruling::Named("and listened again; taken as a restart by the test that was running")
        } else {
            Ruling::Breakdown
        }
    }

    /// Nothing says whether the service is a job or a worker, so the circumstances of its exit decide.
    fn rule_on_presumed_job(&self, evidence: &Evidence) -> Ruling {
        let tracks = &evidence.members;
        let member = self.state.member.as_str();
        let has_finished_before = tracks.incidents.iter().any(|earlier| {
            earlier.at < self.at
                && earlier.state.member == member
                && earlier.state.is_finished()
                && earlier.cause.is_none()
        });
        if self.state.since == 0 || has_finished_before {
            return Ruling::Harmless("it had ended by itself before");
        }
        if self.cause.is_some_and(|means| means >= Means::Driver) {
            return self.rule_on_planned(evidence);
        }
        // Its last packets are lost with its counters, so the graph cannot show that it did not need a member.
        let mut earlier = tracks
            .incidents
            .iter()
            .take_while(|other| other.at <= self.at);
        let follows_outage = earlier
            .any(|other| other.state.member != member && !other.state.is_finished())
            || evidence
                .plan
                .members
                .keys()
                .any(|other| tracks.member(other).has_outage(Period::new(0, self.at)));
        let mut ports = tracks.graph.listeners.get(member).into_iter().flatten();
        let is_server = ports.any(|port| *port < FIRST_EPHEMERAL_PORT)
            && tracks.member(member).network_owner.is_none();
        if follows_outage {
            Ruling::Quit
        } else if self.cause.is_some() {
            self.rule_on_planned(evidence)
        } else if is_server {
            Ruling::Quit
        } else {
            Ruling::Named(
                "and is taken as a job; if it must keep running, give it a health check or `restart: always`",
            )
        }
    }
}

/// Whether it may explain the failure of a step that ran since `began`. The file itself tells of faults.
pub(crate) fn is_cause_of_failure(incident: &Incident, evidence: &Evidence, began: u64) -> bool {
    let ruling = incident.rule(evidence);
    let state = &incident.state;
    match state.change {
        _ if state.is_finished() => ruling.is_warning(),
        change if state.is_planned => {
            !matches!(ruling, Ruling::Harmless(_)) && !change.is_from_outside()
        }
        Change::Ended(_) | Change::Restarted(_) => true,
        _ => ruling.is_warning() || incident.end.is_none_or(|end| end.at > began),
    }
}
