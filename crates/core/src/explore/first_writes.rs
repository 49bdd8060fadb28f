//! The writes of the baseline. They measure the cluster, and may already show damage that needs no fault.

use std::time::Duration;

use super::first_failure::require_pass;
use super::lab::copy::Lab;
use super::lab::journal::Journal;
use super::outside::Guard;
use super::rules::ONCE;
use super::scripts::writer::Writer;
use crate::event::Failure;
use crate::explore::model::{Observation, Phase, Trace};

/// With so few writes, a quick worker that seldom looks for jobs seems slow. So more follow if the budget allows it.
const TIMED_WRITES: u32 = 12;
const MAX_TIMED_WRITES: u32 = 80;
const TIMING_BUDGET: Duration = Duration::from_secs(6);

/// Adds its runs to `runs`. If they damage the cluster, it gets new machines, and the experiments without a fault
/// follow that up. Returns the failure of damaged work, for the case that they do not show it again.
pub(super) async fn try_writes(
    journal: &Journal<'_>,
    lab: &Lab<'_>,
    writer: &mut Writer<'_>,
    guard: &mut Guard,
    runs: &mut Vec<Observation>,
) -> Result<Option<Failure>, Failure> {
    let mut seen = time_writes(lab, writer, TIMED_WRITES).await?;
    writer.write_messages = count_write_messages(lab, writer, &seen.trace).await;
    if seen.trace.failure().is_none() {
        runs.push(seen);
        guard.examine(lab, writer, runs).await?;
        let count = TIMING_BUDGET.div_duration_f64(writer.piece_time) as u32;
        if count < 2 * TIMED_WRITES || writer.stack.is_upgrade() {
            return Ok(None);
        }
        seen = time_writes(lab, writer, count.min(MAX_TIMED_WRITES)).await?;
    }
    let is_check = seen.trace.failed_phase() == Some(Phase::Health);
    let is_damage = is_check || shows_damage(lab, writer, &seen.trace).await?;
    let failure = match require_pass(seen, writer, &[]) {
        Ok(seen) => {
            runs.push(seen);
            return Ok(None);
        }
        Err(failure) if is_damage => failure,
        Err(failure) => return Err(failure),
    };
    journal.note(
        "These writes have damaged the cluster without any fault. New machines will show why.",
    );
    writer.piece_time = writer.piece_time.min(TIMING_BUDGET / TIMED_WRITES);
    lab.renew(writer.stack, &writer.setup()).await?;
    Ok(Some(failure).filter(|_| !is_check))
}

/// Whether the cluster is to blame for the failure of the writes, and not the commands.
async fn shows_damage(lab: &Lab<'_>, writer: &Writer<'_>, trace: &Trace) -> Result<bool, Failure> {
    let Some(problem) = trace.work_problem().filter(|_| !writer.stack.is_upgrade()) else {
        return Ok(false);
    };
    if problem.kind.rule().is_some() || problem.pieces.is_empty() {
        return Ok(problem.kind.rule().is_some() && trace.find_stalled_read().is_none());
    }
    // The very first id is doubled. A `write` with several requests may race with itself.
    let mut line = writer.work_control(1);
    line.step["workload"][ONCE.key] = false.into();
    let seen = lab.continue_with("one write", writer, &[line]).await?;
    Ok(count_write_messages(lab, writer, &seen.trace).await > 1)
}

/// The messages of one `write`. The `workload` has also run `read`, which is therefore measured by itself.
async fn count_write_messages(lab: &Lab<'_>, writer: &Writer<'_>, workload: &Trace) -> u64 {
    let reads = lab
        .continue_with("reads", writer, &[writer.read_once()])
        .await;
    let read_messages = reads.map_or(0, |seen| seen.trace.count_requests(Phase::Control));
    let all = workload.count_requests(Phase::Control);
    workload.work_reports().next().map_or(0, |(_, report)| {
        let own = all.saturating_sub(read_messages * report.reads as u64);
        own.div_ceil(report.written.max(1) as u64)
    })
}

/// Measures the `piece_time` of `writer`, which decides the size of a burst. The check must still pass afterwards.
async fn time_writes(
    lab: &Lab<'_>,
    writer: &mut Writer<'_>,
    count: u32,
) -> Result<Observation, Failure> {
    let lines = [
        writer.work_control(count as usize),
        writer.check_after_work(),
    ];
    let seen = lab.continue_with("writes", writer, &lines).await?;
    writer.piece_time = seen.trace.time_of(Phase::Control) / count;
    Ok(seen)
}
