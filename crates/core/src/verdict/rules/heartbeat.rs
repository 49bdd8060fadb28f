//! What a heartbeat demands of the answers.

use std::time::Duration;

use banquet_sdk::wording;

use super::statistics::{Begun, Statistics};
use crate::event::{Cause, Failure};
use crate::matrix::Heartbeat;

/// How long a heartbeat without `max_outage` keeps asking after its last request was lost.
const RECOVERY_LIMIT: Duration = Duration::from_secs(10);

/// If only the length of outages is limited, any number of requests may be lost.
fn allowed_losses(beat: &Heartbeat) -> u64 {
    beat.allow_failures.unwrap_or(if beat.max_outage.is_some() {
        u64::MAX
    } else {
        0
    })
}

/// Whether the heartbeat could still pass if the service answered now.
pub fn can_still_pass(beat: &Heartbeat, statistics: &Statistics) -> bool {
    statistics.lost() <= allowed_losses(beat)
        && statistics.silence() <= beat.max_outage.unwrap_or(RECOVERY_LIMIT)
}

fn failure(message: String, verdict: bool) -> Failure {
    Failure {
        cause: Cause::Verify,
        message,
        hints: Vec::new(),
        verdict,
    }
}

/// Whether the answers were what the heartbeat demands. `is_back` says that the service answered
/// after the last outage.
pub fn demands(
    beat: &Heartbeat,
    statistics: &Statistics,
    faults: &[Begun],
    is_back: bool,
) -> Result<(), Failure> {
    let summary = statistics.summary(faults);
    let longest = statistics.longest(faults);
    let outage = longest.as_ref().map(|outage| {
        let lasted = wording::time(Duration::from_micros(outage.lasted));
        let cause = outage.cause();
        format!("longest outage {lasted}{cause}: {}", outage.error)
    });
    if summary.sent == 0 {
        return Err(failure(
            "the steps ended before anything was asked".into(),
            false,
        ));
    }
    let failure = |message: String| {
        let outage = outage
            .as_ref()
            .map(|it| format!("; {it}"))
            .unwrap_or_default();
        Err(failure(format!("{message}{outage}"), true))
    };
    let allowed = allowed_losses(beat);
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
    if !is_back {
        let silence = wording::time(statistics.silence());
        return failure(format!("the service did not come back within {silence}"));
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
