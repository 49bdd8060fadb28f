//! An exploration reads events and writes a record, so its failures have the released type.

use crate::event::{Cause, Failure};
use crate::outcome;

impl Failure {
    pub(super) fn new(cause: Cause, message: impl Into<String>) -> Self {
        outcome::Failure::new(cause, message).into()
    }

    pub(super) fn interrupted() -> Self {
        outcome::Failure::interrupted().into()
    }

    pub(super) fn hint(mut self, hint: impl Into<String>) -> Self {
        self.hints.push(hint.into());
        self
    }

    pub(super) fn prefixed(mut self, prefix: &str) -> Self {
        self.message = format!("{prefix}: {}", self.message);
        self
    }
}
