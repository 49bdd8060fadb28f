//! The runs of a project: its records, also those from the command line, and its queue.

use std::collections::HashMap;
use std::sync::{Arc, Mutex};

use banquet_core::record::{Entry, MaskedCopy, Provenance};
use banquet_core::verdict::{Ended, Verdict};
use banquet_sdk::names::RunId;
use clap::ValueEnum;
use jiff::Timestamp;

use super::Project;
use super::request::Request;
use crate::report::Replay;
use crate::report::formats::html::live::LiveRun;
use crate::serve::error::ApiError;
use crate::serve::model::{
    NewRun, PendingApproval, RunCommand, RunDetail, RunPage, RunSummary, Status, Strength,
};
use crate::serve::threads::locked;

/// The number of runs whose events are kept folded in memory.
const LIVE_RUNS: usize = 8;

/// A run from the command line has no request, so this file in its directory says who cancelled it.
pub const CANCELLED_BY: &str = "cancelled-by";

fn is_id(text: &str) -> bool {
    RunId::parse(text).is_ok()
}

impl Project {
    /// The record of the run `id`, if it has one.
    pub fn record(&self, id: &str) -> Option<Entry> {
        is_id(id).then(|| Entry::of(self.run_directory(id)))?
    }

    /// Like [`Project::record`], with the answer for a client that needs a readable one.
    pub fn readable_record(&self, id: &str) -> Result<Entry, ApiError> {
        let Some(entry) = self.record(id) else {
            let status = self.summary(id)?.status.word();
            return Err(ApiError::conflict(format!(
                "the run is {status}, and has no record"
            )));
        };
        entry.check_format().map_err(ApiError::conflict)?;
        Ok(entry)
    }

    /// The ids from `offset` on, the newest first, and the number of all runs.
    pub fn run_ids(&self, offset: usize, limit: usize) -> (Vec<String>, usize) {
        let mut starts = locked(&self.cache.starts);
        let mut present = HashMap::with_capacity(starts.len());
        for entry in std::fs::read_dir(self.records.directory())
            .into_iter()
            .flatten()
            .flatten()
        {
            let Ok(id) = entry.file_name().into_string() else {
                continue;
            };
            let start = starts
                .get(&id)
                .copied()
                .or_else(|| Some(self.record(&id)?.at));
            present.extend(start.map(|start| (id, start)));
        }
        *starts = present;
        locked(&self.cache.summaries).retain(|id, _| starts.contains_key(id));

        let queued = self.queue.times();
        let unrecorded = queued.iter().filter(|(id, _)| !starts.contains_key(*id));
        let mut all: Vec<_> = starts
            .iter()
            .chain(unrecorded)
            .map(|(id, at)| (at, id))
            .collect();
        all.sort_unstable_by(|a, b| b.cmp(a));
        let ids = all
            .iter()
            .skip(offset)
            .take(limit)
            .map(|(_, id)| (*id).clone());
        (ids.collect(), all.len())
    }

    pub fn run_page(&self, offset: usize, limit: usize) -> RunPage {
        let (ids, total) = self.run_ids(offset, limit);
        RunPage {
            runs: ids.iter().filter_map(|id| self.summary(id).ok()).collect(),
            total,
            next: Some(offset.saturating_add(limit)).filter(|it| *it < total),
        }
    }

    pub fn summary(&self, id: &str) -> Result<RunSummary, ApiError> {
        // In this order, a request that has ended always comes with its whole record.
        let request = self.queue.get(id);
        match (self.recorded_summary(id), request) {
            (recorded, Some(request)) => Ok(with_request(recorded, request)),
            (recorded, None) => recorded.ok_or_else(|| ApiError::not_found("there is no such run")),
        }
    }

    /// A request of `by` for the same work as the run `id`. A run from the command line is repeated
    /// with its command, its clusters and its gate.
    pub fn repetition(&self, id: &str, by: &str) -> Result<Request, ApiError> {
        if let Some(request) = self.queue.get(id) {
            return Ok(request.repetition(by));
        }
        let summary = self.summary(id)?;
        let command = RunCommand::from_str(&summary.command, false)
            .ok()
            .filter(|_| !summary.names.is_empty());
        let refusal =
            "the server cannot run the command of this record; repeat it on the command line";
        let run = NewRun {
            command: command.ok_or_else(|| ApiError::conflict(refusal))?,
            names: summary.names,
            destroy: None,
            gate: summary.strength.gate == Some(true),
        };
        let mut request = Request::new(run, by, None);
        request.repeats = Some(id.into());
        Ok(request)
    }

    /// The masked copy of a file or directory that the run `id` has collected.
    pub fn collected(&self, id: &str, name: &str) -> Result<MaskedCopy, ApiError> {
        let copy = MaskedCopy::read(&self.readable_record(id)?.dir, name.trim_end_matches('/'))?;
        copy.ok_or_else(|| {
            ApiError::not_found(format!(
                "the run has no masked copy of this file; if it has collected one, that is in .kitchen/runs/{id}/files"
            ))
        })
    }

    pub fn detail(&self, id: &str) -> Result<RunDetail, ApiError> {
        let summary = self.summary(id)?;
        let verdict = self.record(id).and_then(|entry| {
            let verdict = self.verdict(&entry, entry.is_open()).ok()?;
            serde_json::to_value(verdict).ok()
        });
        Ok(RunDetail { summary, verdict })
    }

