//! Everything that happens, in the past tense. The one source of what a person reads: terminal,
//! log files and reports are made from it.

mod decision;
mod failure;
mod place;
pub(crate) mod seconds;
#[cfg(test)]
mod tests;

use std::time::Duration;

use banquet_sdk::names::RunId;
use banquet_sdk::{Stream, TestCase};
use jiff::Timestamp;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::matrix::{PlatformChoice, WeakPass, phases};
pub use decision::Decision;
pub use failure::{Cause, Failure, FailureKind};

/// The case that stands for tests that were not there, so that reports count a skipped test and
/// never a passed one.
pub const NO_TEST: &str = "no test";

/// The start of the note that precedes the lines of a machine's log. Reports keep those off the terminal.
pub const LOG_NOTE: &str = "the end of ";

/// Something that happened.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct Event {
    pub at: Timestamp,
    /// What happened, with its details.
    #[serde(flatten)]
    pub kind: EventKind,
}

/// Where something happened. Any part may be missing: a `run` step has no instance.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
pub struct Place {
    /// The cluster, or the instance that is worked on by itself.
    pub subject: String,
    /// Name of the instance; none of a step or a cluster as a whole.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub instance: Option<String>,
    /// Path of the step: `[2]` is the second step, `[2, 1]` the first in the block that is second.
    /// Empty outside steps.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub step: Vec<usize>,
}

impl Place {
    /// `==` for each line of output. That calls `memcmp` for empty steps, and their dangling pointers cost
    /// processors with AVX-512 more than the rest of the line's recording.
    pub(crate) fn is_same(&self, other: &Self) -> bool {
        self.subject == other.subject
            && self.instance == other.instance
            && self.step.iter().eq(&other.step)
    }
}

/// How something ended.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum Outcome {
    /// It did what it should.
    Passed,
    /// A block of steps of which the command runs a part (`verify` runs `verify` steps alone): what
    /// ran passed, and these steps were left out. Neither passed nor failed as a whole.
    Partly(Vec<String>),
    /// It passed in an earlier run at this time, and its inputs are the same. Its duration is that of
    /// the earlier run.
    Reused(jiff::Timestamp),
    /// It failed, and was allowed to.
    Allowed(Failure),
    Failed(Failure),
    /// It was not done, for this reason.
    Skipped(String),
}

/// One question of a heartbeat. Times are microseconds here, and seconds and moments in records.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Sample {
    /// Counts from 0.
    pub number: u64,
    /// When it was to be asked; here microseconds since 1970.
    #[serde(with = "seconds::moment")]
    #[schemars(with = "Timestamp")]
    pub planned: u64,
    /// How much later it was asked.
    #[serde(with = "seconds::micros")]
    #[schemars(with = "f64")]
    pub late: u64,
    /// From `planned` to the end of the answer, or until it was given up.
    #[serde(with = "seconds::micros")]
    #[schemars(with = "f64")]
    pub took: u64,
    /// Why it is lost; none: it was answered.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub error: Option<String>,
}

/// A time without answers: from the first lost question to the next that was answered.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Outage {
    /// When its first question was to be asked; here microseconds since 1970.
    #[serde(with = "seconds::moment")]
    #[schemars(with = "Timestamp")]
    pub since: u64,
    /// How long; here in microseconds.
    #[serde(with = "seconds::micros")]
    #[schemars(with = "f64")]
    pub lasted: u64,
    /// How many were lost.
    pub lost: u64,
    /// Why the first one was.
    pub error: String,
    /// The fault that came last before it (`kill web1`).
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub follows: Option<String>,
}

/// What came of a heartbeat. Latencies count from the moment at which a question was to be asked,
/// so that one that had to wait for others shows it; of answers only, here in microseconds.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct HeartbeatSummary {
    /// It counts the operations of a workload. Those with `fail` or `info` count as lost.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub workload: bool,
    /// Questions that were asked.
    pub sent: u64,
    /// Answered as demanded.
    pub answered: u64,
    /// Questions without the demanded answer.
    pub lost: u64,
    /// The median latency.
    #[serde(with = "seconds::micros")]
    #[schemars(with = "f64")]
    pub p50: u64,
    /// The 90th percentile of the latency.
    #[serde(with = "seconds::micros")]
    #[schemars(with = "f64")]
    pub p90: u64,
    /// The 99th percentile of the latency.
    #[serde(with = "seconds::micros")]
    #[schemars(with = "f64")]
    pub p99: u64,
    /// The slowest answer.
    #[serde(with = "seconds::micros")]
    #[schemars(with = "f64")]
    pub max: u64,
    /// The 99th percentile of the time by which requests were sent late.
    #[serde(with = "seconds::micros")]
    #[schemars(with = "f64")]
    pub late_p99: u64,
    /// The longest outage, of all.
    #[serde(default, with = "seconds::micros")]
    #[schemars(with = "f64")]
    pub longest: u64,
    /// In order; at most the first 1000.
    pub outages: Vec<Outage>,
}

