//! The last readings of a run, and the totals that end its timeline.

use std::time::Duration;

use banquet_sdk::wording;

use super::readiness::probe_at_end;
use super::state::{Depth, READ_LIMIT};
use super::units::read_units;
use crate::event::Failure;
use crate::run::engine::job::Job;
use crate::run::engine::scope::Scope;
use crate::run::observers::clock::micros;
use crate::timeline::Observed;
use crate::verdict::rules::members::awaited_recoveries;
use crate::verdict::rules::traffic::count_fault_packets;

const PAUSE: Duration = Duration::from_millis(250);
/// A longer wait is announced.
const SILENT_WAIT: Duration = Duration::from_secs(3);

/// After all steps have passed: reads the members for the last time, and completes the timeline.
pub(crate) async fn after_last_step(job: &Job<'_>) -> Result<(), Failure> {
    if job.monitor.is_active() {
        job.monitor.read(Depth::AllDrivers, READ_LIMIT).await;
        job.monitor.tracks().step.clear();
        let steps_ended = job.clock.now();
        read_units(job, job.members.iter().collect()).await;
        probe_at_end(job).await;
        await_recoveries(job, steps_ended).await;
        if job.run.stop.soon.is_cancelled() {
            return Err(Failure::interrupted());
        }
    }
    record_totals(job);
    Ok(())
}

/// The last reading begins after the deadline, even if the probes or a stall have used up the time.
async fn await_recoveries(job: &Job<'_>, steps_ended: u64) {
    let mut read_at = steps_ended;
    let mut is_announced = false;
    while !job.run.stop.soon.is_cancelled() {
        let mut with_units = Vec::new();
        let mut longest = None;
        job.recorder.read(|evidence| {
            for (finding, deadline) in awaited_recoveries(evidence, steps_ended) {
                with_units.extend(finding.unit.and(job.members.named(finding.member)));
                longest = longest.take().max(Some((deadline, finding.text)));
            }
        });
        let Some((deadline, text)) = longest.filter(|(deadline, _)| read_at < *deadline) else {
            return;
        };
        let rest = Duration::from_micros(deadline.saturating_sub(job.clock.now()));
        if read_at - steps_ended >= micros(SILENT_WAIT)
            && !std::mem::replace(&mut is_announced, true)
        {
            let note = format!(
                "{text}, and is not back yet; waiting up to {}",
                wording::time(rest)
            );
            job.note(&Scope::new(&job.run.stop.soon), note).await;
        }
        tokio::time::sleep(PAUSE).await;
        read_at = job.clock.now();
        job.monitor.read(Depth::Monitors, READ_LIMIT).await;
        read_units(job, with_units).await;
    }
}

pub(super) fn record_totals(job: &Job<'_>) {
    let mut tracks = job.monitor.tracks();
    if std::mem::replace(&mut tracks.has_totals, true) {
        return;
    }
    for flow in tracks.traffic.list_flows() {
        job.record(&[], Observed::Flow(flow));
    }
    for (step, total) in job.recorder.read(count_fault_packets) {
        job.record(&step, Observed::Fault(total));
    }
}
