//! Joins the records of several shards into one record, from which the usual reports are made.

use std::collections::{BTreeMap, HashSet};
use std::io::{self, BufWriter, Write};
use std::path::{Path, PathBuf};
use std::time::Duration;

use banquet_core::event::{Cause, Event, EventKind, Failure, Outcome, RunVerdict, Shard};
use banquet_core::explore::Exploration;
use banquet_core::record::{self, EVENTS, Entry, Follower, Runs};
use banquet_core::verdict::{Ended, Verdict, duration};
use banquet_sdk::names::RunId;
use jiff::Timestamp;

use super::ending::MERGED;
use super::html::observations::{TIMELINE, open_timeline};
use super::replay::Replay;

/// The record of one shard.
struct Input {
    path: PathBuf,
    shard: Option<Shard>,
    verdict: Verdict,
    /// The clusters of which only some steps were asked for.
    partial: Vec<String>,
}

/// The shards of one test.
pub struct Merge {
    inputs: Vec<Input>,
    /// The clusters, instances or shards without a result, each with the reason.
    pub missing: Vec<(String, String)>,
}

impl Merge {
    /// Reads the records at `paths`. Fails if they do not belong together.
    pub fn read(paths: &[PathBuf]) -> Result<Self, String> {
        let mut merge = Self {
            inputs: Vec::new(),
            missing: Vec::new(),
        };
        for path in paths {
            match read_input(path) {
                Ok(input) => merge.inputs.push(input),
                Err(error) => {
                    let name = path.display().to_string();
                    merge.missing.push((
                        name.clone(),
                        format!("no record can be read at {name}: {error}"),
                    ));
                }
            }
        }
        merge.check_overlap()?;
        merge.find_unfinished();
        merge.find_missing_shards()?;
        Ok(merge)
    }

    /// Whether the records say how many shards there are.
    pub fn knows_all_shards(&self) -> bool {
        self.inputs.iter().any(|it| it.shard.is_some())
    }

    /// The clusters that were tested with `--until`, `--from` or a similar option.
    pub fn partial_clusters(&self) -> impl Iterator<Item = &String> {
        self.inputs.iter().flat_map(|it| &it.partial)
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

    fn find_missing_shards(&mut self) -> Result<(), String> {
        let shards: Vec<&Shard> = self
            .inputs
            .iter()
            .filter_map(|it| it.shard.as_ref())
            .collect();
        let Some(first) = shards.first() else {
            return Ok(());
        };
        if shards
            .iter()
            .any(|it| it.of != first.of || it.subjects != first.subjects)
        {
            return Err("the records are parts of different selections".into());
        }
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
        Ok(())
    }

    /// The verdict does not need the timelines, so one that cannot be opened is left out.
    fn join_timelines(&self, path: &Path) -> io::Result<()> {
        let mut joined = std::fs::File::create(path)?;
        for input in &self.inputs {
            if let Ok(Some(mut timeline)) = open_timeline(&input.path) {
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
        self.join_timelines(&path.with_file_name(TIMELINE))?;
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
    Failure {
        cause: Cause::Infrastructure,
        message: reason.into(),
        hints: Vec::new(),
        verdict: false,
    }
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
        steps: Vec::new(),
        items: Vec::new(),
    }
}

fn read_input(path: &Path) -> io::Result<Input> {
    let path = find_record(path)?;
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
        shard: read_shard(&path)?,
        verdict: replay.verdict,
        path,
    })
}

/// `path` is a record, the directory of a run, or a directory with runs. There the newest test of
/// a shard counts, or else the newest test: a build job often runs other commands afterwards.
fn find_record(path: &Path) -> io::Result<PathBuf> {
    if std::fs::metadata(path)?.is_file() {
        return Ok(path.into());
    }
    if let Some(entry) = Entry::of(path.into()) {
        return Ok(entry.events());
    }
    let mut entries = Runs::new(&path.join(".kitchen")).list();
    entries.extend(Runs::new(path).list());
    entries.extend(
        std::fs::read_dir(path)?
            .flatten()
            .filter_map(|it| Entry::of(it.path())),
    );
    entries.sort_by_key(|it| std::cmp::Reverse(it.at));
    let is_test = |entry: &&Entry| {
        let subjects = entry
            .verdict::<Verdict>()
            .map(|it| it.subjects)
            .unwrap_or_default();
        // A subject that was skipped has no plan, and no command.
        let mut begun = subjects.iter().filter(|it| !it.items.is_empty());
        begun.all(|it| ["test", "verify"].contains(&it.command.as_str()))
    };
    let is_shard = |entry: &&Entry| read_shard(&entry.events()).is_ok_and(|it| it.is_some());
    let tests = || entries.iter().filter(is_test);
    let mut explorations = entries
        .iter()
        .filter(|it| it.dir.join(Exploration::FILE).exists());
    let shard = tests()
        .find(is_shard)
        .or_else(|| explorations.find(is_shard));
    let newest = shard.or_else(|| tests().next());
    newest
        .map(Entry::events)
        .ok_or_else(|| io::Error::other("it has no recorded test"))
}

fn read_shard(path: &Path) -> io::Result<Option<Shard>> {
    let mut follower = Follower::open(path)?;
    follower.next_line()?;
    let second = follower.next_line()?;
    let event = second.and_then(|(_, line)| serde_json::from_slice::<Event>(line).ok());
    Ok(match event.map(|it| it.kind) {
        Some(EventKind::Partitioned { shard }) => Some(shard),
        _ => None,
    })
}
