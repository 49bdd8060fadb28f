//! One type for all built-in checks.

use crate::check::{Check, Verdict};
use crate::export::{ExportFormat, export_keys, export_transactions};
use crate::history::History;
use crate::line::TRANSACTION;
use crate::transactions::{self, Isolation};

/// A consistency model that a history must satisfy.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Model {
    /// Each key by itself.
    Keys(Check),
    /// Transactions that append unique values to lists, and read whole lists.
    ListAppend(Isolation),
}

impl Model {
    /// One for each name. Transactions have the level that Elle assumes.
    pub const ALL: &[Self] = &[
        Self::Keys(Check::Set),
        Self::Keys(Check::Counter),
        Self::Keys(Check::Queue),
        Self::Keys(Check::Register),
        Self::ListAppend(Isolation::StrictSerializable),
    ];

    /// The only model that the operations fit. Sets and counters have the same operations.
    pub fn implied_by(history: &History) -> Option<Self> {
        history
            .operations
            .iter()
            .rev()
            .find_map(|it| match it.name() {
                "write" | "cas" => Some(Self::Keys(Check::Register)),
                "enqueue" | "dequeue" => Some(Self::Keys(Check::Queue)),
                TRANSACTION => Some(Self::ListAppend(Isolation::StrictSerializable)),
                _ => None,
            })
    }

    /// Such as `set` or `list-append`.
    pub fn name(self) -> &'static str {
        match self {
            Self::Keys(check) => check.name(),
            Self::ListAppend(_) => "list-append",
        }
    }

    /// Checks a history like [`Check::run`]. The reason of a broken history may have several lines.
    pub fn run(self, history: &History, give_up: &dyn Fn() -> bool) -> Verdict {
        match self {
            Self::Keys(check) => check.run(history, give_up),
            Self::ListAppend(level) => {
                transactions::check(history, level, give_up).unwrap_or_else(Verdict::Undecided)
            }
        }
    }

    /// Looks for final reads like [`Check::reads_since`]. Transactions need only one.
    pub fn reads_since(self, history: &History, moment: u64) -> bool {
        match self {
            Self::Keys(check) => check.reads_since(history, moment),
            Self::ListAppend(_) => transactions::reads_since(history, moment),
        }
    }

    /// For a history that holds: describes reads that lack acknowledged values.
    pub fn describe_stale_reads(self, history: &History) -> Option<String> {
        match self {
            Self::Keys(check) => check.describe_stale_reads(history),
            Self::ListAppend(_) => transactions::describe_missing_appends(history),
        }
    }

    /// The history in Jepsen's format. Its times must be microseconds.
    ///
    /// # Errors
    /// A sentence about an operation that this model cannot read.
    pub fn export(self, history: &History, format: ExportFormat) -> Result<String, String> {
        match self {
            Self::Keys(check) => export_keys(check, history, format),
            Self::ListAppend(_) => export_transactions(history, format),
        }
    }
}
