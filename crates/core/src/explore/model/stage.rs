//! One experiment of an upgrade.

use std::time::Duration;

use serde_json::Value;

pub(crate) const UPGRADE: &str = "upgrade";
pub(crate) const WAITING_JOBS: &str = "waiting-jobs";
pub(crate) const MIXED: &str = "mixed";
pub(crate) const ROLLBACK: &str = "rollback";
pub(crate) const FORWARD: &str = "forward";
pub(crate) const REDEPLOY: &str = "redeploy";
pub(crate) const SLOW_MIGRATION: &str = "slow-migration";
pub(crate) const INTERRUPTED_MIGRATION: &str = "interrupted-migration";

/// The length of the delay before a held stop. Below two seconds, which is a common timeout for a whole request.
/// On a busy machine, the signal of the stop needs most of the time after the lead.
pub(crate) const HOLD_TIME: Duration = Duration::from_millis(1800);
/// The name of the first stage, which shows what changes.
pub(crate) const PLAIN_UPGRADE: &str = "upgrade all";
/// Ends the name of a stage after which the cluster rests.
pub(crate) const IDLE_SUFFIX: &str = ", idle";

/// The values of `fault` in the results.
pub(crate) const UPGRADE_FAULTS: [&str; 8] = [
    UPGRADE,
    WAITING_JOBS,
    MIXED,
    ROLLBACK,
    FORWARD,
    REDEPLOY,
    SLOW_MIGRATION,
    INTERRUPTED_MIGRATION,
];

/// The runs of the check beside the moves of a stage.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Traffic {
    Absent,
    /// There is none, and the first check comes only when the cluster has had all its time.
    Idle,
    /// It may fail, and measures the outage.
    Lenient,
    /// No run may fail.
    Strict,
}

/// The release whose check runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Side {
    Old,
    New,
}

#[derive(Clone, Debug)]
pub(crate) struct Stage {
    pub fault: &'static str,
    pub target: String,
    /// The word of its rule.
    pub promise: &'static str,
    /// A noun phrase, such as "the upgrade from v1".
    pub event: String,
    /// The suites that have changed by its end.
    pub members: Vec<String>,
    /// The suites that have yet to change at its end.
    pub old_members: Vec<String>,
    pub moves: Vec<Value>,
    pub traffic: Traffic,
    /// The checks during the moves, and after them.
    pub checks: [Side; 2],
    /// Whether old and new members run together at its end. No run of the check may then fail.
    pub is_mixed: bool,
    /// Replicas. The traffic at its end must reach one of each group.
    pub witnesses: Vec<Vec<String>>,
    /// The forms that a confirmation tries in place of it, the simplest first.
    pub substitutes: Vec<Self>,
    /// The stages that lead to it from the old release.
    pub lead: Vec<Self>,
    /// If its moves hold requests in a member: the delays without the moves. A failure under these is no finding.
    pub controls: Vec<Value>,
}

impl Stage {
    pub fn name(&self) -> String {
        let is_idle = self.traffic == Traffic::Idle;
        let form = if is_idle { IDLE_SUFFIX } else { "" };
        format!("{} {}{form}", self.fault, self.target)
    }

    /// The name under which its held stops are listed if they are not covered.
    pub fn name_held_stops(&self) -> String {
        format!("{} with an open request", self.name())
    }

    pub fn is_by_command(&self) -> bool {
        self.moves.iter().any(|step| !step["command"].is_null())
    }

    /// Whether it can begin on machines whose last stage was `last`.
    pub fn follows(&self, last: &Self) -> bool {
        let is_upgraded = |stage: &Self| !stage.is_mixed && stage.checks[1] == Side::New;
        self.lead
            .last()
            .is_some_and(|own| own.name() == last.name() || (is_upgraded(own) && is_upgraded(last)))
    }
}
