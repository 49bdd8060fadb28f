//! The kinds for which a released `Failure` or `TestCase` has no field. Records and the plugin
//! protocol carry them in the message, so these texts are a format and must not change.

use banquet_sdk::{CaseStatus, TestCase};
use banquet_sdk_tools::cases::CHECKS_NOTHING;

use crate::event::{Cause, Failure};
use crate::verdict::text::OTHER_REASON;

pub(crate) const GATE_REFUSAL: &str = "a gate allows no weak or flaky pass, and this one has";
pub(crate) const STALLED: &str = "the kitchen itself stood still for";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum FailureKind {
    /// All steps have passed, and only the gate has failed.
    WeakPass,
    /// A step has failed, but not as its `expect_failure` says.
    OtherReason,
    /// A stall of the kitchen can explain it.
    Stalled,
    Ordinary,
}

impl Failure {
    /// The exit code of the command that has failed.
    pub(crate) fn exit_code(&self) -> Option<i32> {
        let rest = self.message.rsplit_once("exit code ")?.1;
        rest.split(|it: char| !it.is_ascii_digit())
            .next()?
            .parse()
            .ok()
    }

    pub(crate) fn kind(&self) -> FailureKind {
        if self.message.starts_with(GATE_REFUSAL) {
            FailureKind::WeakPass
        } else if self.cause == Cause::Timeout && self.message.contains(STALLED) {
            FailureKind::Stalled
        } else if self.message.contains(OTHER_REASON) {
            FailureKind::OtherReason
        } else {
            FailureKind::Ordinary
        }
    }
}

/// The exit code of a test that was a single command.
pub(crate) fn exit_code_of(case: &TestCase) -> Option<i32> {
    let line = case.message.as_deref()?.lines().next()?;
    line.strip_prefix("exit code ")?.parse().ok()
}

/// Whether the case has run, even if it is skipped because it checks nothing.
pub(crate) fn has_run(case: &TestCase) -> bool {
    case.status != CaseStatus::Skipped || case.message.as_deref() == Some(CHECKS_NOTHING)
}