#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(tag = "event", rename_all = "snake_case")]
pub enum EventKind {
    /// A run began.
    RunStarted {
        /// Id of the run.
        run: RunId,
        /// Version of the program.
        version: String,
        /// Names of the subjects, in order.
        subjects: Vec<String>,
        /// Names of the platforms that the subjects are on, each once.
        platforms: Vec<String>,
    },
    /// Work on a subject began.
    SubjectStarted {
        subject: String,
        /// The command's word (`test`).
        command: String,
        /// Names of its members.
        members: Vec<String>,
        /// The suite of each member, in the same order.
        suites: Vec<String>,
        /// True for a cluster, false for an instance outside of clusters.
        cluster: bool,
        /// Name of its multisuite; of an instance by itself that of its suite.
        suite: String,
        /// The platform, as the configuration names it (`debian-12`), or the name of a combination.
        platform: String,
        /// The platform of each key, if its multisuite has `platforms`.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        combination: Vec<PlatformChoice>,
        /// All steps of a cluster, each block before the steps in it.
        steps: Vec<Planned>,
        /// What the plan has, in order: actions of all members by their word, numbered steps by
        /// their number. Two runs that have the same items can be compared.
        items: Vec<String>,
    },
    /// A person should know.
    Warned {
        #[serde(flatten)]
        place: Place,
        /// What a person should know.
        message: String,
    },
    /// A check passed without showing what it claims.
    PassedWeakly {
        /// The cluster, or the instance that is worked on by itself.
        subject: String,
        warning: WeakPass,
    },
    /// A step of a multisuite, or a block of them, began.
    StepStarted {
        #[serde(flatten)]
        place: Place,
        /// Its text or name.
        title: String,
        /// Counts from 1.
        attempt: u32,
    },
    /// An attempt of a step or block failed, and there will be another.
    StepRetried {
        #[serde(flatten)]
        place: Place,
        /// Its text or name.
        title: String,
        /// The attempt that failed; counts from 1.
        attempt: u32,
        failure: Failure,
    },
    /// A round of a step or block that is repeated failed, in all its attempts.
    RoundFailed {
        #[serde(flatten)]
        place: Place,
        /// Its text or name, with the round.
        title: String,
        /// Counts from 1.
        round: u32,
        failure: Failure,
    },
    /// A step or block ended.
    StepFinished {
        #[serde(flatten)]
        place: Place,
        /// Its text or name.
        title: String,
        /// Attempts that it took.
        attempts: u32,
        outcome: Outcome,
        /// How long all attempts took.
        #[serde(with = "seconds")]
        #[schemars(with = "f64")]
        duration: Duration,
    },
    /// An action on an instance was given its ids, as Test Kitchen's structured logs and states
    /// have them (lib/kitchen/instance.rb, `ActionRunner`). Comes before `ActionStarted`.
    Attempted {
        #[serde(flatten)]
        place: Place,
        /// The instance's suite.
        suite: String,
        /// The instance's platform.
        platform: String,
        action: String,
        /// Id of this attempt (`last_action_id`).
        action_id: String,
        /// Id of the instance from its creation to its end (`instance_session_id`).
        session: String,
    },
    /// An action on an instance began (`create`, `converge`, …).
    ActionStarted {
        #[serde(flatten)]
        place: Place,
        /// The action, also `gossip` and `late_gossip`.
        action: String,
    },
    /// An attempt of an action on an instance failed, and there will be another.
    ActionRetried {
        #[serde(flatten)]
        place: Place,
        action: String,
        /// What is done to the instance before it (`made anew`, `rebooted`).
        remedy: String,
        failure: Failure,
    },
    /// An action on an instance ended.
    ActionFinished {
        #[serde(flatten)]
        place: Place,
        action: String,
        outcome: Outcome,
        #[serde(with = "seconds")]
        #[schemars(with = "f64")]
        duration: Duration,
    },
    /// A fault is in force.
    FaultSet {
        #[serde(flatten)]
        place: Place,
        /// Number of the fault in its cluster; [`EventKind::FaultHealed`] has the same.
        fault: u64,
        /// The step, as written (`kill web1`).
        what: String,
        /// Names of the instances.
        members: Vec<String>,
        /// From the start of its step until it was in force.
        #[serde(with = "seconds")]
        #[schemars(with = "f64")]
        took: Duration,
    },
    /// A fault was undone.
    FaultHealed {
        #[serde(flatten)]
        place: Place,
        /// Number of the fault in its cluster.
        fault: u64,
        /// The step that set it, as written.
        what: String,
        /// Names of the instances.
        members: Vec<String>,
        /// How long it took to undo.
        #[serde(with = "seconds")]
        #[schemars(with = "f64")]
        took: Duration,
    },
    /// Some questions of a heartbeat were answered or lost.
    HeartbeatSampled {
        #[serde(flatten)]
        place: Place,
        /// In the order in which they ended.
        samples: Vec<Sample>,
    },
    /// A heartbeat ended.
    HeartbeatFinished {
        #[serde(flatten)]
        place: Place,
        /// What came of it.
        summary: HeartbeatSummary,
    },
    /// A file of a member, or the history of a workload, was stored.
    Collected {
        #[serde(flatten)]
        place: Place,
        /// Its absolute path on the workstation.
        path: String,
    },
    /// A test ended.
    TestFinished {
        #[serde(flatten)]
        place: Place,
        case: TestCase,
    },
    /// A line of output.
    Printed {
        #[serde(flatten)]
        place: Place,
        /// The stream that the line was written to.
        stream: Stream,
        /// The line, secrets masked.
        text: String,
    },
    /// Work on a subject ended.
    SubjectFinished {
        subject: String,
        outcome: Outcome,
        #[serde(with = "seconds")]
        #[schemars(with = "f64")]
        duration: Duration,
    },
    /// The run was asked to stop (ctrl-C, SIGTERM).
    Interrupted,
    /// The run ended.
    RunFinished {
        #[serde(with = "seconds")]
        #[schemars(with = "f64")]
        duration: Duration,
        /// What it came to.
        verdict: RunVerdict,
    },
    /// The run is one part of a selection. Follows `run_started`.
    Partitioned { shard: Shard },
    /// A step began to wait for a person.
    ApprovalRequested {
        #[serde(flatten)]
        place: Place,
        /// Counts the questions of the run from 1.
        approval: u32,
        /// It may be empty.
        question: String,
    },
    /// A person answered.
    ApprovalDecided {
        #[serde(flatten)]
        place: Place,
        /// The number of the question.
        approval: u32,
        decision: Decision,
    },
}

