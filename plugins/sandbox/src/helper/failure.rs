//! How a helper fails, and how it answers the kitchen.

use std::io;
use std::os::fd::OwnedFd;

pub(super) use crate::wire::Failure;
use crate::wire::{self, Answer, FailureCause};

pub(super) type Result<T> = std::result::Result<T, Failure>;

impl Failure {
    pub(super) fn new(message: impl Into<String>) -> Self {
        Self {
            message: message.into(),
            errno: None,
            cause: None,
        }
    }

    pub(super) fn with_cause(mut self, cause: FailureCause) -> Self {
        self.cause = Some(cause);
        self
    }

    /// Names the path that it is about.
    pub(super) fn at(mut self, path: &str) -> Self {
        self.message = format!("{path}: {}", self.message);
        self
    }
}

/// Puts what was being done before an error of the system.
pub(super) trait Doing<T> {
    fn doing(self, what: impl std::fmt::Display) -> Result<T>;
}

impl<T, E: Into<io::Error>> Doing<T> for std::result::Result<T, E> {
    fn doing(self, what: impl std::fmt::Display) -> Result<T> {
        self.map_err(|error| {
            let error: io::Error = error.into();
            Failure {
                message: format!("{what}: {error}"),
                errno: error.raw_os_error(),
                cause: None,
            }
        })
    }
}

pub(super) fn answer(socket: &OwnedFd, answer: &Answer) -> Result<()> {
    wire::send(socket, answer, &[]).doing("answer the kitchen")
}

pub(super) fn refuse(socket: &OwnedFd, failure: Failure) {
    let failed = Answer::Failed(failure);
    // Nobody is left to hear it if this fails.
    let _ = wire::send(socket, &failed, &[]);
}
