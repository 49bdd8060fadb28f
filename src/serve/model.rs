//! The bodies of the API. Their comments become the descriptions in `/openapi.json`.

use banquet_core::matrix::Form;
use banquet_core::plan::Command;
use banquet_core::record::Provenance;
use banquet_core::state::{Broken, Impact};
use banquet_core::verdict::{Counts, Verdict};
use clap::ValueEnum;
use jiff::Timestamp;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// A command that the server can run.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema, ValueEnum,
)]
#[serde(rename_all = "snake_case")]
pub enum RunCommand {
    #[default]
    Test,
    Create,
    Converge,
    Setup,
    Verify,
    Destroy,
    Heal,
}

impl RunCommand {
    /// `converge` runs waits, and can require idempotence.
    pub fn has_checks(self) -> bool {
        matches!(self, Self::Test | Self::Converge | Self::Verify)
    }

    pub fn word(self) -> &'static str {
        Command::from(self).word()
    }
}

impl From<RunCommand> for Command {
    fn from(command: RunCommand) -> Self {
        match command {
            RunCommand::Test => Self::Test,
            RunCommand::Create => Self::Create,
            RunCommand::Converge => Self::Converge,
            RunCommand::Setup => Self::Setup,
            RunCommand::Verify => Self::Verify,
            RunCommand::Destroy => Self::Destroy,
            RunCommand::Heal => Self::Heal,
        }
    }
}

/// When `test` destroys the machines.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum Destroy {
    Passing,
    Always,
    Never,
}

/// A run to queue.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct NewRun {
    pub command: RunCommand,
    /// Names or regular expressions, as on the command line. The default is all.
    #[serde(default)]
    #[schemars(extend("maxItems" = 1000, "items" = {
        "type": "string", "minLength": 1, "maxLength": 255,
        "not": {"pattern": "\\.\\.|[\\x00-\\x1f]"},
    }))]
    pub names: Vec<String>,
    /// As `--destroy`. Only `test` uses it.
    #[serde(default)]
    pub destroy: Option<Destroy>,
    /// As `--gate`, for `test`, `verify` and `converge`. The other commands have no checks.
    #[serde(default)]
    pub gate: bool,
}

/// The answer to a step `approve`.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct NewDecision {
    /// False refuses, which fails the run.
    pub approved: bool,
    /// It is stored in the record.
    #[serde(default)]
    #[schemars(length(max = 1000))]
    pub comment: Option<String>,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
pub struct ProjectView {
    /// The name of its directory. At a site, `NAME@SITE`.
    pub name: String,
    /// Why its configuration cannot be read, or why its site is out of reach.
    pub error: Option<String>,
    /// Absent for a project of this server.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub site: Option<String>,
    /// Absent unless its site is out of reach.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub unreachable_since: Option<Timestamp>,
}

/// A server, as the token of the request sees it.
#[derive(Debug, Serialize, Deserialize, JsonSchema)]
pub struct ServerView {
    pub version: String,
    /// Whether the token is read-only.
    pub read_only: bool,
    /// The names of its own projects.
    pub projects: Vec<String>,
}

/// Another server whose projects this one shows.
#[derive(Clone, Debug, Default, Serialize, JsonSchema)]
pub struct SiteView {
    pub name: String,
    pub url: String,
    /// None until it has answered.
    pub version: Option<String>,
    /// Why its runs can only be watched.
    pub read_only_reason: Option<&'static str>,
    /// The time of its last good answer, or else of the start of this server. None while it answers.
    pub unreachable_since: Option<Timestamp>,
    /// Why it is out of reach.
    pub error: Option<String>,
    /// The projects of its last good answer.
    pub projects: Vec<ProjectView>,
}

/// Whole lines of the observations of a run, from `timeline.jsonl`.
#[derive(Debug, Serialize, Deserialize, JsonSchema)]
pub struct TimelinePiece {
    /// Empty if there are no more lines yet.
    pub text: String,
    /// The `offset` of the next piece.
    pub next: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum ClusterKind {
    Cluster,
    /// An instance that no multisuite has. It is its only member.
    Instance,
}

/// A cluster, as the files in `.kitchen` describe it. No driver is asked.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct ClusterView {
    pub name: String,
    pub kind: ClusterKind,
    /// `not_created`, `created`, or `busy` while a process works on it.
    pub state: String,
    pub last_step: Option<String>,
    pub last_error: Option<String>,
    pub members: Vec<Member>,
    /// The faults in force.
    pub faults: Vec<FaultView>,
}

#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct Member {
    pub name: String,
    pub suite: String,
    pub driver: String,
    /// `not_created`, `created`, `converged`, `set_up`, `verified` or `unknown`.
    pub state: String,
    pub last_error: Option<String>,
}

impl Member {
    pub const NOT_CREATED: &str = "not_created";

