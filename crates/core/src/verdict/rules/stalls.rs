//! Decides whether a stall of the kitchen explains a result. Such a result becomes a timeout, which
//! build servers retry, and never a pass. Times are microseconds.

use std::time::Duration;

use banquet_sdk::wording;

use super::evidence::{Evidence, FaultSpan};
use crate::timeline::checks::Timing;

use crate::event::{Cause, Failure, FailureKind};
use crate::matrix::{WarningCode, WeakPass};
use crate::timeline::{Entry, Observed, Period};

/// A machine that is only busy wakes a sleeping task much sooner.
pub const SHORTEST_STALL: u64 = 500_000;
/// After a stall, expired timers fire and queued requests are worked off for about this long.
pub const AFTERMATH: u64 = 1_000_000;
/// A stall of this length can fail one test of many, long before the last one ends.
const LONG_STALL: u64 = 2_000_000;
/// Stalls explain a missed time limit if they took this percentage of it.
const SHARE_OF_LIMIT: u64 = 10;

/// The warnings that say that a check has missed its fault.
const MISSED_FAULT: [WarningCode; 3] = [
    WarningCode::FaultNotObserved,
    WarningCode::FaultNotMet,
    WarningCode::PassedAfterFault,
];
/// The other warnings that depend on timing.
const TIMING: [WarningCode; 7] = [
    WarningCode::EndedEarly,
    WarningCode::CutOff,
    WarningCode::AllowedFailure,
    WarningCode::Flaky,
    WarningCode::StaleLogLine,
    WarningCode::TooFewSamples,
    WarningCode::FaultNotTried,
];

pub fn format_time(micros: u64) -> String {
    wording::time(Duration::from_micros(micros))
}

pub fn stalled_time(stalls: &[Period], period: Period) -> u64 {
    stalls.iter().map(|it| it.shared_time(period)).sum()
}

pub fn with_aftermath(stall: Period) -> Period {
    Period::new(stall.began, stall.ended + AFTERMATH)
}

/// The length of `period` without the sorted `stalls` and their aftermath.
pub fn undisturbed_time(stalls: &[Period], period: Period) -> u64 {
    let (mut rest, mut time) = (period, period.length());
    for stall in stalls.iter().copied().map(with_aftermath) {
        time -= stall.shared_time(rest);
        rest.began = rest.began.max(stall.ended);
    }
    time
}

/// Whether a fault or a converge was in force during one of `stalls`.
pub fn hit_a_fault(stalls: &[Period], evidence: &Evidence) -> bool {
    let is_hit = |span: &FaultSpan| stalls.iter().any(|it| span.overlaps(it.began, it.ended));
    evidence.faults.iter().any(is_hit)
}

/// The failure of a step that cannot have a result.
pub fn undecided(message: &str, stalled: u64) -> Failure {
    let length = format_time(stalled);
    let message =
        format!("the kitchen itself stood still for {length}, so this proves nothing: {message}");
    Failure::new(Cause::Timeout, message)
        .with_kind(FailureKind::Stalled)
        .hint("The workstation was frozen or overloaded. Run the test again.")
}

/// Attributes a failure of the user's system to stalls of this length, unless it is 0.
pub fn blame(failure: Failure, stalled: u64) -> Failure {
    let can_be_blamed = matches!(
        failure.cause,
        Cause::Verify | Cause::Converge | Cause::Timeout
    );
    if stalled == 0 || !can_be_blamed || failure.kind == FailureKind::Stalled {
        return failure;
    }
    let mut blamed = undecided(&failure.message, stalled);
    blamed.hints.extend(failure.hints);
    blamed
}

pub struct FailedAttempt<'a> {
    pub step: &'a [usize],
    pub period: Period,
    /// The time since the start of its limit, which may be that of a block, if the limit is over.
    pub expired_limit: Option<Period>,
    pub runs_tests: bool,
    /// Whether the step has itself made up for the time that stalls took from it.
    pub was_checked_again: bool,
}

impl FailedAttempt<'_> {
    /// The length of the stalls that can explain the failure; 0 if there are none.
    pub fn find_stalled_time(&self, evidence: &Evidence, stalls: &[Period]) -> u64 {
        if let Some(limit) = self.expired_limit.filter(|_| !self.was_checked_again) {
            let stalled = stalled_time(stalls, limit);
            if stalled * 100 >= limit.length() * SHARE_OF_LIMIT {
                return stalled;
            }
        }
        let explains = |stall: &&Period| {
            self.may_have_timed_out(**stall) || self.has_missed_fault(evidence, **stall)
        };
        stalls.iter().filter(explains).map(|it| it.length()).sum()
    }

    /// A command's own limits are unknown, but one that expires in a stall ends it soon afterwards.
    fn may_have_timed_out(&self, stall: Period) -> bool {
        let shared = stall.shared_time(self.period);
        // The end of a stall may be noticed only after the next step has begun.
        let was_running = shared * 2 >= stall.length();
        let has_ended_soon = self.period.ended <= with_aftermath(stall).ended;
        !self.was_checked_again
            && was_running
            && (has_ended_soon || (self.runs_tests && shared >= LONG_STALL))
    }

    /// Whether the stall used up the time of a fault that should have been in force for this step.
    fn has_missed_fault(&self, evidence: &Evidence, stall: Period) -> bool {
        evidence.faults.iter().any(|span| {
            let lost_time = span
                .undo_began
                .map(|at| Period::new(at, at + stall.length()));
            span.overlaps(stall.began, stall.ended)
                && lost_time.is_some_and(|it| it.overlaps(self.period))
                && evidence.plan.run_side_by_side(self.step, &span.step)
        })
    }
}

/// Replaces the result of a task whose `warnings` come from stalls. `decisive` are those that fail it.
/// Another one matters only if a check has missed its fault, because it might have failed there.
pub(super) fn explain_warnings(
    evidence: &Evidence,
    warnings: &[WeakPass],
    decisive: &[&WeakPass],
) -> Option<Failure> {
    let explain = |warning: &WeakPass, is_decisive: bool| {
        let (code, step) = (
            WarningCode::from_name(&warning.code)?,
            warning.step.get(..1)?,
        );
        let stalls = stalls_of_step(&evidence.entries, step);
        let mut checks = evidence.observations.iter();
        let has_missed_fault = MISSED_FAULT.contains(&code)
            && checks.any(|it| it.step.starts_with(step) && it.timing != Timing::Recovery)
            && (is_decisive || hit_a_fault(&stalls, evidence));
        let stalled: u64 = stalls.iter().map(|it| it.length()).sum();
        (stalled > 0 && (has_missed_fault || (is_decisive && TIMING.contains(&code))))
            .then(|| undecided(&warning.message, stalled))
    };
    let explained: Option<Vec<Failure>> = decisive
        .iter()
        .map(|warning| explain(warning, true))
        .collect();
    let first = explained?.into_iter().next();
    first.or_else(|| warnings.iter().find_map(|warning| explain(warning, false)))
}

fn stalls_of_step(timeline: &[Entry], step: &[usize]) -> Vec<Period> {
    let stall = |entry: &Entry| match entry.observed {
        Observed::Stall { began } if entry.step == step => Some(Period::new(began, entry.at)),
        _ => None,
    };
    timeline.iter().filter_map(stall).collect()
}
