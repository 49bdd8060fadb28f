//! Joins the records of several shards into one record, from which the usual reports are made.

mod choice;
mod repetition;
mod search;

use std::collections::{BTreeMap, HashSet};
use std::io::{self, BufWriter, Write};
use std::path::{Path, PathBuf};
use std::time::Duration;

use banquet_core::event::{Cause, Event, EventKind, Failure, Outcome, RunVerdict, Shard};
use banquet_core::explore::Exploration;
use banquet_core::record::{self, EVENTS, Provenance};
use banquet_core::timeline;
use banquet_core::verdict::{Ended, Verdict, duration};
use banquet_sdk::names::RunId;
use jiff::Timestamp;

use super::replay::Replay;
use crate::report::terminal::ending::MERGED;
use choice::Choice;
use search::{Candidate, TESTS, find_candidates};
pub use search::{is_other_file, store_attempt};

/// The record of one shard.
struct Input {
    path: PathBuf,
    shard: Option<Shard>,
    tested: Option<Provenance>,
    verdict: Verdict,
    /// The clusters of which only some steps were asked for.
    partial: Vec<String>,
}

/// The shards of one test.
pub struct Merge {
    inputs: Vec<Input>,
    /// The clusters, instances or shards without a result, each with the reason.
    pub missing: Vec<(String, String)>,
    /// Messages for the reader of the report.
    pub warnings: Vec<String>,
}

impl Merge {
    /// Reads the records at `paths`. Fails if they do not belong together, or to the `current` build.
    pub fn read(
        paths: &[PathBuf],
        current: &Provenance,
        compares_files: bool,
    ) -> Result<Self, String> {
        let unreadable = |path: &Path, error: io::Error| {
            let name = path.display().to_string();
            let reason = format!("no record can be read at {name}: {error}");
            (name, reason)
        };
        let (mut found, mut inputs, mut missing) = (Vec::new(), Vec::new(), Vec::new());
        for (index, path) in paths.iter().enumerate() {
            if paths[..index].contains(path) {
                return Err(format!("{} is named twice", path.display()));
            }
            match find_candidates(path) {
                Ok(candidates) => found.push(candidates),
                Err(error) => missing.push(unreadable(path, error)),
            }
        }
        if !compares_files {
            for tested in found
                .iter_mut()
                .flatten()
                .filter_map(|record| record.tested.as_mut())
            {
                tested.digest = None;
                tested.shared_digest = None;
            }
        }
        let Choice {
            records,
            mut warnings,
        } = Choice::make(&found, current)?;
        if !compares_files {
            warnings.insert("The kitchen files of the shards were not compared.".into());
        }
        for record in records {
            match read_input(record) {
                Ok(input) => inputs.push(input),
                Err(error) => missing.push(unreadable(&record.path, error)),
            }
        }
        let mut merge = Self {
            inputs,
            missing,
            warnings: Vec::from_iter(warnings),
        };
        merge.check_overlap()?;
        merge.check_strictness()?;
        merge.find_unfinished();
        match found.iter().find_map(|it| it[0].shard.as_ref()) {
            Some(shard) => merge.find_missing_shards(shard),
            None if found.is_empty() => {}
            None => merge.warnings.push(
                "No record is from `--partition`, so a missing shard would not be noticed.".into(),
            ),
        }
        Ok(merge)
    }

    /// Reads the joined record at `path`. Its collected files are those beside the records of the shards.
    pub fn replay(&self, path: &Path) -> io::Result<Replay> {
        let mut replay = Replay::read(path)?;
        replay.tested = self.provenance();
        for input in &self.inputs {
            replay.locate_files(&input.verdict.run, &input.path);
        }
        Ok(replay)
    }

    /// The provenance of the shards, if each of them records one.
    fn provenance(&self) -> Option<Provenance> {
        let all: Option<Vec<_>> = self.inputs.iter().map(|it| it.tested.as_ref()).collect();
        all?.into_iter().max_by_key(|it| it.partial.len()).cloned()
    }