    pub fn state_after(action: Option<&str>) -> String {
        match action {
            None | Some("destroy") => Self::NOT_CREATED.into(),
            Some(action) => Form::named(action)
                .and_then(|it| it.done)
                .unwrap_or("unknown")
                .replace(' ', "_"),
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum FaultKind {
    /// The members are off or frozen.
    Power,
    /// The groups cannot reach each other.
    Partition,
    /// Packets are late, lost or changed.
    Network,
    /// A process, a disk, a clock, or whatever a fault of the project affects.
    Other,
}

#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct FaultView {
    /// The step that set it.
    pub step: String,
    pub kind: FaultKind,
    /// The members. A fault between members has several groups.
    pub groups: Vec<Vec<String>>,
    pub since: Timestamp,
}

impl From<&Broken> for FaultView {
    fn from(fault: &Broken) -> Self {
        Self {
            step: fault.step.clone(),
            kind: match fault.fault.impact {
                Impact::Off | Impact::Paused => FaultKind::Power,
                Impact::Links if fault.is_partition() => FaultKind::Partition,
                Impact::Links => FaultKind::Network,
                Impact::At(_) => FaultKind::Other,
            },
            groups: fault.groups.clone(),
            since: fault.since,
        }
    }
}

#[derive(Debug, Serialize, JsonSchema)]
pub struct ClusterDetail {
    #[serde(flatten)]
    pub cluster: ClusterView,
    /// From the records of its last runs, the oldest first.
    pub transitions: Vec<Transition>,
}

/// A change of a member's state.
#[derive(Debug, Serialize, JsonSchema)]
pub struct Transition {
    pub at: Timestamp,
    pub run: String,
    pub member: String,
    /// None if no record has the earlier state.
    pub from: Option<String>,
    /// A state of a member, `failed`, or `faulted` while a fault is in force.
    pub to: String,
    /// The step or the action.
    pub cause: String,
}

#[derive(Debug, Serialize, Deserialize, JsonSchema)]
pub struct PlanView {
    pub name: String,
    pub command: RunCommand,
    /// As `kitchen plan` prints it.
    pub text: String,
    pub needs_approval: bool,
    pub warnings: Vec<String>,
    /// Why it cannot run.
    pub obstacles: Vec<String>,
}

#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "snake_case")]
pub enum Status {
    #[default]
    Queued,
    Running,
    Passed,
    /// It has failed, or was refused before it began.
    Failed,
    /// A person has stopped it, or a newer push has replaced it.
    Cancelled,
    /// Its process or the server was ended, or its commit could not be fetched.
    Interrupted,
    /// Its record is damaged, or has a newer format.
    Unreadable,
}

impl Status {
    pub fn is_final(self) -> bool {
        !matches!(self, Self::Queued | Self::Running)
    }

    pub fn word(self) -> &'static str {
        match self {
            Self::Queued => "queued",
            Self::Running => "running",
            Self::Passed => "passed",
            Self::Failed => "failed",
            Self::Cancelled => "cancelled",
            Self::Interrupted => "interrupted",
            Self::Unreadable => "unreadable",
        }
    }
}

/// How much the result of a run proves.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Strength {
    /// Whether a weak or flaky pass fails it. None if a record of an earlier release does not tell.
    pub gate: Option<bool>,
    /// The options that leave out a part of the test, such as `--until 2`.
    pub partial: Vec<String>,
    /// Whether it has passed with warnings.
    pub weak: bool,
    /// The number of weak passes. The verdict has their texts.
    pub warnings: usize,
    /// Whether something passed only after a retry.
    pub flaky: bool,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
pub struct RunSummary {
    /// `kitchen report` takes it too.
    pub id: String,
    pub status: Status,
    #[serde(flatten)]
    pub strength: Strength,
    /// From the header of its record.
    pub tested: Option<Provenance>,
    pub command: String,
    /// The fields of the request that its command does not use.
    #[serde(default)]
    pub ignored: Vec<String>,
    /// The name of the token that has cancelled it.
    pub cancelled_by: Option<String>,
    /// The id of the run that it repeats.
    pub repeats: Option<String>,
    /// The id of the run of a newer push, for which it was cancelled.
    pub replaced_by: Option<String>,
    /// When the server tries again to fetch its commit.
    pub next_attempt: Option<Timestamp>,
    /// Its clusters and instances. Before it begins, the names that were asked for.
    pub names: Vec<String>,
    /// The name of the token, `USER via TOKEN` from another server, or `webhook`. None for a run from the
    /// command line.
    pub by: Option<String>,
    /// The commit that a webhook has named.
    pub commit: Option<String>,
    pub queued: Option<Timestamp>,
    pub started: Option<Timestamp>,
    pub seconds: Option<f64>,
    /// None until the run has ended.
    pub tests: Option<Counts>,
    /// The steps that wait for a person now.
    pub pending_approvals: Vec<PendingApproval>,
    /// What no verdict explains, such as a wrong configuration.
    pub error: Option<String>,
}

#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct PendingApproval {
    pub number: u32,
    pub cluster: String,
    pub question: String,
    pub asked: Timestamp,
}

#[derive(Debug, Serialize, JsonSchema)]
pub struct RunDetail {
    #[serde(flatten)]
    pub summary: RunSummary,
    /// As `kitchen report --format json`, up to now. None without a record.
    #[schemars(with = "Option<Verdict>")]
    pub verdict: Option<serde_json::Value>,
}

#[derive(Debug, Serialize, Deserialize, JsonSchema)]
pub struct RunPage {
    /// The newest first.
    pub runs: Vec<RunSummary>,
    pub total: usize,
    /// The `offset` of the next page. None on the last one.
    pub next: Option<usize>,
}

/// What a delivery of a webhook has caused.
#[derive(Debug, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum Receipt {
    /// The run that was queued.
    Id(String),
    /// Why nothing runs.
    Ignored(String),
}
