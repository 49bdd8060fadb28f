//! Evidence for a fault that the check's own packets have not met: the fault has hit a service whose
//! work a check looks at, a check has met the shutdown before it, or the test is to show that other
//! members work beside it.

use std::collections::BTreeSet;

use super::dependencies::Node;
use super::index::Measurements;
use super::reach::{Finding, find_contact, list_asked};
use crate::timeline::checks::Timing;
use crate::timeline::outline::{Outline, Trait};
use crate::timeline::traffic::FaultClass;
use crate::timeline::{Observed, Period};
use crate::verdict::rules::evidence::{Evidence, FaultSpan, Observation};

/// Whether a network fault has hit the packets of services, and one of `checks` has then looked at such
/// a service or at one that it uses. A sender that buffers shows its result only later and elsewhere.
pub(crate) fn has_witness<'a>(
    plan: &Outline,
    measurements: &Measurements<'a>,
    spans: &[&'a FaultSpan],
    mut checks: impl Iterator<Item = &'a Observation>,
) -> bool {
    let mut hit = BTreeSet::new();
    let mut first = None;
    for span in spans {
        hit.extend(list_hit_members(measurements, span));
        if !hit.is_empty() {
            first.get_or_insert(*span);
        }
    }
    let Some(span) = first else {
        return false;
    };
    let affected = measurements.dependencies.with_used(hit.iter().copied());
    checks.any(|check| {
        if check.timing == Timing::Recovery || check.ended < span.from {
            return false;
        }
        // While the fault lasts, a bare command on such a member usually feeds the sender.
        let is_input =
            plan.step_has(&check.step, Trait::PlainCommand) && !span.had_ended(check.began);
        let observer = find_observer(measurements, check);
        if affected.contains(&observer) && !(is_input && hit.contains(&observer)) {
            return true;
        }
        let asked = list_asked(measurements, check, span, Period::new(span.from, u64::MAX));
        !asked.services.is_disjoint(&affected)
    })
}

/// Whether the shutdown that begins `span` was tested: by `graceful`, or by a request that
/// was open then. The fault itself is in force only when the member is off.
pub(crate) fn has_tested_shutdown<'a>(
    evidence: &'a Evidence,
    measurements: &Measurements<'a>,
    span: &'a FaultSpan,
) -> bool {
    let mut entries = evidence
        .entries
        .iter()
        .filter(|entry| entry.step == span.step);
    entries.any(|entry| {
        let Observed::Shutdown {
            took, is_checked, ..
        } = entry.observed
        else {
            return false;
        };
        let shutdown = Period::new(entry.at.saturating_sub(took), entry.at);
        let was_open = |check: &'a Observation| {
            check.timing == Timing::Once
                && shutdown.overlaps(Period::new(check.began, check.ended))
                && find_contact(measurements, check, span, shutdown, None) != Finding::NotMet
        };
        is_checked || evidence.observations.iter().any(was_open)
    })
}

/// Both ends of each link that has carried packets into the fault.
fn list_hit_members<'a>(measurements: &Measurements<'a>, span: &'a FaultSpan) -> Vec<Node<'a>> {
    let Some(activity) = measurements.activity_under(&span.properties) else {
        return Vec::new();
    };
    let until_its_end = Period::new(0, span.period().ended);
    let mut members = Vec::new();
    for (&(from, to), count) in &activity.links {
        if count.attempts + count.messages > 0
            && measurements.is_exposed(span, from, to)
            && measurements.uses_ports((from, to), &span.properties, until_its_end)
        {
            members.extend([from, to]);
        }
    }
    members
}

/// Whether a check under the fault has tested members that the fault leaves alone, as in "web2 works
/// while web1 is down".
pub(crate) fn tests_bystander<'a>(
    plan: &Outline,
    measurements: &Measurements<'a>,
    check: &'a Observation,
    span: &'a FaultSpan,
) -> bool {
    let victims = list_victims(span);
    let mut tested = list_asked(measurements, check, span, span.period()).directly;
    if let Some(observer) = &check.viewpoint.observer
        && !plan.step_has(&check.step, Trait::PlainCommand)
        && victims
            .iter()
            .any(|victim| plan.are_alike(observer, victim))
    {
        // Its tests may look at processes and files, and send nothing.
        tested.insert(measurements.node(observer));
    }
    let is_victim = |node: &Node<'a>| victims.iter().any(|name| measurements.node(name) == *node);
    if check.failure.is_some() || tested.iter().any(is_victim) {
        return false;
    }
    let needed = measurements.dependencies.with_used(tested);
    // A service that needs the broken part must be asked for something that uses it.
    let needs_broken_part = match span.class {
        FaultClass::Network => needed.iter().any(|from| {
            let mut used = measurements.dependencies.used_by(*from);
            used.any(|to| measurements.is_exposed(span, *from, to))
        }),
        _ => needed.iter().any(is_victim),
    };
    !needed.is_empty() && !needs_broken_part
}

/// A partition is aimed at its smallest groups.
fn list_victims(span: &FaultSpan) -> Vec<&String> {
    let smallest = span.groups.iter().map(Vec::len).min();
    let groups = span
        .groups
        .iter()
        .filter(|group| Some(group.len()) == smallest);
    groups.flatten().collect()
}

fn find_observer<'a>(measurements: &Measurements<'a>, check: &'a Observation) -> Node<'a> {
    measurements.node(check.viewpoint.observer.as_deref()?)
}
