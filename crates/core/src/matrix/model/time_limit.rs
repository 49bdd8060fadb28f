//! A time limit with its source, for messages.

use std::sync::Arc;
use std::time::Duration;

/// A limit of time, and where it is set.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TimeLimit {
    pub length: Duration,
    /// For people: the key and its place (`timeout`, kitchen.yml:9:14).
    pub from: Arc<str>,
    /// Whether it is that of all steps, `kitchen: {step_timeout: …}`.
    pub common: bool,
}

impl TimeLimit {
    /// A limit that `from` sets for one thing.
    pub fn new(length: Duration, from: impl Into<Arc<str>>) -> Self {
        Self {
            length,
            from: from.into(),
            common: false,
        }
    }
}
