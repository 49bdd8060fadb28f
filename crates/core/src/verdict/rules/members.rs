//! A member must stay up, unless a step or a fault takes it down.

use std::collections::{BTreeMap, HashSet};

use banquet_sdk::Status;

use super::evidence::{Evidence, FaultClass, FaultSpan, Timing};
use crate::event::Cause;
use crate::matrix::{Cluster, WarningCode, WeakPass};
use crate::outcome::Failure;
use crate::timeline::members::{Change, MemberChange};
use crate::timeline::{Entry, Observed};

/// A port that is closed for fewer microseconds may belong to a server that listens anew for each client.
const BRIEF_CLOSURE: u64 = 700_000;

/// A change this many microseconds after a fault may be a part of the recovery.
const AFTER_FAULT: u64 = 30_000_000;

/// A change for the worse.
#[derive(Clone, Copy)]
pub(crate) struct Incident<'a> {
    pub at: u64,
    pub step: &'a [usize],
    pub state: &'a MemberChange,
    /// The time of the change that has ended it, and whether that was planned.
    pub end: Option<(u64, bool)>,
}

impl Incident<'_> {
    /// Such as `db stopped listening on 5432`.
    pub fn describe(&self, cluster: &Cluster) -> String {
        format!(
            "{} {}",
            suite_of(cluster, &self.state.member),
            self.state.change
        )
    }

    pub fn is_interference(&self) -> bool {
        !self.state.is_planned && self.state.change.is_from_outside()
    }

    /// Whether the member is broken in a way that the file does not allow.
    pub fn is_breakdown(&self, evidence: &Evidence) -> bool {
        let state = self.state;
        if state.is_planned || (state.may_exit && !self.is_interference()) {
            return false;
        }
        match (state.change, self.end) {
            (
                Change::PortClosed {
                    is_service: false, ..
                },
                _,
            ) => false,
            (Change::PortClosed { .. }, _) if self.is_cut_off(evidence) => false,
            (Change::PortClosed { .. }, Some(_)) if self.is_during_test(evidence) => false,
            // A restart must not hide a crash. But a service may restart itself to recover from a fault.
            (Change::PortClosed { was_idle, .. }, Some((end, is_planned))) => {
                let is_fault = |it: &FaultSpan| {
                    it.class != FaultClass::Converge
                        && it.overlaps(self.at.saturating_sub(AFTER_FAULT), self.at)
                };
                (was_idle || end - self.at >= BRIEF_CLOSURE)
                    && (is_planned || !evidence.faults.iter().any(is_fault))
            }
            (Change::NotReady { is_final }, _) => is_final,
            _ => true,
        }
    }

    /// A verifier, or a command on the workstation, may restart a service as a part of its test.
    fn is_during_test(&self, evidence: &Evidence) -> bool {
        evidence.observations.iter().any(|it| {
            it.timing == Timing::Once
                && (it.began..=it.ended + BRIEF_CLOSURE).contains(&self.at)
                && it
                    .viewpoint
                    .observer
                    .as_ref()
                    .is_none_or(|name| *name == self.state.member)
        })
    }

    /// Some services close their port on purpose for as long as they cannot reach their peers.
    fn is_cut_off(&self, evidence: &Evidence) -> bool {
        evidence.faults.iter().any(|span| {
            span.class == FaultClass::Network
                && span.concerns(&self.state.member)
                && span.overlaps(self.at, self.at)
                && (span.until.is_none() || self.end.is_some())
        })
    }

    fn is_ended_by(&self, later: &MemberChange) -> bool {
        let is_off = matches!(later.status, Status::Stopped | Status::Absent);
        match self.state.change {
            Change::PortClosed { port, .. } => is_off || later.change == Change::PortOpened(port),
            Change::NotReady { .. } => is_off || later.change == Change::Ready,
            _ => later.change == Change::Started,
        }
    }
}

pub(crate) fn suite_of<'a>(cluster: &'a Cluster, instance: &'a str) -> &'a str {
    let member = cluster.members.iter().find(|it| it.name == instance);
    member.map_or(instance, |it| &it.suite)
}

