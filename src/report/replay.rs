//! A run that is read again from its record.

use std::io::{self};
use std::path::{Path, PathBuf};

use banquet_core::record::{self, Ending};
use banquet_core::verdict::Verdict;
use banquet_core::verdict::progress::Progress;

use super::outputs::Outputs;

#[derive(Debug)]
pub struct Replay {
    /// Its record, where there is one.
    pub path: Option<PathBuf>,
    pub progress: Progress,
    /// What came of it.
    pub verdict: Verdict,
    /// What was printed.
    pub outputs: Outputs,
    /// What else was in the record.
    pub ending: Ending,
    /// How the kitchen was called, for commands that are recommended.
    pub program: String,
    /// The directory from which the report links to collected files.
    pub(super) link_base: PathBuf,
}

impl Replay {
    /// Reads the record at `path`.
    pub fn read(path: &Path) -> io::Result<Self> {
        let mut progress = Progress::default();
        let mut outputs = Outputs::default();
        let ending = record::read(path, |event| {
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
        Ok(Self {
            path: Some(path.into()),
            verdict: Verdict::of(&progress),
            progress,
            outputs,
            ending,
            program: "kitchen".into(),
            link_base: std::env::current_dir().unwrap_or_default(),
        })
    }
}
