//! Applies all rules to the timeline of a task whose steps have passed.

use indexmap::IndexSet;

use super::evidence::Evidence;
use super::{
    availability, chance, expected_failure, facts, faults, local_tests, members, plan, promises,
    stalls,
};
use crate::event::{Cause, Failure, FailureKind};
use crate::matrix::{WarningCode, WeakPass};
use crate::plan::and_more;
use crate::timeline::Observed;
use crate::timeline::outline::Outline;
use crate::verdict::text::{TRACE, count_of};

pub(crate) struct Decision {
    /// Without those of the plan, and those that the file accepts.
    pub warnings: Vec<WeakPass>,
    /// Remarks for the user, which fail no gate.
    pub notes: Vec<String>,
    pub failure: Option<Failure>,
}

/// A warning fails the task if it is certain. With `gate`, each one does.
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
    let mut warnings = plan::without_accepted(warnings.concat(), |code, step| {
        evidence.plan.accepts(code, step)
    });
    for warning in &mut warnings {
        warning.fails &= may_fail(&evidence.plan, warning);
    }
    let planned = evidence.plan.warnings.iter();
    let planned = planned.filter(|warning| gate || is_certain_in_plan(&evidence.plan, warning));
    let observed = warnings.iter().filter(|warning| gate || warning.fails);
    let decisive: Vec<&WeakPass> = planned.chain(observed).collect();
    let count = warnings.len() + evidence.plan.warnings.len();
    let failure = find_tolerated(evidence)
        .filter(|_| gate)
        .or_else(|| stalls::explain_warnings(evidence, &warnings, &decisive))
        .or_else(|| refuse_pass(&decisive, gate));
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
        describe_bystanders(&faults.bystanders),
        chance::describe_doubtful_faults(evidence),
    ]
    .concat();
    Decision {
        warnings,
        notes,
        failure,
    }
}

fn may_fail(plan: &Outline, warning: &WeakPass) -> bool {
    // The check of a fault may be among the omitted steps, and an earlier run may have done an upgrade.
    let needs_whole_test = [WarningCode::FaultNotObserved, WarningCode::FaultIneffective]
        .iter()
        .any(|code| code.name() == warning.code);
    is_strict(plan) && !(plan.is_partial && needs_whole_test)
}

/// Timelines of b765bae6 and before lack `only_warns`, and have steps only for a cluster.
fn is_strict(plan: &Outline) -> bool {
    !plan.only_warns && !plan.steps.is_empty()
}

/// A plan with such a warning does not run, so this finds them only in stored timelines. Those have
/// counted tests as not run even if another multisuite ran them.
fn is_certain_in_plan(plan: &Outline, warning: &WeakPass) -> bool {
    let code = WarningCode::from_name(&warning.code);
    is_strict(plan)
        && code.is_some_and(WarningCode::is_certain)
        && !matches!(
            code,
            Some(WarningCode::TestsNotRun | WarningCode::VerifierNotRun)
        )
}

fn refuse_pass(decisive: &[&WeakPass], gate: bool) -> Option<Failure> {
    let first = decisive.iter().find(|warning| warning.fails || !gate);
    let (kind, message, hint) = match first {
        Some(first) => (
            FailureKind::Warning,
            format!("all steps passed, but {}{}", first.message, and_more(decisive.len() - 1)),
            format!(
                "If that is as you want it, write `accept_warnings: [{}]` on the step or the multisuite.",
                first.code
            ),
        ),
        None if decisive.is_empty() => return None,
        None => (
            FailureKind::Gate,
            format!("a gate allows no weak or flaky pass, and this one has {}", count_of(decisive.len(), "warning")),
            "Follow the advice of each warning, or accept it with `accept_warnings: [CODE]` on its step.".into(),
        ),
    };
    Some(
        Failure::new(Cause::Verify, message)
            .with_kind(kind)
            .hint(hint),
    )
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

fn describe_bystanders(faults: &[String]) -> Vec<String> {
    let describe = |first: &String| {
        let others = and_more(faults.len() - 1);
        format!(
            "no check depends on `{first}`{others}: the test shows that other members work beside it"
        )
    };
    faults.first().map(describe).into_iter().collect()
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
