//! A client that runs beside other steps, and how its history is checked.

use std::time::Duration;

/// A command that prints its operations, on the suite of its step or on the workstation.
#[derive(Clone, Debug, PartialEq)]
pub struct Workload {
    /// May hold expressions.
    pub command: String,
    /// The time from the end of its input to SIGTERM, and from there to SIGKILL.
    pub grace: Duration,
    pub check: Checker,
    /// After this time, a history is undecided.
    pub check_timeout: Duration,
}

/// What gives the verdict on a history.
#[derive(Clone, Debug, PartialEq)]
pub enum Checker {
    BuiltIn(banquet_history::Check),
    /// A command of the workstation that reads it from its standard input.
    Command(String),
}
