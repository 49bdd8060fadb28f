//! Compares one observation with one fault: by their times, by the measured traffic, and without a
//! measurement by the places that the plan gives them.

use super::evidence::{FaultSpan, Observation};
use super::traffic::{Finding, Measurements, find_contact, tests_bystander};
use crate::timeline::Period;
use crate::timeline::checks::{Timing, Viewpoint};
use crate::timeline::outline::{Outline, Trait};
use crate::timeline::traffic::FaultClass;

/// What an observation says about a fault, from worst to best.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Contact {
    Missed,
    PassedAfterwards,
    /// It ran at the right time and place, but did not reach the fault.
    NotMet,
    OutOfReach,
    /// It has shown that members work which the fault leaves alone.
    Bystander,
    /// It ran at the right time and place, and its packets were not counted.
    Assumed,
    Met,
}

impl Contact {
    pub fn is_evidence(self) -> bool {
        self >= Self::Bystander
    }

    /// Stops at the first contact that nothing can surpass.
    pub fn best(contacts: impl IntoIterator<Item = Self>) -> Self {
        let mut best = Self::Missed;
        for contact in contacts {
            best = best.max(contact);
            if best == Self::Met {
                break;
            }
        }
        best
    }
}

/// The contact while the fault was in force.
pub(super) fn contact_during<'a>(
    plan: &Outline,
    measurements: &Measurements<'a>,
    observation: &'a Observation,
    span: &'a FaultSpan,
) -> Contact {
    match direct_contact(measurements, observation, span) {
        Contact::NotMet | Contact::OutOfReach
            if tests_bystander(plan, measurements, observation, span) =>
        {
            Contact::Bystander
        }
        contact => contact,
    }
}

fn direct_contact<'a>(
    measurements: &Measurements<'a>,
    observation: &'a Observation,
    span: &'a FaultSpan,
) -> Contact {
    let began = observation.began;
    let ended = observation.ended;
    let properties = &span.properties;
    let passed_afterwards = observation.failure.is_none() && span.had_ended(ended);
    let overlaps = match &observation.timing {
        Timing::Continuous(met) => met.contains(&properties.index),
        Timing::LastProbe if passed_afterwards => return Contact::PassedAfterwards,
        // A command that was already running, such as a load generator, saw all of the fault.
        Timing::Once if passed_afterwards && began >= span.from => {
            return Contact::PassedAfterwards;
        }
        Timing::Once | Timing::LastProbe | Timing::Recovery => span.overlaps(began, ended),
    };
    // A workload that writes before a reboot and reads after it needs no operation in between.
    let tests_durability = properties.is_momentary
        && observation.properties.has_history
        && began <= span.from
        && span.had_ended(ended);
    if tests_durability {
        match find_contact(
            measurements,
            observation,
            span,
            Period::new(span.from, ended),
            None,
        ) {
            Finding::Met => return Contact::Met,
            Finding::NotMeasured => return Contact::Assumed,
            Finding::NotMet => {}
        }
    }
    if !overlaps {
        return Contact::Missed;
    }
    if measurements.has_result_changed(observation, span) {
        return Contact::Met;
    }
    let needs_message = properties.freezes && observation.failure.is_none();
    if needs_message && observation.viewpoint.only_connects {
        return Contact::NotMet;
    }
    match find_contact(
        measurements,
        observation,
        span,
        span.period(),
        Some(properties),
    ) {
        Finding::Met => Contact::Met,
        _ if !can_affect(span, &observation.viewpoint) => Contact::OutOfReach,
        Finding::NotMet if !properties.is_unconfined => Contact::NotMet,
        Finding::NotMet | Finding::NotMeasured => Contact::Assumed,
    }
}

/// A crash leaves traces, so a later check that reaches the member tests its recovery. A network
/// fault leaves none.
pub(super) fn contact_after<'a>(
    plan: &Outline,
    measurements: &Measurements<'a>,
    observation: &'a Observation,
    span: &'a FaultSpan,
) -> Contact {
    let end = span
        .undo_began
        .or(span.until)
        .filter(|end| *end <= observation.ended);
    let is_recovery = observation.timing == Timing::Recovery;
    let Some(end) = end.filter(|_| span.class == FaultClass::Machine) else {
        return Contact::Missed;
    };
    let Viewpoint {
        observer, target, ..
    } = &observation.viewpoint;
    // A reboot ends with its step, so it can only be meant as a test of the recovery.
    if plan.step_has(&span.step, Trait::MomentaryFault)
        || span.groups.iter().all(Vec::is_empty)
        || [observer, target]
            .into_iter()
            .flatten()
            .any(|it| span.concerns(it))
    {
        return Contact::Met;
    }
    if is_recovery {
        return Contact::Missed;
    }
    match find_contact(
        measurements,
        observation,
        span,
        Period::new(end, u64::MAX),
        None,
    ) {
        Finding::Met => Contact::Met,
        Finding::NotMeasured if target.is_none() => Contact::Assumed,
        Finding::NotMeasured | Finding::NotMet => Contact::Missed,
    }
}

/// A fault between two other members counts, because the target may need one of them to answer.
fn can_affect(span: &FaultSpan, viewpoint: &Viewpoint) -> bool {
    if span.class == FaultClass::Machine {
        return true;
    }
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
    let asks_itself_under_own_fault = observer == target && span.groups == [[observer.clone()]];
    span.lies_between(observer, target) || !(viewpoint.only_connects || asks_itself_under_own_fault)
}
