//! A run that is read again from its record.

use std::collections::HashMap;
use std::io::{self};
use std::path::{Path, PathBuf};

use banquet_core::event::EventKind;
use banquet_core::record::{self, Ending, MaskedCopy, Provenance};
use banquet_core::verdict::progress::Progress;
use banquet_core::verdict::{Ended, Verdict};

use super::outputs::Outputs;

#[derive(Debug)]
pub struct Replay {
    /// Its record, where there is one.
    pub(crate) path: Option<PathBuf>,
    pub(crate) progress: Progress,
    /// What came of it.
    pub(crate) verdict: Verdict,
    /// What was printed.
    pub(crate) outputs: Outputs,
    /// What else was in the record.
    pub(crate) ending: Ending,
    /// How the kitchen was called, for commands that are recommended.
    pub(crate) program: String,
    /// The directory from which the report links to collected files.
    pub(crate) link_base: PathBuf,
    /// On a server, what precedes the name of a collected file in its URL.
    pub(crate) file_url: Option<String>,
    pub(crate) tested: Option<Provenance>,
    /// The collected files, by their paths in the verdict.
    pub(crate) files: HashMap<String, StoredFile>,
}

/// A collected file or directory in the directory of its run.
#[derive(Debug)]
pub struct StoredFile {
    pub run: PathBuf,
    /// `INSTANCE/var/log/daemon.log`
    pub name: String,
}

impl StoredFile {
    pub fn path(&self) -> PathBuf {
        let mut path = self.run.join("files");
        path.extend(self.name.split('/'));
        path
    }
}

impl Replay {
    /// Creates a replay that has no record and no output.
    pub(crate) fn without_record(verdict: Verdict, progress: Progress, program: &str) -> Self {
        Self {
            path: None,
            progress,
            verdict,
            outputs: Outputs::default(),
            ending: Ending::default(),
            program: program.into(),
            link_base: PathBuf::new(),
            file_url: None,
            tested: None,
            files: HashMap::new(),
        }
    }

    /// Reads the record at `path`. Fails if it has a newer format, or if it is damaged and the rest
    /// shows no failure: the failure may be in what was lost.
    pub fn read(path: &Path) -> io::Result<Self> {
        record::check_format(path)?;
        let mut has_ended_as_failed = false;
        let mut progress = Progress::default();
        let mut outputs = Outputs::default();
        let ending = record::read(path, |event| {
            if let EventKind::RunFinished { verdict, .. } = &event.kind {
                has_ended_as_failed = !verdict.failed.is_empty();
            }
            progress.event(&event);
            outputs.event(&progress, &event);
        })?;
        if let Some(header) = &ending.header
            && progress.run.id.is_empty()
        {
            progress.run.id = header.run.to_string();
            progress.run.version.clone_from(&header.version);
            progress.run.started = Some(header.at);
        }
        let verdict = Verdict::of(&progress);
        if let Some(damage) = concealing_damage(&verdict, &ending, has_ended_as_failed) {
            return Err(io::Error::new(io::ErrorKind::InvalidData, damage));
        }
        let mut replay = Self {
            path: Some(path.into()),
            outputs,
            ending,
            link_base: std::env::current_dir().unwrap_or_default(),
            tested: Provenance::read(path),
            ..Self::without_record(verdict, progress, "kitchen")
        };
        replay.locate_files(&replay.verdict.run.clone(), path);
        Ok(replay)
    }

    /// Points the files of the run `id` to those beside its `record`, which may come from another machine.
    pub(crate) fn locate_files(&mut self, id: &str, record: &Path) {
        let Ok(run) = banquet_system::os::real_path(&record.with_file_name(".")) else {
            return;
        };
        let subjects = self.verdict.subjects.iter_mut();
        for path in subjects.flat_map(|subject| &mut subject.files) {
            let Some(name) = MaskedCopy::name(path, id) else {
                continue;
            };
            let run = run.clone();
            let file = StoredFile { run, name };
            if file.path().exists() {
                *path = file.path().display().to_string();
            }
            self.files.insert(path.clone(), file);
        }
    }

    /// `gate, commit 1a2b3c4, build 17`: what is known of the test besides its command.
    pub(crate) fn describe_provenance(&self) -> String {
        let Some(tested) = &self.tested else {
            return String::new();
        };
        let facts = [
            tested.gate.then(|| "gate".into()),
            (!tested.partial.is_empty()).then(|| format!("partial ({})", tested.partial.join(" "))),
            tested.commit.as_ref().map(|it| format!("commit {it:.12}")),
            tested.build.as_ref().map(|it| format!("build {it}")),
        ];
        Vec::from_iter(facts.into_iter().flatten()).join(", ")
    }
}

/// Describes the damage of a record, if a report of it could wrongly be without failures.
fn concealing_damage(
    verdict: &Verdict,
    ending: &Ending,
    has_ended_as_failed: bool,
) -> Option<String> {
    let mut cases = verdict.subjects.iter().flat_map(|it| &it.cases);
    let shows_failure =
        verdict.result != Ended::Passed && cases.any(|it| it.result >= Ended::Stopped);
    if shows_failure {
        return None;
    }
    let mut subjects = verdict.subjects.iter();
    let lacks_events = verdict.result == Ended::Passed
        && (has_ended_as_failed || subjects.any(|it| it.result == Ended::Unfinished));
    let damage = match ending.unreadable_lines() {
        0 if lacks_events => "events are missing".into(),
        0 => return None,
        1 => "1 line is damaged or of an unknown kind".into(),
        count => format!("{count} lines are damaged or of an unknown kind"),
    };
    Some(format!("{damage}, so a report could hide a failure"))
}
