//! Reads the logs of a job's machines around faults and after a failure, and sends them to the record.

use std::collections::HashMap;
use std::time::Duration;

use banquet_sdk::{Shell, Stream};
use futures::FutureExt;
use tokio::time::{Instant, timeout};

use super::machine::{LOG_LIMIT, Log, list_log_files, read_files, read_journal, read_output};
use crate::event::{EventKind, LOG_NOTE};
use crate::run::engine::context::quiet_context;
use crate::run::engine::job::Job;
use crate::run::engine::scope::Scope;
use crate::run::members::connect::connect_member;
use crate::run::members::member::Member;
use crate::run::monitor::units::{can_run_commands, is_reachable_machine, may_have_units};
use crate::run::mutex::locked;
use crate::run::observers::log_marking::awaited_logs;
use crate::run::services::health::is_service;

/// The time limit for the logs of all machines.
const TOTAL_LIMIT: Duration = Duration::from_secs(30);

/// A member that was seen in trouble, by the name of its instance.
#[derive(Clone)]
pub(crate) struct Suspect {
    pub instance: String,
    pub unit: Option<String>,
}

/// Files do not say when a line was written, and a kill can remove the journal. So the logs are read before
/// the first fault, and whenever faults have ended. An exploration also compares them with those of other runs.
pub(crate) async fn read_before_step(job: &Job<'_>, number: usize) {
    let faults = job.recorder.read(|evidence| evidence.faults.len());
    let steps = job.task.cluster.as_ref().map(|cluster| &cluster.steps);
    let node = steps.and_then(|steps| steps.get(number.checked_sub(1)?));
    let is_exploration = job.run.control.is_exploration();
    let known_faults = *locked(&job.logs.known_faults);
    let is_due = match known_faults {
        None => {
            is_exploration || node.is_some_and(|node| node.has(&|step| step.form().sets_faults))
        }
        Some(known) => faults > known,
    };
    if !is_due || job.task.is_single_step || !job.ledger.broken().is_empty() {
        return;
    }
    *locked(&job.logs.known_faults) = Some(faults);
    read_machines(job, job.members.living().collect(), &[]).await;
    if is_exploration {
        send_to_record(job).await;
    }
}

/// The first failure reads all machines. Many members can fail at once, so a later one reads only its
/// own `member` and the `suspects`.
pub(crate) async fn read_after_failure(
    job: &Job<'_>,
    member: Option<&Member>,
    suspects: &[Suspect],
) {
    let asked_at = Instant::now();
    let mut examined_at = job.logs.examined_at.lock().await;
    match *examined_at {
        None => {
            read_machines(job, job.members.living().collect(), suspects).await;
            *examined_at = Some(Instant::now());
        }
        Some(moment) if moment < asked_at => {
            drop(examined_at);
            let named = suspects
                .iter()
                .filter_map(|suspect| job.members.named(&suspect.instance));
            let mut members: Vec<&Member> = named.chain(member).collect();
            members.sort_by_key(|member| &member.instance.name);
            members.dedup_by_key(|member| &member.instance.name);
            read_machines(job, members, suspects).await;
        }
        Some(_) => {}
    }
}

/// For the end of a job that has failed: its machines may be gone before anybody looks at them.
pub(crate) async fn keep_evidence(job: &Job<'_>, may_read: bool) {
    if may_read && job.logs.examined_at.lock().await.is_none() {
        read_after_failure(job, None, &[]).await;
    }
    send_to_record(job).await;
}

pub(crate) async fn read_machines(job: &Job<'_>, mut members: Vec<&Member>, suspects: &[Suspect]) {
    let mut by_instance: HashMap<&str, Vec<String>> = HashMap::new();
    for Suspect { instance, unit } in suspects {
        let units = by_instance.entry(instance).or_default();
        units.extend(unit.clone());
    }
    let units_of = |member: &Member| by_instance.get(member.instance.name.as_str());
    members.sort_by_cached_key(|member| units_of(member).is_none());
    let reading = job.for_each(members, |member| {
        read_machine(job, member, units_of(member)).map(Ok)
    });
    tokio::select! {
        _ = timeout(TOTAL_LIMIT, reading.boxed()) => {}
        () = job.run.stop.soon.cancelled() => {}
    }
}

/// `failed_units` is set for a suspect.
async fn read_machine(job: &Job<'_>, member: &Member, failed_units: Option<&Vec<String>>) {
    let (instance, secrets) = (&member.instance, &job.run.sink.secrets);
    let read_at = job.clock.now();
    let add = |log: Log, at| job.logs.add_reading(&instance.suite, log, at);
    let is_service = is_service(job, member);
    let mut files = awaited_logs(job, member);
    files.extend(list_log_files(instance));
    let files: Vec<String> = files.into_iter().collect();
    let is_machine = !is_service && is_reachable_machine(job, member);
    let mut has_journal = false;
    let scope = Scope::new(&job.run.stop.soon);
    if (is_machine || !files.is_empty())
        && instance.shell() == Shell::Posix
        && can_run_commands(job, member)
        && let Ok(Ok(connection)) = timeout(LOG_LIMIT, connect_member(job, member, &scope)).await
    {
        let units = failed_units.cloned().unwrap_or_default();
        if is_machine
            && may_have_units(job, member)
            && let Some(journal) = read_journal(&*connection, instance, units, secrets).await
        {
            has_journal = true;
            add(journal, job.clock.now());
        }
        for log in read_files(&*connection, &files, is_machine, secrets).await {
            add(log, read_at);
        }
    }
    // The record has the output of services and all consoles. A console says little about a healthy machine.
    if let Some(driver) = job.builtin_driver(instance)
        && !is_service
        && !has_journal
        && (driver.hypervisor().is_none() || failed_units.is_some())
        && let Some(output) = read_output(
            &**driver,
            &quiet_context(job, member),
            &member.state(),
            secrets,
        )
        .await
    {
        add(output, read_at);
    }
}

/// Sends the lines of all machines in order of time. No action may run meanwhile, or they would count as its output.
async fn send_to_record(job: &Job<'_>) {
    let mut lines = Vec::new();
    for member in job.members.iter() {
        let unsent = job.logs.take_unsent(&member.instance.suite);
        lines.extend(unsent.into_iter().map(|line| (member, line)));
    }
    lines.sort_by_key(|(_, line)| line.at);
    let scope = Scope::new(&job.run.stop.soon);
    let mut titles: HashMap<&str, String> = HashMap::new();
    for (member, line) in lines {
        let print = |stream, text| {
            job.send(EventKind::Printed {
                place: job.place(&member.instance, &scope),
                stream,
                text,
            })
        };
        let name = member.instance.name.as_str();
        if titles.get(name) != Some(&line.title) {
            print(Stream::Note, format!("{LOG_NOTE}{}:", line.title)).await;
            titles.insert(name, line.title);
        }
        print(Stream::Out, line.text).await;
    }
}
