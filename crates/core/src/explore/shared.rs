//! The parts of an exploration that all of its copies share.

use std::cell::{Cell, RefCell};
use std::time::Duration;

use banquet_sdk::names::RunId;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use super::code::CodeVersion;
use super::lab::record::Record;
use super::lab::template::LAST_FILE;
use super::results::{Exploration, Finding, ServiceMap, Trial};
use super::stack::Stack;
use crate::record::{Keep, Runs};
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

/// Progress for the user. Its texts can have secrets.
pub enum Update<'a> {
    Phase(String),
    Note(String),
    Mapped(&'a ServiceMap),
    Tried {
        trial: &'a Trial,
        done: usize,
        total: usize,
    },
    Found(&'a Finding),
}

/// The lines that one `--read` has printed.
#[derive(Clone, Copy)]
pub(super) struct ReadSize {
    /// On new machines.
    pub first: usize,
    pub most: usize,
}

pub(super) struct Shared<'a> {
    pub stack: &'a Stack,
    pub options: &'a Options,
    pub results: RefCell<Exploration>,
    /// The code that the results are about, if it is known.
    pub code: RefCell<Option<CodeVersion>>,
    pub is_code_stored: Cell<bool>,
    pub record: RefCell<Record>,
    pub report: &'a dyn Fn(Update<'_>),
    pub started: Instant,
    /// Cancelled by a signal, and when the exploration ends early.
    pub ending: CancellationToken,
    /// Whether the host ports lead each command to its own copy.
    pub has_private_ports: Cell<bool>,
    /// When the results were last stored, or a long run was last named.
    pub last_report: Cell<Instant>,
    /// For each `--read`.
    pub read_sizes: RefCell<Vec<ReadSize>>,
}

impl Shared<'_> {
    pub fn add_read_sizes(&self, lines: &[usize]) {
        let mut sizes = self.read_sizes.borrow_mut();
        for (index, &count) in lines.iter().enumerate() {
            match sizes.get_mut(index) {
                Some(size) => size.most = size.most.max(count),
                None => sizes.push(ReadSize {
                    first: count,
                    most: count,
                }),
            }
        }
    }

    pub fn note(&self, text: impl Into<String>) {
        (self.report)(Update::Note(text.into()));
    }

    /// Says what a long run is doing, unless another copy has just shown progress.
    pub fn remind(&self, run: &str, elapsed: Duration, activity: &str) {
        if self.last_report.get().elapsed() >= QUIET_TIME {
            self.last_report.set(Instant::now());
            self.note(format!(
                "… {run}, {}s so far: {activity}",
                elapsed.as_secs()
            ));
        }
    }

    /// Masks the results so far, and writes them to the record and for `--resume`.
    pub fn store(&self) -> std::io::Result<()> {
        self.last_report.set(Instant::now());
        let mut results = self.results.borrow_mut();
        results.seconds = self.started.elapsed().as_secs() as f64;
        results.mask(self.stack.session.secrets());
        let json = serde_json::to_string(&*results)?;
        self.record.borrow().store_results(&json)?;
        // A mistyped command must not replace the results that `--resume` needs.
        if results.map.services.is_empty() {
            return Ok(());
        }
        if let Some(code) = &*self.code.borrow()
            && !self.is_code_stored.replace(true)
        {
            code.store(self.stack)?;
        }
        self.stack.template.write(LAST_FILE, &json)
    }
}
