//! The results of checks, and what their steps have noticed.

use std::collections::BTreeSet;

use serde::de::Error;
use serde::{Deserialize, Deserializer, Serialize};

/// One attempt of a check has a result.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Check {
    pub began: u64,
    #[serde(flatten)]
    pub viewpoint: Viewpoint,
    pub passed: bool,
    #[serde(default = "once")]
    pub timing: Timing,
    /// Kept only if the check was expected to fail.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub output: Option<FailureOutput>,
    #[serde(flatten)]
    pub properties: CheckProperties,
}

fn once() -> Timing {
    Timing::Once
}

/// The facts about a check that decide which packets can be its own.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct CheckProperties {
    /// Hashes of what it asks, and of the answer that it demands. Their key is not stored, so they
    /// cannot betray a secret in a command.
    pub identity: Option<(u64, u64)>,
    /// Whether it writes data and reads it back.
    pub has_history: bool,
    /// Whether periods begin and end with it.
    pub is_delimited: bool,
    /// Whether a part of it can run on the workstation, although it has a member.
    pub uses_workstation: bool,
    /// The instances whose addresses or ports it gets from expressions.
    pub peers: Vec<String>,
}

/// Where a check looked from, and at whom.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Viewpoint {
    /// The name of an instance; `None` for the workstation.
    pub observer: Option<String>,
    /// The instance that was asked, if the kitchen knows it.
    pub target: Option<String>,
    /// Whether the check only opens a connection, so that no backend of the target matters.
    pub only_connects: bool,
}

/// Which moments of an observation decided its result.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Timing {
    /// All of it: a command, or a run of tests.
    Once,
    /// Only its last probe: a `wait`.
    LastProbe,
    /// Each request of a heartbeat or workload. It holds the indices of the faults that were in force
    /// during one of them.
    Continuous(BTreeSet<usize>),
    /// `ready` of a suite held after a fault.
    Recovery,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct FailureOutput {
    pub exit_code: Option<i32>,
    /// The end of both output streams.
    pub text: String,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Fact {
    LoopbackOnly {
        member: String,
        port: u16,
    },
    StaleLogLine {
        member: String,
        file: String,
    },
    /// Reads have lacked a value that a later one has.
    StaleReads(String),
    /// The last read lacks a value.
    StaleLastRead(String),
    /// `observer` is `heartbeat` or `workload`.
    EndedEarly {
        // With the full path, serde does not try to borrow it from the input.
        #[serde(deserialize_with = "read_observer")]
        observer: &'static std::primitive::str,
    },
    /// An input of a step that `--resume` skips.
    ChangedInput {
        input: String,
    },
    Flaky {
        attempts: u32,
    },
    /// A check failed, and `allow_failure` let the run go on.
    AllowedFailure,
    /// The steps beside a check ended before it had a result.
    CutOff,
}

fn read_observer<'de, D: Deserializer<'de>>(deserializer: D) -> Result<&'static str, D::Error> {
    let word = String::deserialize(deserializer)?;
    let form = crate::matrix::Form::named(&word);
    Ok(form.ok_or_else(|| D::Error::custom("unknown step"))?.word)
}