    /// Uses the events too, because older records have nothing else.
    fn check_strictness(&mut self) -> Result<(), String> {
        let has_gate = self
            .inputs
            .iter()
            .flat_map(|it| &it.tested)
            .any(|it| it.gate);
        for input in &self.inputs {
            let begun = input
                .verdict
                .subjects
                .iter()
                .find(|it| !it.items.is_empty());
            let command = input
                .tested
                .as_ref()
                .map(|it| &it.command)
                .or(begun.map(|it| &it.command));
            let path = input.path.display();
            if let Some(command) = command.filter(|it| !TESTS.contains(&it.as_str())) {
                return Err(format!(
                    "{path} is a record of `{command}`, and not of a test; name the directory with all runs instead"
                ));
            }
            for name in &input.partial {
                if has_gate && input.tested.is_none() {
                    return Err(format!(
                        "one record is of a gate, but {path} has left out steps of {name}"
                    ));
                }
                self.warnings.push(format!(
                    "The shard of {name} has left out some of its steps."
                ));
            }
        }
        Ok(())
    }

    fn check_overlap(&self) -> Result<(), String> {
        let mut seen = BTreeMap::new();
        for input in &self.inputs {
            for subject in &input.verdict.subjects {
                if let Some(other) = seen.insert(&subject.name, input.path.display()) {
                    let (name, path) = (&subject.name, input.path.display());
                    return Err(format!("{name} is in two records: {other} and {path}"));
                }
            }
        }
        let subjects = self.inputs.iter().flat_map(|it| &it.verdict.subjects);
        let mut commands = subjects
            .filter(|it| !it.items.is_empty())
            .map(|it| &it.command);
        let first = commands.next();
        match first.zip(commands.find(|it| Some(*it) != first)) {
            Some((first, other)) => Err(format!(
                "the records are of two commands: {first} and {other}"
            )),
            None => Ok(()),
        }
    }

    fn find_unfinished(&mut self) {
        for input in self
            .inputs
            .iter()
            .filter(|it| it.verdict.result == Ended::Unfinished)
        {
            let reason = format!("the record {} has no end", input.path.display());
            let open = input
                .verdict
                .subjects
                .iter()
                .filter(|it| it.result == Ended::Unfinished);
            let mut names: Vec<String> = open.map(|it| it.name.clone()).collect();
            if names.is_empty() {
                names.push(format!("run {}", input.verdict.run));
            }
            self.missing
                .extend(names.into_iter().map(|name| (name, reason.clone())));
        }
    }

    /// `first` is any shard of the test.
    fn find_missing_shards(&mut self, first: &Shard) {
        let shards: Vec<&Shard> = self
            .inputs
            .iter()
            .filter_map(|it| it.shard.as_ref())
            .collect();
        let is_absent = |number: &usize| shards.iter().all(|it| it.number != *number);
        let absent = (1..=first.of).filter(is_absent).take(100);
        let absent: Vec<String> = absent
            .map(|number| format!("{number}/{}", first.of))
            .collect();
        let reason = if absent.is_empty() {
            "no shard has its result".into()
        } else {
            format!("missing shard: {}", absent.join(", "))
        };
        let subjects = self.inputs.iter().flat_map(|it| &it.verdict.subjects);
        let present: HashSet<&String> = subjects.map(|it| &it.name).collect();
        let mut names: Vec<String> = first.subjects.clone();
        names.retain(|it| !present.contains(it));
        if names.is_empty() {
            names.extend(absent.iter().map(|it| format!("shard {it}")));
        }
        self.missing
            .extend(names.into_iter().map(|name| (name, reason.clone())));
    }

    /// The verdict does not need the timelines, so one that cannot be opened is left out.
    fn join_timelines(&self, path: &Path) -> io::Result<()> {
        let mut joined = std::fs::File::create(path)?;
        for input in &self.inputs {
            if let Ok(Some(mut timeline)) = timeline::open(&input.path) {
                io::copy(&mut timeline, &mut joined)?;
                // A killed run may have left half a line.
                writeln!(joined)?;
            }
        }
        Ok(())
    }

