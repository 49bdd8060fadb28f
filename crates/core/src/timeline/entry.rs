//! One line of the timeline. A new kind of observation is a variant of [`Observed`].

use serde::Serialize;

use super::members::MemberChange;
use super::service::{Availability, NamedOperation, Repetitions};
use super::traffic::{CheckProperties, FaultTotal, FlowTotal, LocalTest, TrafficPeriod};

#[derive(Clone, Debug)]
pub(crate) struct Entry {
    /// Microseconds since 1970, on the clock of the job.
    pub at: u64,
    /// Empty outside of steps.
    pub step: Vec<usize>,
    pub observed: Observed,
}

#[derive(Clone, Debug, Serialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub(crate) enum Observed {
    /// The kitchen did not run from `began` until the time of the entry.
    Stall {
        began: u64,
    },
    Availability(Box<Availability>),
    Repetitions(Box<Repetitions>),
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
    /// One attempt of a check has a result.
    Check {
        began: u64,
        /// Not stored, because the hash of a command could betray a secret in it.
        #[serde(skip)]
        properties: CheckProperties,
        /// An instance, or `None` for the workstation.
        observer: Option<String>,
        /// The instance that was asked, if it is known.
        target: Option<String>,
        passed: bool,
    },
    /// A verify has passed without a test of this instance.
    NotTested {
        member: String,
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
}
