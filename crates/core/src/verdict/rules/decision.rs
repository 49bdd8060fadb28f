//! Applies all rules to the timeline of a task whose steps have passed.

use indexmap::IndexSet;

use super::evidence::Evidence;
use super::{
    availability, chance, expected_failure, facts, faults, local_tests, members, plan, promises,
    stalls,
};
use crate::event::Cause;
use crate::event::wording::GATE_REFUSAL;
use crate::matrix::WeakPass;
use crate::outcome::{Failure, FailureKind};
use crate::plan::and_more;
use crate::timeline::Observed;
use crate::verdict::text::{TRACE, count_of};

pub(crate) struct Decision {
    /// Without those of the plan, and those that the file accepts.
    pub warnings: Vec<WeakPass>,
    /// Remarks for the user, which fail no gate.
    pub notes: Vec<String>,
    pub failure: Option<Failure>,
}

/// With `gate`, a weak or flaky pass fails.
pub(crate) fn decide(evidence: &Evidence, gate: bool) -> Decision {
    let members = members::review_members(evidence);
    let faults = faults::review_faults(evidence);
    let warnings = [
        facts::review_facts(evidence, gate),
        members.warnings,
        faults.warnings,
        local_tests::review_local_tests(evidence),
        faults::unobserved_converges(evidence),
        expected_failure::doubtful_failures(evidence),
        promises::unkept_promises(evidence),
        availability::doubtful_availability(evidence),
    ];
    let warnings = plan::without_accepted(warnings.concat(), |code, step| {
        evidence.plan.accepts(code, step)
    });
    let count = warnings.len() + evidence.plan.warnings.len();
    let mut failure = stalls::explain_warnings(evidence, &warnings, gate);
    if gate {
        failure = find_tolerated(evidence)
            .or(failure)
            .or((count > 0).then(|| refuse_weak_pass(count)));
    }
    let failure = failure.map(|failure| members.interference.unwrap_or(failure));
    let result = failure
        .as_ref()
        .map_or("passed", |failure| &failure.message);
    tracing::debug!(target: TRACE,
        gate,
        checks = evidence.observations.len(),
        warnings = count,
        "decided: {result}"
    );
    let notes = [
        members.notes,
        describe_gaps(evidence, &faults.assumed),
        chance::describe_doubtful_faults(evidence),
    ]
    .concat();
    Decision {
        warnings,
        notes,
        failure,
    }
}

fn refuse_weak_pass(warnings: usize) -> Failure {
    let message = format!("{GATE_REFUSAL} {}", count_of(warnings, "warning"));
    Failure::new(Cause::Verify, message).with_kind(FailureKind::WeakPass).hint("Follow the advice of each warning, or accept it with `accept_warnings: [CODE]` on its step.")
}

fn find_tolerated(evidence: &Evidence) -> Option<Failure> {
    evidence
        .entries
        .iter()
        .find_map(|entry| match &entry.observed {
            Observed::Tolerated { message } => Some(Failure::new(Cause::Verify, message)),
            _ => None,
        })
}

/// `assumed` has the faults that count as met without a measurement.
fn describe_gaps(evidence: &Evidence, assumed: &[String]) -> Vec<String> {
    let mut notes = Vec::new();
    if let Some(first) = assumed.first() {
        let others = and_more(assumed.len() - 1);
        notes.push(format!(
            "not measured: whether a check met `{first}`{others}; judged by the plan"
        ));
    }
    let mut unread = IndexSet::new();
    for entry in &evidence.entries {
        if let Observed::UnitsNotRead { member } = &entry.observed {
            unread.insert(evidence.plan.suite_of(member));
        }
    }
    if let Some(first) = unread.first() {
        let others = and_more(unread.len() - 1);
        notes.push(format!(
            "not measured: whether a unit of systemd failed on {first}{others}"
        ));
    }
    notes
}
