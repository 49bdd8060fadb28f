//! The weak passes of heartbeats and workloads: unsteady answers, and too few requests for the claim.

use super::evidence::{Evidence, Observation};
use super::stalls::format_time;
use crate::matrix::{WarningCode, WeakPass};
use crate::timeline::checks::Timing;
use crate::timeline::traffic::FaultClass;
use crate::timeline::{Availability, Entry, Observed, Period, Unsteady};
use crate::verdict::text::count_of;

/// "No request is lost" needs this many requests, unless they are close together.
const ENOUGH_REQUESTS: u64 = 5;
/// The intervals, in microseconds, that are close enough for a converge and for a whole block.
const CLOSE_IN_CONVERGE: u64 = 250_000;
const CLOSE_IN_BLOCK: u64 = 500_000;

pub(super) fn doubtful_availability(evidence: &Evidence) -> Vec<WeakPass> {
    let judge = |entry: &Entry| {
        let Observed::Availability(measured) = &entry.observed else {
            return None;
        };
        // An attempt that was repeated has no observation any more.
        let mut observations = evidence.observations.iter();
        let observation =
            observations.rfind(|it| it.step == entry.step && it.began == measured.began)?;
        let (code, (message, help)) = match &measured.unsteady {
            Some(unsteady) => (
                WarningCode::UnsteadyService,
                describe_unsteady(unsteady, measured.max_outage),
            ),
            None => (
                WarningCode::TooFewSamples,
                find_blind_spot(measured, observation, evidence)?,
            ),
        };
        Some(WeakPass::new(code, &entry.step, message, help))
    };
    evidence.entries.iter().filter_map(judge).collect()
}

pub(super) fn describe_losses(unsteady: &Unsteady) -> String {
    let Unsteady { lost, requests, .. } = unsteady;
    let length = format_time(unsteady.period.length());
    match &unsteady.operation {
        Some(name) => format!("{lost} of {requests} `{name}` operations failed within {length}"),
        None => format!("{lost} of {requests} requests were lost within {length}"),
    }
}

fn describe_unsteady(unsteady: &Unsteady, max_outage: Option<u64>) -> (String, &'static str) {
    let losses = describe_losses(unsteady);
    match max_outage
        .filter(|it| unsteady.period.length() > *it)
        .map(format_time)
    {
        Some(limit) => (
            format!("{losses}, so the answers were not steady again after {limit} (`max_outage`)"),
            "Look for a dead server that still gets requests. If such losses are acceptable, limit them with `allow_failures` instead.",
        ),
        None => (
            format!("{losses}, and the service had not recovered at the end"),
            "If it needs more time, give the workload a `max_outage`, or end the steps with a `wait` for the recovery.",
        ),
    }
}

fn find_blind_spot(
    measured: &Availability,
    observation: &Observation,
    evidence: &Evidence,
) -> Option<(String, &'static str)> {
    if measured.unobserved > 0 {
        let length = format_time(measured.unobserved);
        let message = format!("an outage could hide in {length} in which the kitchen stood still");
        return Some((message, "Run the test again."));
    }
    let limit = measured.max_outage.filter(|_| measured.has_changes)?;
    let interval = format_time(measured.interval);
    let message = if limit == 0 {
        let count = describe_shortage(measured, observation, evidence)?;
        format!("only {count}, so an outage of up to {interval} could go unnoticed")
    } else if measured.interval > limit {
        let limit = format_time(limit);
        format!(
            "requests were {interval} apart, so an outage of more than {limit} (`max_outage`) could go unnoticed"
        )
    } else {
        return None;
    };
    Some((
        message,
        "Ask more often, such as with `every: 50ms`, or allow such an outage with `max_outage`.",
    ))
}

/// The requests that are too few for the claim that none is lost.
fn describe_shortage(
    measured: &Availability,
    observation: &Observation,
    evidence: &Evidence,
) -> Option<String> {
    let Timing::Continuous(met) = &observation.timing else {
        return None;
    };
    let mut shortage = (measured.requests < ENOUGH_REQUESTS && measured.interval > CLOSE_IN_BLOCK)
        .then(|| format!("{} ran", count_of(measured.requests as usize, "request")));
    let spans = evidence.faults.iter().enumerate();
    for (index, span) in
        spans.filter(|(_, it)| it.overlaps(observation.began + 1, observation.ended))
    {
        let length = Period::new(span.from, span.until.unwrap_or(observation.ended)).length();
        let is_converge = span.class == FaultClass::Converge;
        if is_converge && length < CLOSE_IN_CONVERGE {
            continue;
        }
        // No request at all has a warning of its own, which the file may already accept.
        if !met.contains(&index) {
            return None;
        }
        let count = length.div_ceil(measured.interval.max(1));
        if is_converge && count < ENOUGH_REQUESTS && measured.interval > CLOSE_IN_CONVERGE {
            let count = count_of(count as usize, "request");
            shortage = Some(format!("about {count} ran during `{}`", span.text));
        }
    }
    shortage
}
