//! One line of the timeline. A new kind of observation is a variant of [`Observed`].

use serde::{Deserialize, Serialize};

use super::checks::{Check, Fact};
use super::growth::Growth;
use super::members::{Means, MemberChange};
use super::outline::{Outline, StepOutline};
use super::service::{Availability, NamedOperation, Repetitions};
use super::traffic::{
    FaultClass, FaultProperties, FaultTotal, FlowTotal, LocalTest, TrafficPeriod,
};
use super::units::UnitEnd;
use super::work::WorkReport;

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Entry {
    /// Microseconds since 1970, on the clock of the job.
    pub at: u64,
    /// Empty outside of steps.
    #[serde(default)]
    pub step: Vec<usize>,
    #[serde(flatten)]
    pub observed: Observed,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum Observed {
    Plan(Box<Outline>),
    Step(StepOutline),
    /// Only for a step or block that accepts `member-down`.
    StepEnded {
        began: u64,
    },
    /// The kitchen did not run from `began` until the time of the entry.
    Stall {
        began: u64,
    },
    Availability(Box<Availability>),
    Repetitions(Box<Repetitions>),
    Work(Box<WorkReport>),
    /// Of the leaks of one step, the one that explains the others comes first.
    Growth(Box<Growth>),
    /// The operations by which the check of a workload shows its failure.
    NamedOperations {
        operations: Vec<NamedOperation>,
    },
    Member(MemberChange),
    Traffic(TrafficPeriod),
    Flow(FlowTotal),
    Fault(FaultTotal),
    LocalTest(LocalTest),
    /// A member has ended after a step asked it to.
    Shutdown {
        member: String,
        request: String,
        took: u64,
        exit_code: Option<i64>,
        forced_by: Option<String>,
        /// Whether the step has `graceful`.
        #[serde(default)]
        is_checked: bool,
    },
    /// A member has come back at another address.
    Moved {
        member: String,
    },
    /// The traffic of a member cannot be counted.
    NotMeasured {
        member: String,
        reason: String,
    },
    /// The traffic of a member counts as that of `owner`, whose network stack it uses.
    SharedNetwork {
        member: String,
        owner: String,
    },
    /// A member is a service of Compose, and has these instances in its `depends_on`.
    Service {
        member: String,
        depends_on: Vec<String>,
    },
    Check(Box<Check>),
    /// The attempt of this step has failed, so its checks prove nothing.
    Discarded {
        began: u64,
    },
    Fact {
        fact: Fact,
    },
    /// A fault is in force, or a converge runs. Spans are numbered from 0.
    SpanBegan {
        text: String,
        class: FaultClass,
        groups: Vec<Vec<String>>,
        properties: FaultProperties,
    },
    /// The kitchen begins to undo the fault.
    SpanEnding {
        index: usize,
    },
    SpanEnded {
        index: usize,
    },
    /// A step or fault acts on these instances. Without any, it is a command of the workstation.
    ActionBegan {
        members: Vec<String>,
        means: Means,
    },
    ActionEnded {
        members: Vec<String>,
        means: Means,
    },
    ReadyHeld {
        member: String,
    },
    /// A `wait` for this port has passed.
    PortAnswered {
        member: String,
        port: u16,
    },
    /// One member is seen as a client of another for the first time.
    Connected {
        from: String,
        to: String,
    },
    Unit(UnitEnd),
    /// `down` has the units that have failed, or wait for their restart.
    UnitsRead {
        member: String,
        down: Vec<String>,
    },
    UnitsNotRead {
        member: String,
    },
    /// The run has only warned that no test has run, which ends a gate at once.
    Tolerated {
        message: String,
    },
    /// A verify has passed without a test of this instance.
    NotTested {
        member: String,
    },
    /// A verifier has not run some of its tests.
    TestsLeftOut {
        message: String,
        help: String,
    },
    /// The driver could not prepare the image of this instance, and has used it as it is.
    NotPrepared {
        member: String,
        reason: String,
    },
    /// A step begins to choose among these faults and instances.
    FaultsListed {
        faults: Vec<String>,
        members: Vec<String>,
        /// A seed whose schedule has all faults, if that of the step lacks one.
        better_seed: Option<u64>,
    },
    /// It sets one of these faults on this instance for the first time.
    FaultTried {
        fault: String,
        member: String,
    },
    /// The fault of this step misses a part of its target, or has stopped acting.
    FaultIneffective {
        message: String,
        help: String,
    },
    /// As `FaultIneffective`, if the kitchen only suspects it.
    FaultDoubtful {
        message: String,
        help: String,
    },
    /// The step `text` ends an instance without warning, or only processes of it.
    Killed {
        member: String,
        text: String,
        is_process: bool,
    },
    /// The counter of an instance's disk, before a fault with these settings.
    DiskRequests {
        member: String,
        fault: banquet_sdk::DiskFault,
        count: u64,
    },
    /// What the pass of a workload does not show.
    Caveat {
        text: String,
    },
    /// A service has ended after the last step, too soon after its update.
    ExitAfterUpdate {
        member: String,
        /// Continues the sentence "the service …".
        how: String,
    },
    /// A step begins to move an instance to a release. `changes` is empty if it stays as it is.
    Upgraded {
        member: String,
        release: String,
        changes: Vec<String>,
    },
    /// All steps have passed, and the verdict has read this number of entries.
    Judged {
        lines: usize,
        has_failed: bool,
    },
    /// A kind of a later version.
    #[serde(other)]
    Unknown,
}

impl Observed {
    pub(crate) fn missed_fault(message: String, help: String, is_certain: bool) -> Self {
        if is_certain {
            Self::FaultIneffective { message, help }
        } else {
            Self::FaultDoubtful { message, help }
        }
    }
}
