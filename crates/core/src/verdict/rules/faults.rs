//! A check must meet the fault: it runs while the fault is in force, from a place that it can affect.

use std::collections::BTreeMap;

use super::evidence::{Evidence, FaultClass, FaultSpan, Observation, Timing, Viewpoint};
use super::expected_failure::{command_of, has_word};
use crate::matrix::{Cluster, StepNode, WarningCode, WeakPass};
use crate::plan::Persistence;

/// A converge that takes fewer microseconds may fall between two requests.
const SHORT_CONVERGE: u64 = 250_000;

/// One step's faults with their indices in the evidence. Rounds and `chaos` give several.
type Spans<'a> = Vec<(usize, &'a FaultSpan)>;

/// The best that the observations of a check say about a fault, from worst to best.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Contact {
    Missed,
    PassedAfterwards,
    OutOfReach,
    Met,
}

pub(super) fn unobserved_faults(cluster: &Cluster, evidence: &Evidence) -> Vec<WeakPass> {
    let mut faults: BTreeMap<&[usize], Spans<'_>> = BTreeMap::new();
    let spans = evidence.faults.iter().enumerate();
    for (index, span) in spans.filter(|(_, span)| span.class != FaultClass::Converge) {
        faults.entry(&span.step).or_default().push((index, span));
    }
    let mut checks: BTreeMap<&[usize], Vec<&Observation>> = BTreeMap::new();
    for observation in evidence
        .observations
        .iter()
        .filter(|it| it.timing != Timing::Recovery)
    {
        checks
            .entry(&observation.step)
            .or_default()
            .push(observation);
    }

    let mut warnings = Vec::new();
    let mut reported = Vec::new();
    for (check, observations) in &checks {
        let is_continuous = matches!(observations[0].timing, Timing::Continuous(_));
        let paired = faults
            .iter()
            .filter(|(fault, _)| is_continuous || !is_requested(cluster, fault))
            .filter(|(fault, _)| run_side_by_side(cluster, check, fault));
        let contacts: Vec<_> = paired
            .map(|(_, spans)| (spans[0].1, best_contact(observations, spans)))
            .collect();
        if let Some((span, contact)) = worst_pairing(&contacts, is_continuous) {
            warnings.push(warning(check, span, contact));
            reported.push(&span.step);
        }
    }
    for (fault, spans) in faults
        .iter()
        .filter(|(_, spans)| !reported.contains(&&spans[0].1.step))
    {
        let paired: Vec<_> = checks
            .iter()
            .filter(|_| !is_requested(cluster, fault))
            .filter(|(check, _)| run_side_by_side(cluster, check, fault))
            .collect();
        let candidates: Vec<_> = if paired.is_empty() {
            checks.iter().collect()
        } else {
            paired.clone()
        };
        let contacts = candidates
            .iter()
            .map(|(_, observations)| best_contact(observations, spans));
        let contact = contacts.max().unwrap_or(Contact::Missed);
        let is_recovery_checked = paired.is_empty()
            && spans.iter().any(|(_, span)| {
                let mut observations = evidence.observations.iter();
                observations.any(|it| checks_recovery(cluster, span, it))
            });
        let is_accepted_by_check = candidates.iter().any(|(check, observations)| {
            cluster.accepts(WarningCode::FaultOutOfReach, check)
                && best_contact(observations, spans) == Contact::OutOfReach
        });
        match contact {
            _ if is_recovery_checked || is_accepted_by_check => {}
            Contact::Met => {}
            Contact::OutOfReach => warnings.push(warning(fault, spans[0].1, contact)),
            Contact::Missed | Contact::PassedAfterwards => {
                warnings.push(warning(fault, spans[0].1, Contact::Missed));
            }
        }
    }
    warnings
}

/// Whether a test has set the fault with `kitchen step`. It is meant for that test, and not for the
/// checks that happen to run beside it.
fn is_requested(cluster: &Cluster, fault: &[usize]) -> bool {
    !fault.is_empty() && cluster.node_at(fault).is_none()
}

/// A crash leaves traces, so a later check of the same member is a test of it. A network fault does not.
fn checks_recovery(cluster: &Cluster, span: &FaultSpan, observation: &Observation) -> bool {
    if span.class != FaultClass::Machine || observation.ended < span.from {
        return false;
    }
    let step_at = |path| match cluster.node_at(path) {
        Some(StepNode::Step(step)) => Some(step),
        _ => None,
    };
    // A reboot ends with its step, so it can only be meant as a test of the recovery.
    let is_momentary = step_at(&span.step).is_some_and(|step| {
        step.behavior()
            .fault()
            .is_some_and(|(fault, _)| fault.persistence() == Persistence::Momentary)
    });
    let command = step_at(&observation.step)
        .map(|step| command_of(cluster, step))
        .unwrap_or_default();
    let names = span.groups.concat();
    let Viewpoint {
        observer, target, ..
    } = &observation.viewpoint;
    is_momentary
        || names.is_empty()
        || [observer, target]
            .into_iter()
            .flatten()
            .any(|it| names.contains(it))
        || cluster
            .members
            .iter()
            .filter(|it| names.contains(&it.name))
            .any(|member| has_word(&command, &member.suite) || has_word(&command, &member.name))
}