    fn join_explorations(&self, path: &Path) -> io::Result<()> {
        let parts = self
            .inputs
            .iter()
            .map(|it| Exploration::read(&it.path.with_file_name(Exploration::FILE)));
        let parts: Option<Vec<_>> = parts.collect::<io::Result<_>>()?;
        let Some(mut joined) = parts.and_then(|it| it.into_iter().reduce(Exploration::join)) else {
            return Ok(());
        };
        if let Some((_, reason)) = self.missing.first() {
            joined.error = Some(missing_failure(reason));
        }
        std::fs::write(path, serde_json::to_vec(&joined)?)
    }

    /// Writes the joined record to `path`, and its timeline beside it. Whatever is missing is a failure in it.
    pub fn write(&self, path: &Path) -> io::Result<()> {
        self.join_timelines(&path.with_file_name(timeline::FILE_NAME))?;
        self.join_explorations(&path.with_file_name(Exploration::FILE))?;
        let mut file = BufWriter::new(std::fs::File::create(path)?);
        let verdicts = || self.inputs.iter().map(|it| &it.verdict);
        let start = verdicts()
            .filter_map(|it| it.started)
            .min()
            .unwrap_or_else(Timestamp::now);
        let ends = verdicts().filter_map(|it| it.started?.checked_add(duration(it.seconds)).ok());
        let end = ends.max().unwrap_or(start);
        let mut platforms: Vec<String> = verdicts().flat_map(|it| it.platforms.clone()).collect();
        platforms.sort();
        platforms.dedup();
        let subjects = verdicts().flat_map(|it| &it.subjects);
        let started = EventKind::RunStarted {
            run: RunId::parse(MERGED).map_err(io::Error::other)?,
            version: env!("CARGO_PKG_VERSION").into(),
            subjects: subjects.map(|it| it.name.clone()).collect(),
            platforms,
        };
        let mut write = |at, kind| record::line(&Event { at, kind }, &mut file);
        write(start, started)?;

        let mut verdict = RunVerdict::default();
        for input in &self.inputs {
            let mut result = Ok(());
            record::read(&input.path, |event| match event.kind {
                EventKind::RunStarted { .. } | EventKind::Partitioned { .. } => {}
                EventKind::RunFinished { verdict: part, .. } => verdict.failed.extend(part.failed),
                kind if result.is_ok() => result = write(event.at, kind),
                _ => {}
            })?;
            result?;
        }
        for (name, reason) in &self.missing {
            verdict.failed.push(name.clone());
            if !verdicts()
                .flat_map(|it| &it.subjects)
                .any(|it| it.name == *name)
            {
                write(end, never_begun(name))?;
            }
            let finished = EventKind::SubjectFinished {
                subject: name.clone(),
                outcome: Outcome::Failed(missing_failure(reason)),
                duration: Duration::ZERO,
            };
            write(end, finished)?;
        }
        verdict.passed = verdict.failed.is_empty();
        let duration = end.duration_since(start).unsigned_abs();
        write(end, EventKind::RunFinished { duration, verdict })?;
        file.flush()
    }
}

fn missing_failure(reason: &str) -> Failure {
    Failure::new(Cause::Infrastructure, reason)
}

/// The start of a subject that no record has.
fn never_begun(name: &str) -> EventKind {
    EventKind::SubjectStarted {
        subject: name.into(),
        command: "test".into(),
        members: Vec::new(),
        suites: Vec::new(),
        cluster: true,
        suite: name.into(),
        platform: String::new(),
        combination: Vec::new(),
        steps: Vec::new(),
        items: Vec::new(),
    }
}

fn read_input(record: &Candidate) -> io::Result<Input> {
    let path = record.path.clone();
    let replay = Replay::read(&path)?;
    if replay.ending.header.is_none() {
        return Err(io::Error::other(format!("it is not a file {EVENTS}")));
    }
    let subjects = replay
        .progress
        .subjects
        .iter()
        .filter(|it| it.command == "test");
    let partial = subjects.filter(|it| {
        it.titles()
            .any(|(number, _)| !it.items.contains(&number.to_string()))
    });
    Ok(Input {
        partial: partial.map(|it| it.name.clone()).collect(),
        shard: record.shard.clone(),
        tested: record.tested.clone(),
        verdict: replay.verdict,
        path,
    })
}
