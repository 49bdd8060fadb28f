//! What a heartbeat demands of the answers.

use std::time::Duration;

use banquet_sdk::wording;

use super::statistics::Statistics;
use crate::event::{Cause, Failure};
use crate::matrix::Heartbeat;
use crate::run::ledger::Begun;

/// Whether the answers were what the heartbeat demands.
pub(super) fn demands(
    beat: &Heartbeat,
    statistics: &Statistics,
    faults: &[Begun],
) -> Result<(), Failure> {
    let summary = statistics.summary(faults);
    let longest = statistics.longest(faults);
    let outage = longest.as_ref().map(|outage| {
        let lasted = wording::time(Duration::from_micros(outage.lasted));
        let cause = outage.cause();
        format!("longest outage {lasted}{cause}: {}", outage.error)
    });
    let failure = |message: String| {
        let outage = outage.as_ref().map(|it| format!("; {it}"));
        let outage = outage.unwrap_or_default();
        Err(Failure::verdict(
            Cause::Verify,
            format!("{message}{outage}"),
        ))
    };
    if summary.sent == 0 {
        let message = "the steps ended before anything was asked";
        return Err(Failure::new(Cause::Verify, message));
    }
    // Where only the length of outages is limited, losses are as many as they are.
    let allowed = match (beat.allow_failures, beat.max_outage) {
        (Some(allowed), _) => allowed,
        (None, Some(_)) => u64::MAX,
        (None, None) => 0,
    };
    if summary.lost > allowed {
        let (lost, sent) = (summary.lost, summary.sent);
        return failure(format!("{lost} of {sent} were lost, {allowed} may be"));
    }
    if summary.answered == 0 {
        return failure(format!("none of {} was answered", summary.sent));
    }
    if let (Some(most), Some(longest)) = (beat.max_outage, &longest)
        && Duration::from_micros(longest.lasted) > most
    {
        return failure(if most.is_zero() {
            "there may be no outage".into()
        } else {
            format!("an outage may last {}", wording::time(most))
        });
    }
    let p99 = Duration::from_micros(summary.p99);
    match beat.max_latency {
        Some(most) if p99 > most => failure(format!(
            "1 of 100 answers took longer than {}, {} may be",
            wording::time(p99),
            wording::time(most)
        )),
        _ => Ok(()),
    }
}