/// One of the parts of `--partition`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Shard {
    /// Counts from 1.
    pub number: usize,
    /// The number of parts.
    pub of: usize,
    /// The clusters and instances of all parts together.
    pub subjects: Vec<String>,
}

/// What a run came to.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct RunVerdict {
    /// Whether no subject failed.
    pub passed: bool,
    /// The most important cause of what failed; decides the exit code.
    pub cause: Option<Cause>,
    /// Names of the subjects that failed, in order.
    pub failed: Vec<String>,
    /// Names of the subjects that were not worked on, in order.
    pub skipped: Vec<String>,
}

/// A step of a multisuite, as the plan has it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Planned {
    /// Path of the step: `[2, 1]` is the first in the second block.
    pub step: Vec<usize>,
    /// Its text or name.
    pub title: String,
    /// What it is called among the cases of reports: the same in every run, whatever
    /// became of other steps. Records of earlier versions do not have it.
    #[serde(default)]
    pub case: String,
    /// The word of the step in the file. It differs from `action` only for a fault of the user, whose name it is.
    #[serde(default)]
    pub word: String,
    /// The kind of step or block, such as `verify`, `probe` or `during`. It is `fault` for a fault of the user.
    pub action: String,
    /// Whether its own end is a test: it asks something, must change nothing, or is a block that must
    /// fail.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub checks: bool,
    /// Whether it has `expect_failure`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub expects_failure: bool,
    /// The instance that it acts on.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub instance: Option<String>,
}

impl Outage {
    /// `, after `kill web1``, where a fault came before.
    pub fn cause(&self) -> String {
        match &self.follows {
            Some(fault) => format!(", after `{fault}`"),
            None => String::new(),
        }
    }
}

/// The word for `action` in a line of progress, where gossip is a part of `create`.
pub fn progress_word(action: &str) -> &str {
    match action {
        phases::GOSSIP | phases::LATE_GOSSIP => "create",
        _ => action,
    }
}