    /// What the record alone says.
    pub fn recorded_summary(&self, id: &str) -> Option<RunSummary> {
        let cached = locked(&self.cache.summaries).get(id).cloned();
        if let Some(summary) = cached.filter(|_| self.run_directory(id).exists()) {
            return Some(summary);
        }
        let entry = self.record(id)?;
        let is_open = entry.is_open();
        let mut summary = empty_summary(id, Status::Unreadable);
        summary.started = Some(entry.at);
        summary.tested = Provenance::read(&entry.events());
        summary.cancelled_by = std::fs::read_to_string(entry.dir.join(CANCELLED_BY)).ok();
        match self.verdict(&entry, is_open) {
            Ok(verdict) => describe(&mut summary, &verdict, is_open),
            Err(error) => summary.error = Some(error.error),
        }
        // A record without events may be so new that its process has not locked it yet.
        if !is_open && !summary.names.is_empty() {
            locked(&self.cache.summaries).insert(id.into(), summary.clone());
        }
        Some(summary)
    }

    pub fn verdict(&self, entry: &Entry, is_open: bool) -> Result<Verdict, ApiError> {
        entry.check_format().map_err(ApiError::conflict)?;
        if is_open {
            return self.with_live(entry, |live| Ok(live.verdict().clone()));
        }
        let replayed = || Replay::read(&entry.events()).map(|it| it.verdict);
        entry
            .verdict()
            .map_or_else(replayed, Ok)
            .map_err(ApiError::conflict)
    }

    /// Calls `read` with all that the record has now.
    pub fn with_live<T>(
        &self,
        entry: &Entry,
        read: impl FnOnce(&mut LiveRun) -> Result<T, ApiError>,
    ) -> Result<T, ApiError> {
        let live = {
            let mut all = locked(&self.cache.live);
            let known = all.iter().position(|(id, _)| *id == entry.run);
            let live = match known.and_then(|index| all.remove(index)) {
                Some((_, live)) => live,
                None => Arc::new(Mutex::new(LiveRun::open(&entry.events())?)),
            };
            all.push_front((entry.run.clone(), live.clone()));
            all.truncate(LIVE_RUNS);
            live
        };
        let mut live = locked(&live);
        live.advance()?;
        read(&mut live)
    }
}

fn empty_summary(id: &str, status: Status) -> RunSummary {
    RunSummary {
        id: id.into(),
        status,
        ..RunSummary::default()
    }
}

fn describe(summary: &mut RunSummary, verdict: &Verdict, is_open: bool) {
    summary.status = match verdict.result {
        Ended::Unfinished if is_open => Status::Running,
        Ended::Unfinished => Status::Interrupted,
        Ended::Passed => Status::Passed,
        Ended::Stopped => Status::Cancelled,
        _ => Status::Failed,
    };
    let tested = summary.tested.as_ref();
    summary.strength = Strength {
        gate: tested.map(|it| it.gate),
        partial: tested.map(|it| it.partial.clone()).unwrap_or_default(),
        weak: summary.status == Status::Passed && verdict.warning_count() > 0,
        warnings: verdict.warning_count(),
        flaky: verdict.flaky(),
    };
    summary.command = verdict
        .subjects
        .first()
        .map(|it| it.command.clone())
        .unwrap_or_default();
    summary.names = crate::report::exploration::subject_names(verdict).collect();
    if summary.status == Status::Running {
        // The verdict counts a test without an end as failed, and ends with the last event.
        summary.seconds = verdict
            .started
            .map(|it| Timestamp::now().duration_since(it).as_secs_f64());
    } else {
        (summary.seconds, summary.tests) = (Some(verdict.seconds), Some(verdict.tests));
    }
    for subject in verdict
        .subjects
        .iter()
        .filter(|_| summary.status == Status::Running)
    {
        let pending = subject.approvals.iter().filter(|it| it.ended.is_none());
        summary
            .pending_approvals
            .extend(pending.map(|it| PendingApproval {
                number: it.number,
                cluster: subject.name.clone(),
                question: it.question.clone(),
                asked: it.asked,
            }));
    }
}

fn with_request(recorded: Option<RunSummary>, request: Request) -> RunSummary {
    let mut summary = recorded.unwrap_or_else(|| empty_summary(&request.id, request.status));
    // A client that has seen the last event must see the result, although the process still exits.
    let has_result = matches!(summary.status, Status::Passed | Status::Failed);
    if request.status.is_final() || !has_result {
        summary.status = request.status;
    }
    if summary.status != Status::Running {
        summary.pending_approvals.clear();
    }
    let next_attempt = request
        .retry()
        .map(|it| it.next)
        .filter(|_| request.status == Status::Queued);
    let (run, push) = (request.run, request.push);
    if summary.names.is_empty() {
        summary.names = run.names;
    }
    let mut strength = request.strength.unwrap_or(summary.strength);
    // An earlier release applied the gate only to `test`.
    let is_applied = run.command == RunCommand::Test
        || (run.command.has_checks()
            && summary.started.is_none()
            && summary.status != Status::Passed);
    strength.gate.get_or_insert(run.gate && is_applied);
    let ignored = [
        (run.gate && !run.command.has_checks()).then_some("gate"),
        (run.destroy.is_some() && run.command != RunCommand::Test).then_some("destroy"),
    ];
    let errors = [
        request.error.or(summary.error),
        push.as_ref().and_then(|it| it.report_error.clone()),
    ];
    RunSummary {
        strength,
        next_attempt,
        command: run.command.word().into(),
        ignored: ignored.into_iter().flatten().map(Into::into).collect(),
        by: Some(request.by),
        cancelled_by: request.cancelled_by,
        repeats: request.repeats,
        replaced_by: request.replaced_by,
        commit: push.map(|it| it.commit),
        queued: Some(request.queued),
        error: errors
            .into_iter()
            .flatten()
            .reduce(|first, second| format!("{first}\n{second}")),
        ..summary
    }
}
