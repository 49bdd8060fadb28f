//! Finds the records that an argument of `--merge` stands for.

use std::io;
use std::path::{Path, PathBuf};

use banquet_core::event::{Event, EventKind, Shard};
use banquet_core::explore::Exploration;
use banquet_core::record::{self, EVENTS, Entry, Follower, Provenance, Runs};
use banquet_core::verdict::Verdict;
use banquet_system::files;
use jiff::Timestamp;

use crate::report::stored::replay::Replay;

/// The commands whose result is a verdict.
pub(super) const TESTS: [&str; 3] = ["test", "verify", "explore"];

/// Enough for `ARTIFACT/PATH/OF/THE/PROJECT/.kitchen/runs/RUN`.
const MAX_DEPTH: usize = 10;
const SKIPPED: [&str; 2] = [".git", "node_modules"];

/// A record that may be merged, described by its first lines.
pub(super) struct Candidate {
    pub path: PathBuf,
    pub started: Option<Timestamp>,
    pub shard: Option<Shard>,
    pub tested: Option<Provenance>,
    /// Whether the user has named this very record.
    pub is_named: bool,
}

impl Candidate {
    fn read(path: PathBuf, is_named: bool) -> io::Result<Self> {
        let mut follower = Follower::open(&path)?;
        let mut next = || serde_json::from_slice::<Event>(follower.next_line().ok()??.1).ok();
        Ok(Self {
            started: next().map(|it| it.at),
            shard: match next().map(|it| it.kind) {
                Some(EventKind::Partitioned { shard }) => Some(shard),
                _ => None,
            },
            tested: Provenance::read(&path),
            path,
            is_named,
        })
    }

    /// The stored verdict, or else that of the events.
    pub fn verdict(&self) -> Option<Verdict> {
        let stored = Entry::of(self.path.parent()?.into()).and_then(|entry| entry.verdict());
        stored.or_else(|| Some(Replay::read(&self.path).ok()?.verdict))
    }

    /// The directory of runs that holds this record.
    pub fn runs_directory(&self) -> Option<&Path> {
        self.path.ancestors().nth(2)
    }

    /// The start of the last job for `shard` in the same directory of runs.
    pub fn last_attempt(&self, shard: &Shard) -> Option<Timestamp> {
        let path = attempt_path(self.runs_directory()?, shard.number, shard.of);
        std::fs::read_to_string(path).ok()?.parse().ok()
    }

    /// Whether the same directory has a record of the job that began at `start`, named or not.
    pub fn is_attempt_recorded(&self, shard: &Shard, start: Timestamp) -> bool {
        let others = self
            .runs_directory()
            .and_then(|runs| find_candidates(runs).ok());
        others
            .iter()
            .flatten()
            .any(|it| it.shard.as_ref() == Some(shard) && it.started >= Some(start))
    }

    pub fn is_exploration(&self) -> bool {
        self.tested
            .as_ref()
            .is_some_and(|it| it.command == "explore")
            || self.path.with_file_name(Exploration::FILE).exists()
    }

    fn is_test(&self) -> bool {
        if let Some(tested) = &self.tested {
            return TESTS.contains(&tested.command.as_str());
        }
        let subjects = self.verdict().map(|it| it.subjects).unwrap_or_default();
        // A subject that was skipped has no plan, and no command.
        let mut begun = subjects.iter().filter(|it| !it.items.is_empty());
        self.is_exploration() || begun.all(|it| TESTS.contains(&it.command.as_str()))
    }
}

fn attempt_path(runs: &Path, number: usize, of: usize) -> PathBuf {
    runs.join(format!(".shard-{number}-of-{of}"))
}

/// Stores the start of a shard. Call it before the configuration is read: a refused run leaves only this.
pub fn store_attempt(runs: &Path, number: usize, of: usize) -> io::Result<()> {
    banquet_system::private::write(
        &attempt_path(runs, number, of),
        Timestamp::now().to_string().as_bytes(),
    )
}

/// Whether `path` is a file that has neither the name nor the header of a record, such as a JUnit report.
pub fn is_other_file(path: &Path) -> bool {
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    path.is_file()
        && !name.starts_with(EVENTS)
        && record::read(path, drop).is_ok_and(|ending| ending.header.is_none())
}

/// `path` is a record, the directory of a run, or a directory with runs below it. Of those, all shards
/// of tests count, or else those of explorations, or else all tests. The result is never empty.
pub(super) fn find_candidates(path: &Path) -> io::Result<Vec<Candidate>> {
    if std::fs::metadata(path)?.is_file() {
        return Ok(vec![Candidate::read(path.into(), true)?]);
    }
    if let Some(entry) = Entry::of(path.into()) {
        return Ok(vec![Candidate::read(entry.events(), true)?]);
    }
    let mut entries = Runs::new(&path.join(".kitchen")).list();
    // The runs of other projects inside of a project are not its own.
    if entries.is_empty() {
        let directories = files::walk(path, |it| {
            it.depth() <= MAX_DEPTH && !SKIPPED.iter().any(|name| it.file_name() == *name)
        });
        let directories = directories.flatten().filter(|it| !it.file_type().is_file());
        entries.extend(directories.filter_map(|it| Entry::of(it.into_path())));
        entries.extend(Runs::new(path).list());
    }
    entries.sort_by(|a, b| (b.at, &b.dir).cmp(&(a.at, &a.dir)));
    let found = entries.iter().map(|it| Candidate::read(it.events(), false));
    let mut found = found.collect::<io::Result<Vec<_>>>()?;
    found.retain(|it| it.is_test() && (it.shard.is_some() || !it.is_exploration()));
    let rank = |it: &Candidate| (it.shard.is_none(), it.is_exploration());
    let best =
        found.iter().map(rank).min().ok_or_else(|| {
            io::Error::other("it has no recorded test. Let each job upload its directory `.kitchen/runs`, with hidden files")
        })?;
    found.retain(|it| rank(it) == best);
    Ok(found)
}