/// Heartbeats and workloads that sent no request during a converge beside them.
pub(super) fn unobserved_converges(cluster: &Cluster, evidence: &Evidence) -> Vec<WeakPass> {
    let find_missed = |observation: &Observation| {
        let Timing::Continuous(met) = &observation.timing else {
            return None;
        };
        let (_, span) = evidence.faults.iter().enumerate().find(|(index, span)| {
            span.class == FaultClass::Converge
                && span
                    .until
                    .is_some_and(|until| until - span.from >= SHORT_CONVERGE)
                && span.overlaps(observation.began, observation.ended)
                && !met.contains(index)
                && run_side_by_side(cluster, &observation.step, &span.step)
        })?;
        Some(WeakPass::new(
            WarningCode::FaultNotObserved,
            &observation.step,
            format!("no request ran during `{}`", span.text),
            "Ask more often: a heartbeat needs an `every` that is shorter than the outage that it should find.",
        ))
    };
    evidence
        .observations
        .iter()
        .filter_map(find_missed)
        .collect()
}

/// The fault about which a check that runs beside faults deserves a warning.
fn worst_pairing<'a>(
    contacts: &[(&'a FaultSpan, Contact)],
    is_continuous: bool,
) -> Option<(&'a FaultSpan, Contact)> {
    let find = |wanted| {
        contacts
            .iter()
            .copied()
            .find(|(_, contact)| *contact == wanted)
    };
    let has_met_one = find(Contact::Met).is_some();
    if is_continuous {
        find(Contact::Missed).or_else(|| find(Contact::OutOfReach).filter(|_| !has_met_one))
    } else {
        // A check before the fault, or out of its reach, may only prepare the real one.
        find(Contact::PassedAfterwards)
            .filter(|_| !has_met_one && find(Contact::OutOfReach).is_none())
    }
}

/// Whether the two steps are in different branches of a `concurrent` or `during` block.
pub(super) fn run_side_by_side(cluster: &Cluster, first: &[usize], second: &[usize]) -> bool {
    let depth = first.iter().zip(second).take_while(|(a, b)| a == b).count();
    let (Some(a), Some(b)) = (first.get(depth), second.get(depth)) else {
        return false;
    };
    let Some(StepNode::Block(block)) = cluster.node_at(&first[..depth]) else {
        return false;
    };
    block.shape.form().is_parallel
        && block
            .shape
            .behavior()
            .background()
            .is_none_or(|it| *a.min(b) <= it.len())
}

fn best_contact(observations: &[&Observation], spans: &Spans<'_>) -> Contact {
    let mut best = Contact::Missed;
    for observation in observations {
        for (index, span) in spans {
            best = best.max(contact(observation, *index, span));
            if best == Contact::Met {
                return best;
            }
        }
    }
    best
}

fn contact(observation: &Observation, index: usize, span: &FaultSpan) -> Contact {
    let Observation { began, ended, .. } = *observation;
    let passed_afterwards = observation.failure.is_none() && span.had_ended(ended);
    let overlaps = match &observation.timing {
        Timing::Continuous(met) => met.contains(&index),
        Timing::LastProbe if passed_afterwards => return Contact::PassedAfterwards,
        // A command that was already running, such as a load generator, saw all of the fault.
        Timing::Once if passed_afterwards && began >= span.from => {
            return Contact::PassedAfterwards;
        }
        Timing::Once | Timing::LastProbe | Timing::Recovery => span.overlaps(began, ended),
    };
    match overlaps {
        true if can_affect(span, observation) => Contact::Met,
        true => Contact::OutOfReach,
        false => Contact::Missed,
    }
}

/// A fault between two other members counts, because the target may need one of them to answer.
fn can_affect(span: &FaultSpan, observation: &Observation) -> bool {
    if span.class == FaultClass::Machine {
        return true;
    }
    let viewpoint = &observation.viewpoint;
    let Some(observer) = &viewpoint.observer else {
        return false;
    };
    let Some(target) = viewpoint
        .target
        .as_ref()
        .filter(|_| span.class == FaultClass::Network)
    else {
        return true;
    };
    let side = |name: &String| span.groups.iter().position(|group| group.contains(name));
    let is_on_path = observer != target
        && match (side(observer), side(target)) {
            (from, to) if span.groups.len() == 1 => from.or(to).is_some(),
            (Some(from), Some(to)) => from != to,
            _ => false,
        };
    let asks_itself_under_own_fault = observer == target && span.groups == [[observer.clone()]];
    is_on_path || !(viewpoint.only_connects || asks_itself_under_own_fault)
}

fn warning(step: &[usize], span: &FaultSpan, contact: Contact) -> WeakPass {
    let fault = &span.text;
    let (code, message, help) = match contact {
        Contact::PassedAfterwards => (
            WarningCode::PassedAfterFault,
            format!("the check passed only after `{fault}` had ended"),
            "Let the fault last as long as its `during` block: remove `for`, or the step that ends it. Put checks of the recovery after the block.",
        ),
        Contact::OutOfReach => (
            WarningCode::FaultOutOfReach,
            format!(
                "`{fault}` acts only on packets between members, and the check's own packets pass by it"
            ),
            "Check from a member on the other side: `from: MEMBER`, `exec MEMBER`, or `remote_exec: true`. If the member that is asked needs the broken link, accept this warning.",
        ),
        Contact::Missed | Contact::Met => (
            WarningCode::FaultNotObserved,
            format!("no request or probe ran while `{fault}` was in force"),
            "Run a check beside the fault with `during`. A heartbeat needs an `every` that is shorter than the fault.",
        ),
    };
    WeakPass::new(code, step, message, help)
}
