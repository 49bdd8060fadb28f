//! The lines for the result of a test case, a heartbeat or a workload.

use std::time::Duration;

use banquet_core::run::{HeartbeatSummary, Place};
use banquet_sdk::{CaseStatus, TestCase, wording};

use super::line::{Kind, Level, Line, info, word};
use super::text::{AS_EXPECTED, minutes};

/// So many outages of a heartbeat are shown, the longest first.
const OUTAGES: usize = 5;

pub(super) fn heartbeat(place: &Place, summary: &HeartbeatSummary) -> Vec<Line> {
    let time = |micros: u64| wording::time(Duration::from_micros(micros));
    let latency = match summary.answered {
        0 => "nothing answered".into(),
        _ => format!(
            "latency median {}, p90 {}, p99 {}, max {}",
            time(summary.p50),
            time(summary.p90),
            time(summary.p99),
            time(summary.max),
        ),
    };
    let HeartbeatSummary {
        sent,
        answered,
        lost,
        ..
    } = summary;
    let counts = if summary.workload {
        format!("Workload: {sent} operations, {lost} failed or unknown; {latency}.")
    } else {
        format!(
            "Heartbeat: {sent} sent, {answered} answered, {lost} lost; {latency}; asked {} late (p99).",
            time(summary.late_p99)
        )
    };
    let mut lines = vec![info(place, counts)];
    let more = summary.outages.len().saturating_sub(OUTAGES);
    let mut outages: Vec<_> = summary.outages.iter().collect();
    outages.sort_by_key(|outage| std::cmp::Reverse(outage.lasted));
    lines.extend(outages.into_iter().take(OUTAGES).map(|outage| {
        let text = format!(
            "Outage of {}: {} lost{}: {}",
            time(outage.lasted),
            outage.lost,
            outage.cause(),
            outage.error
        );
        word(Level::Warn, place, text)
    }));
    if more > 0 {
        lines.push(word(
            Level::Warn,
            place,
            format!("and {more} shorter outages"),
        ));
    }
    lines
}

pub(super) fn test(place: &Place, case: &TestCase, is_failure_expected: bool) -> Vec<Line> {
    let (mark, level) = match case.status {
        CaseStatus::Passed => ("ok", Level::Info),
        CaseStatus::Failed if is_failure_expected => (AS_EXPECTED, Level::Info),
        CaseStatus::Failed => ("FAILED", Level::Error),
        CaseStatus::Skipped => ("skipped", Level::Info),
    };
    let took = case
        .duration
        .map(|duration| format!(" ({})", minutes(duration)))
        .unwrap_or_default();
    let mut lines = vec![Line {
        kind: Kind::Output,
        ..word(level, place, format!("{mark}: {}{took}", case.name))
    }];
    if let (CaseStatus::Failed, Some(message)) = (case.status, &case.message) {
        lines.extend(
            message
                .lines()
                .map(|text| word(level, place, format!("  {text}"))),
        );
    }
    lines
}
