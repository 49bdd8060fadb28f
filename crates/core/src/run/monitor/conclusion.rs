//! The last readings of a run, and the totals that end its timeline.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use banquet_sdk::monitor::Ending;
use tokio::time::Instant;

use super::readiness::probe_at_end;
use super::state::{Depth, READ_LIMIT};
use crate::outcome::Failure;
use crate::plan::and_more;
use crate::run::engine::job::Job;
use crate::run::engine::scope::Scope;
use crate::timeline::Observed;
use crate::timeline::members::Change;
use crate::verdict::rules::faults::review_faults;
use crate::verdict::rules::members::{list_breakdowns, list_incidents};
use crate::verdict::rules::traffic::count_fault_packets;
use crate::verdict::text::count_of;

/// At the end, a closed port gets this long to open again.
const PORT_LIMIT: Duration = Duration::from_secs(3);
const PORT_PAUSE: Duration = Duration::from_millis(250);

/// After all steps have passed: compares the members with the plan, and completes the timeline.
pub(crate) async fn after_last_step(job: &Job<'_>) -> Result<(), Failure> {
    if let Some(cluster) = job
        .task
        .cluster
        .as_ref()
        .filter(|_| job.monitor.is_active())
    {
        job.monitor.read(Depth::AllDrivers, READ_LIMIT).await;
        job.monitor.tracks().step.clear();
        let started = Instant::now();
        probe_at_end(job).await;
        // The last reading begins after the limit, even if the probes or a stall have used up the time.
        let mut is_last = false;
        while !is_last {
            is_last = started.elapsed() >= PORT_LIMIT;
            let lacks_port = job.recorder.read(|evidence, timeline| {
                let mut breakdowns = list_breakdowns(cluster, evidence, timeline).into_iter();
                breakdowns.any(|it| {
                    it.end.is_none() && matches!(it.state.change, Change::PortClosed { .. })
                })
            });
            if !lacks_port || job.run.stop.soon.is_cancelled() {
                break;
            }
            tokio::time::sleep(PORT_PAUSE).await;
            job.monitor.read(Depth::Monitors, READ_LIMIT).await;
        }
        if job.run.stop.soon.is_cancelled() {
            return Err(Failure::interrupted());
        }
    }
    record_totals(job);
    for note in list_notes(job) {
        job.note(&Scope::new(&job.run.stop.now), note).await;
    }
    Ok(())
}

pub(super) fn record_totals(job: &Job<'_>) {
    let mut tracks = job.monitor.tracks();
    if std::mem::replace(&mut tracks.has_totals, true) {
        return;
    }
    for flow in tracks.traffic.list_flows() {
        job.record(&[], Observed::Flow(flow));
    }
    if !tracks.faults.is_empty() {
        let faults = tracks.faults.clone();
        for (step, total) in job
            .recorder
            .read(|evidence, timeline| count_fault_packets(faults, evidence, timeline))
        {
            job.record(&step, Observed::Fault(total));
        }
    }
}

/// The exits and closed ports that the file allows, and the faults whose evidence is not measured.
fn list_notes(job: &Job<'_>) -> Vec<String> {
    let Some(cluster) = job
        .task
        .cluster
        .as_ref()
        .filter(|_| !job.task.is_single_step)
    else {
        return Vec::new();
    };
    job.recorder.read(|evidence, timeline| {
        let mut exits: BTreeMap<&str, (usize, String)> = BTreeMap::new();
        for incident in list_incidents(timeline)
            .iter()
            .filter(|it| it.state.may_exit && !it.state.is_planned)
        {
            let change = incident.state.change;
            if matches!(change, Change::Ended(_) | Change::Restarted(_))
                && change != Change::Ended(Some(Ending::Exit(0)))
            {
                exits
                    .entry(&incident.state.member)
                    .or_insert_with(|| (0, incident.describe(cluster)))
                    .0 += 1;
            }
        }
        let mut notes = Vec::from_iter(exits.into_values().map(|(count, first)| {
            format!(
                "{first}, which its settings allow ({} seen)",
                count_of(count, "exit")
            )
        }));
        let mut named = BTreeSet::new();
        // A crash during an `exec` looks like its purpose, so the user must judge.
        for incident in list_incidents(timeline) {
            let is_lost = matches!(
                incident.state.change,
                Change::PortClosed {
                    is_service: true,
                    ..
                } | Change::NotReady { .. }
            ) && incident.end.is_none();
            let has_fault = evidence
                .faults
                .iter()
                .any(|it| it.concerns(&incident.state.member));
            if is_lost
                && incident.state.is_planned
                && !has_fault
                && named.insert(&incident.state.member)
            {
                notes.push(format!(
                    "{}, which a step can have caused; taken as intended",
                    incident.describe(cluster)
                ));
            }
        }
        let assumed = review_faults(cluster, evidence, timeline).assumed;
        if let Some(first) = assumed.first() {
            let others = and_more(assumed.len() - 1);
            notes.push(format!(
                "not measured: whether a check met `{first}`{others}; judged by the plan"
            ));
        }
        notes
    })
}
