//! What a run works with, how it goes, and how it is stopped.

use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::AtomicU32;
use std::time::Instant;

use banquet_erb::Environment;
use banquet_sdk::names::RunId;
use banquet_system::Secrets;
use tokio_util::sync::CancellationToken;

use super::control::Control;
use super::events::sink::Sink;
use crate::config::Config;
use crate::matrix::Matrix;
use crate::plan::{Command, Task};
use crate::registry::Registry;
use crate::reuse::{Files, Reader};
use crate::snapshots::Store;
use crate::state::Project;
use crate::timeline::Timeline;

/// What a run works with.
#[derive(Clone, Debug)]
pub struct Kitchen {
    /// The directory of the configuration, and its `.kitchen`.
    pub project: Project,
    pub registry: Registry,
    pub config: Arc<Config>,
    /// All that the configuration describes.
    pub matrix: Arc<Matrix>,
    /// The files of the configuration and its reports, which are no inputs of a step.
    pub own_files: Vec<PathBuf>,
    /// This program, where it answers [`asker_main`](super::asker_main): heartbeats ask by it, and
    /// commands of the workstation find it as `kitchen`.
    pub program: Option<PathBuf>,
    /// Variables and directories of the workstation.
    pub environment: Arc<Environment>,
    /// What must not be shown; a run adds what its plan's settings hold and what drivers note.
    pub secrets: Secrets,
    /// When the project was found without `.kitchen`. A run may have been killed just before.
    pub found_empty: Option<Instant>,
}

impl Kitchen {
    /// The directory of the record of a run, if its caller keeps one.
    pub(super) fn record_directory(
        &self,
        id: &RunId,
        options: &Options,
        control: &Control,
    ) -> Option<PathBuf> {
        let usual = || self.project.kitchen().join("runs").join(id.as_str());
        options
            .is_recorded
            .then(|| control.record_directory.clone().unwrap_or_else(usual))
    }

    pub(crate) fn snapshots(&self) -> Store<'_> {
        Store {
            project: &self.project,
            matrix: &self.matrix,
            registry: &self.registry,
        }
    }

    pub(crate) fn inputs<'a>(
        &'a self,
        task: &'a Task,
        reports: &[PathBuf],
        files: Files,
    ) -> Reader<'a> {
        let own = self
            .own_files
            .iter()
            .chain(reports)
            .map(|it| self.project.root.join(it))
            .collect();
        Reader::new(self.snapshots(), task, &self.environment, own, files)
    }
}

/// How a run goes.
#[derive(Clone, Debug)]
pub struct Options {
    /// Subjects at once.
    pub concurrency: usize,
    /// Members of one cluster at once.
    pub members: usize,
    /// After a failure start no other subject.
    pub fail_fast: bool,
    /// Wait for what another process works on.
    pub wait: bool,
    /// A verify that ran no test has failed.
    pub require_tests: bool,
    /// Plugins log at the level debug.
    pub debug: bool,
    /// `-l debug`: events include each command that plugins run and each file that they copy.
    pub log_debug: bool,
    /// Reports that the caller writes, which are no inputs of a step.
    pub reports: Vec<PathBuf>,
    /// Decides whom `any:web*` and its like choose. The default is random.
    pub seed: u32,
    /// Whether the caller keeps a record. Without one, files of members go to the logs.
    pub is_recorded: bool,
    /// The mode for release gates: each warning fails the run. The plan of a gate sets it too.
    pub gate: bool,
}

impl Default for Options {
    fn default() -> Self {
        Self {
            concurrency: 1,
            members: 16,
            fail_fast: false,
            wait: false,
            require_tests: false,
            debug: false,
            log_debug: false,
            reports: Vec::new(),
            seed: rand::random(),
            is_recorded: false,
            gate: false,
        }
    }
}

/// How a run is asked to stop.
#[derive(Clone, Debug, Default)]
pub struct Stop {
    /// In order: running actions are cancelled, then comes the cleanup by the `--destroy` rule.
    pub soon: CancellationToken,
    /// At once: what runs is dropped.
    pub now: CancellationToken,
}

/// What all jobs of a run share.
pub(crate) struct Run<'a> {
    /// Unique in the world.
    pub id: RunId,
    pub started: tokio::time::Instant,
    pub command: Command,
    pub kitchen: &'a Kitchen,
    pub options: &'a Options,
    pub control: &'a Control,
    /// The number of approvals that were asked for.
    pub approval_count: AtomicU32,
    pub stop: &'a Stop,
    /// Until when failures wait for a signal. The first failure sets it.
    pub signal_deadline: std::sync::OnceLock<tokio::time::Instant>,
    pub sink: Sink,
    pub timeline: Arc<Timeline>,
}
