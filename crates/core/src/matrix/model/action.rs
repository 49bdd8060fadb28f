//! The released form of an action. These types cannot grow; `compat` converts them to the steps.

use std::collections::BTreeMap;
use std::time::Duration;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::fault::{Chaos, Fault};
use super::heartbeat::Heartbeat;
use super::workload::Workload;

/// What a step does.
#[derive(Clone, Debug, PartialEq)]
pub enum Action {
    /// Makes the member now.
    Create,
    /// Runs its provisioner.
    Converge,
    /// Prepares it for its verifier.
    Setup,
    /// Runs its verifier.
    Verify,
    Destroy,
    /// Runs a command on the member.
    Exec {
        /// The command line; may hold expressions.
        command: String,
        /// Variables of the command; values may hold expressions.
        environment: BTreeMap<String, String>,
        /// What must come of it.
        expect: Expect,
    },
    /// Runs a command on the workstation.
    Run {
        /// The command line; may hold expressions.
        command: String,
        /// Working directory, relative to the project.
        cwd: Option<String>,
        /// Variables; values may hold expressions.
        environment: BTreeMap<String, String>,
    },
    /// Polls until a condition holds.
    Wait {
        condition: Condition,
        /// Pause between two looks.
        interval: Duration,
    },
    /// Breaks something, or switches a member.
    Fault {
        fault: Fault,
        /// For so long, after which it is undone; none: until it is healed.
        lasts: Option<Duration>,
    },
    /// Undoes all faults but those of power: those of the members that it names, else all.
    Heal,
    /// Saves all disks of the cluster under this name.
    Snapshot(String),
    /// Brings the cluster back to the snapshot of this name.
    Restore(String),
    /// Sets faults by chance.
    Chaos(Chaos),
    /// Asks over and over while other steps run.
    Heartbeat(Heartbeat),
    /// Runs a client, and checks its history.
    Workload(Workload),
    /// Pauses for this time.
    Sleep(Duration),
    /// Copies these paths of the member to the files of the run.
    Fetch(Vec<String>),
    /// Asks a person this question, which may be empty.
    Approve(String),
    /// Installs the member's host again.
    Reinstall(Settings),
}

/// The content of [`Action::Reinstall`]. Its name is a part of stored hashes.
#[derive(Clone, Debug, PartialEq)]
pub struct Settings;

/// An action, a block of steps or a phase by its name, as events have it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[allow(missing_docs, reason = "the entry says what each is")]
pub enum ActionKind {
    Create,
    Converge,
    Setup,
    Verify,
    Destroy,
    Exec,
    Run,
    Wait,
    Sleep,
    Stop,
    Start,
    Kill,
    Reboot,
    Pause,
    Resume,
    Partition,
    Heal,
    Delay,
    Drop,
    Duplicate,
    Reorder,
    Corrupt,
    Limit,
    Reset,
    Dns,
    Clock,
    Fill,
    Stress,
    Fault,
    Fetch,
    Snapshot,
    Restore,
    Gossip,
    LateGossip,
    Concurrent,
    Steps,
    During,
    Rolling,
    Heartbeat,
    Workload,
    Chaos,
    Disk,
    Approve,
    Reinstall,
}

/// What must come of a command.
#[derive(Clone, Debug, Default, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct Expect {
    /// The exit code with which the command must end.
    pub exit_code: i32,
    /// Standard output contains this; may hold expressions.
    pub contains: Option<String>,
    /// Standard output matches this regular expression.
    pub matches: Option<String>,
}

/// What `wait` waits for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Condition {
    /// The member accepts connections on this port.
    Port(u16),
    /// A GET answers with a status below 400, or with `status` and `body` where given.
    Http {
        /// URL, or a path of the member (`/health`, `:8080/health`); may hold expressions.
        url: String,
        /// The status asked for.
        status: Option<u16>,
        /// The body matches this regular expression.
        body: Option<String>,
    },
    /// This command exits with 0 on the member; may hold expressions. Empty: the health check of a
    /// service.
    Command(String),
    /// This file exists on the member; may hold expressions.
    File(String),
    /// A line of this file on the member matches.
    Log {
        /// Path on the member; may hold expressions. Empty: the output of a service.
        file: String,
        matches: String,
    },
}

impl Condition {
    /// Whether it asks for the health or the output of a service.
    pub fn is_of_service(&self) -> bool {
        matches!(self, Self::Command(text) | Self::Log { file: text, .. } if text.is_empty())
    }
}