/// In the order of time.
pub(crate) fn list_incidents(timeline: &[Entry]) -> Vec<Incident<'_>> {
    let mut incidents: Vec<Incident<'_>> = Vec::new();
    let mut open: BTreeMap<&str, Vec<usize>> = BTreeMap::new();
    for entry in timeline {
        let Observed::Member(state) = &entry.observed else {
            continue;
        };
        let (open, now) = (
            open.entry(&state.member).or_default(),
            (entry.at, state.is_planned),
        );
        open.retain(|index| {
            let incident = &mut incidents[*index];
            incident.end = incident.is_ended_by(state).then_some(now);
            incident.end.is_none()
        });
        let end = match state.change {
            Change::FirstSeen | Change::Started | Change::PortOpened(_) | Change::Ready => continue,
            Change::Restarted(_) => Some(now),
            _ => None,
        };
        open.extend(end.is_none().then_some(incidents.len()));
        incidents.push(Incident {
            at: entry.at,
            step: &entry.step,
            state,
            end,
        });
    }
    incidents
}

/// The first breakdown of each member that the file does not accept. Later ones may follow from it.
pub(crate) fn list_breakdowns<'a>(
    cluster: &Cluster,
    evidence: &Evidence,
    timeline: &'a [Entry],
) -> Vec<Incident<'a>> {
    let (mut incidents, mut seen) = (list_incidents(timeline), HashSet::new());
    // A member that is stopped from the outside closes its ports first.
    incidents.sort_by_key(|it| !it.is_interference());
    incidents.retain(|it| it.is_breakdown(evidence) && seen.insert(&it.state.member));
    incidents.retain(|it| !cluster.accepts(WarningCode::MemberDown, it.step));
    incidents
}

pub(super) fn warn_of_breakdown(cluster: &Cluster, incident: &Incident<'_>) -> WeakPass {
    let help = if incident.is_interference() {
        INTERFERENCE_HINT.into()
    } else {
        format!(
            "Look for the cause with `--destroy=never` and `kitchen login {}`. If it is meant to go down, accept this warning on the multisuite.",
            incident.state.member
        )
    };
    let message = format!(
        "{}, and no step was acting on it",
        incident.describe(cluster)
    );
    WeakPass::new(WarningCode::MemberDown, incident.step, message, help)
}

const INTERFERENCE_HINT: &str =
    "Something outside of the test has done this, such as a cleanup job. Run the test again.";

/// The failure of a run whose member was stopped or removed from the outside.
pub(super) fn blame_interference(cluster: &Cluster, incidents: &[Incident<'_>]) -> Option<Failure> {
    let incident = incidents.iter().find(|it| it.is_interference())?;
    let message = format!("{}, and not by a step", incident.describe(cluster));
    Some(Failure::new(Cause::Infrastructure, message).hint(INTERFERENCE_HINT))
}

/// Gives a failure to the infrastructure if something outside has removed a member, and to the system
/// if a member could not be reached because it had crashed. `member` is that of the failed step.
pub(crate) fn attribute_failure(
    cluster: &Cluster,
    timeline: &[Entry],
    member: Option<&str>,
    failure: Failure,
) -> Failure {
    let mut incidents = list_incidents(timeline);
    incidents.retain(|it| it.end.is_none());
    let crash = incidents.iter().find(|it| {
        let is_needed = member.map_or(!it.state.may_exit && !it.state.is_planned, |name| {
            name == it.state.member
        });
        is_needed && it.state.change.is_crash()
    });
    let replacement = match (
        blame_interference(cluster, &incidents),
        crash,
        failure.cause,
    ) {
        (Some(_), _, Cause::Infrastructure) => return failure,
        (Some(interference), ..) => interference,
        (None, Some(crash), Cause::Infrastructure | Cause::Timeout) => {
            Failure::new(Cause::Verify, crash.describe(cluster))
        }
        _ => return failure,
    };
    replacement.hint(format!("The failure was: {}", failure.message))
}
