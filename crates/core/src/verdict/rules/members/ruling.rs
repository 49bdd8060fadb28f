//! The decision about one change of a member or of a unit.

use crate::timeline::checks::Timing;
use crate::verdict::rules::evidence::Evidence;

/// A port that is closed for fewer microseconds may belong to a server that listens anew for each client.
pub(super) const BRIEF_CLOSURE: u64 = 700_000;

/// A fault that is in force then was never undone.
pub(super) const END_OF_TIME: u64 = u64::MAX;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Ruling {
    /// Nobody needs to hear of it, for this reason.
    Harmless(&'static str),
    /// The run names it. The text continues the description of the change.
    Named(&'static str),
    /// An exit that the settings of the member allow.
    Allowed,
    /// Something outside of the test has done it.
    Interference,
    Breakdown,
    /// A restart policy has made up for an exit that no fault explains.
    Restart,
    /// A service that could be a job has ended after a fault, or after it had served a port.
    Quit,
    /// A fault explains it, but it has outlasted that.
    NotRecovered,
    /// A unit has crashed during a step, and is still down.
    LeftFailed,
}

pub(super) const INTENDED: Ruling =
    Ruling::Named("which a step can have caused; taken as intended");
pub(super) const REACTION: Ruling = Ruling::Named("which a fault can have caused");
pub(super) const DOWN_UNDER_FAULT: Ruling =
    Ruling::Named("and is still down under a fault that has not ended");
pub(super) const NOT_STARTED: Ruling = Ruling::Named(
    "and that has outlasted the fault; `start` and `ready` of its suite can bring it back",
);

impl Ruling {
    pub fn is_warning(self) -> bool {
        !matches!(self, Self::Harmless(_) | Self::Named(_) | Self::Allowed)
    }
}

pub(crate) struct Finding<'a> {
    pub at: u64,
    pub step: &'a [usize],
    pub member: &'a str,
    pub unit: Option<&'a str>,
    /// Such as `db stopped listening on 5432`.
    pub text: String,
    /// `None` if it is still down.
    pub ended: Option<u64>,
    pub ruling: Ruling,
}

/// The start of the test that ran at `moment` on the member or on the workstation, and may restart a service.
pub(super) fn find_running_test(evidence: &Evidence, member: &str, moment: u64) -> Option<u64> {
    let test = evidence.observations.iter().rfind(|check| {
        check.timing == Timing::Once
            && (check.began..=check.ended.saturating_add(BRIEF_CLOSURE)).contains(&moment)
            && check
                .viewpoint
                .observer
                .as_ref()
                .is_none_or(|name| name == member)
    });
    test.map(|check| check.began)
}
