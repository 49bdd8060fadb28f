//! The cause of a finding, and the cures that are tried to find it.

use std::fmt;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::script::{Line, Phase};
use super::trace::Trace;
use crate::event::Cause;

/// The cause of a finding whose evidence fits none.
pub(crate) const UNKNOWN: &str = "unknown";

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Diagnosis {
    /// Such as `old-address`, or `unknown`.
    pub cause: String,
    /// The service at the other end, if the cause is about a link of the first suspect.
    pub peer: Option<String>,
    /// What has gone wrong, in sentences.
    pub explanation: String,
    /// What was measured, tried and logged.
    pub evidence: Vec<String>,
    pub remedy: Option<String>,
    pub place: Option<Place>,
    /// The time that the cures took.
    pub seconds: f64,
}

/// The innermost frame of a stack trace that is in the user's code.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Place {
    /// Relative to the top of the repository, or without git to the project.
    pub file: String,
    pub line: usize,
}

impl fmt::Display for Place {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}:{}", self.file, self.line)
    }
}

/// Something that is done to a damaged cluster, to see whether it works afterwards. The names are services.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Cure {
    /// Only the check runs. Its traffic shows which links are in use.
    Nothing,
    Restart(String),
    /// A new machine with the same volumes.
    Replace(String),
    /// The connections between a client and its server.
    Reset(String, String),
    /// The command of `--prepare`.
    Prepare,
    /// Follows a cure, as a contrast to a silent kill: a kill that closes the connections.
    Crash(String),
}

impl Cure {
    /// `trace` is that of the run that has tried it.
    pub fn judge(&self, trace: &Trace) -> Response {
        let runs = trace.repetitions(Phase::Control);
        let has_failures = runs.is_none_or(|runs| runs.failures > 0);
        match trace.failure().map(|failure| failure.cause) {
            // This run passes whatever its check says.
            None if *self == Self::Nothing && has_failures => Response::Fails,
            None => Response::Works,
            Some(Cause::Config | Cause::Infrastructure) => Response::Refused,
            Some(_) => Response::Fails,
        }
    }
}

/// A noun phrase.
impl fmt::Display for Cure {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Nothing => formatter.write_str("a look at the traffic"),
            Self::Restart(service) => write!(formatter, "a restart of {service}"),
            Self::Replace(service) => write!(formatter, "a new machine for {service}"),
            Self::Reset(client, server) => {
                write!(
                    formatter,
                    "a reset of the connections from {client} to {server}"
                )
            }
            Self::Prepare => formatter.write_str("a second run of `--prepare`"),
            Self::Crash(service) => {
                write!(formatter, "a kill of {service} that closes its connections")
            }
        }
    }
}

/// A cure that is about to run.
pub(crate) struct Treatment {
    pub cure: Cure,
    pub lines: Vec<Line>,
    pub limit: Duration,
}

/// What the cluster did after a cure.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Response {
    Works,
    Fails,
    /// The machines cannot have these steps.
    Refused,
    /// The time was up, or the exploration has ended.
    Unfinished,
}

pub(crate) struct Attempt {
    pub cure: Cure,
    pub response: Response,
    pub took: Duration,
    pub trace: Trace,
}
