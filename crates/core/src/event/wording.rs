//! A released `Failure` has no kind, so readers of events and records know some kinds by their text. These
//! texts are a format, and must not change. The engine uses `outcome::FailureKind` instead.

use super::Failure;

pub(crate) const GATE_REFUSAL: &str = "a gate allows no weak or flaky pass, and this one has";
pub(crate) const FAILING_WARNING: &str = "all steps passed, but";
pub(crate) const OTHER_REASON: &str = "failed for another reason than expected";

/// Whether all steps passed, and a warning failed the task.
pub fn is_weak_pass(failure: &Failure) -> bool {
    is_gate_refusal(failure) || failure.message.starts_with(FAILING_WARNING)
}

/// Whether the task would have passed without a gate.
pub fn is_gate_refusal(failure: &Failure) -> bool {
    failure.message.starts_with(GATE_REFUSAL)
}

/// Whether a step has failed, but not as its `expect_failure` says.
pub(crate) fn is_for_other_reason(failure: &Failure) -> bool {
    failure.message.contains(OTHER_REASON)
}
