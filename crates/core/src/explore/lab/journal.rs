//! The record and the output of an exploration, which all of its copies share.

use std::cell::{Cell, RefCell};
use std::time::Duration;

use banquet_sdk::names::RunId;
use tokio::time::Instant;

use super::record::Record;
use super::workspace::Workspace;
use crate::explore::model::Update;
use crate::record::{Keep, Runs};
use crate::run::search_cache::SearchCache;
use crate::run::{Control, Stop};

const QUIET_TIME: Duration = Duration::from_secs(10);

/// The settings that only the caller has.
pub struct Options {
    pub id: RunId,
    pub records: (Runs, Keep),
    pub resume: bool,
    /// The number of this part, from 1, and the number of parts.
    pub part: Option<(usize, usize)>,
    /// Whether a weak pass fails.
    pub gate: bool,
    pub control: Control,
    pub stop: Stop,
}

pub(crate) struct Journal<'a> {
    pub workspace: &'a Workspace,
    pub options: &'a Options,
    pub record: RefCell<Record>,
    pub report: &'a dyn Fn(Update),
    /// Whether the host ports lead each command to its own copy.
    pub has_private_ports: Cell<bool>,
    /// When the user last saw progress.
    pub last_report: Cell<Instant>,
    /// The messages of the work, which one sweep learns for the later ones.
    pub search_cache: SearchCache,
}

impl Journal<'_> {
    pub fn note(&self, text: impl Into<String>) {
        (self.report)(Update::Note(text.into()));
    }

    /// Says what a long run is doing, unless another copy has just shown progress.
    pub fn remind(&self, run: &str, elapsed: Duration, activity: &str) {
        if self.last_report.get().elapsed() >= QUIET_TIME {
            self.last_report.set(Instant::now());
            let seconds = elapsed.as_secs();
            self.note(format!("… {run}, {seconds}s so far: {activity}"));
        }
    }
}
