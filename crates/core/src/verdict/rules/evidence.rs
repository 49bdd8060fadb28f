//! What the checks of a run observed. Times are microseconds since 1970, and steps are paths.

use std::collections::BTreeSet;

use crate::timeline::Period;

#[derive(Clone, Debug, Default)]
pub struct Evidence {
    /// In the order in which they were set.
    pub faults: Vec<FaultSpan>,
    /// One for each attempt of a check that counts.
    pub observations: Vec<Observation>,
    /// Findings that need no other observation, each with its step.
    pub facts: Vec<(Vec<usize>, Fact)>,
}

/// One fault, and the time in which it was in force.
#[derive(Clone, Debug)]
pub struct FaultSpan {
    pub step: Vec<usize>,
    /// The step as written.
    pub text: String,
    pub class: FaultClass,
    /// Names of instances. A partition has several groups.
    pub groups: Vec<Vec<String>>,
    pub from: u64,
    /// When the kitchen began to undo it.
    pub undo_began: Option<u64>,
    /// When it was undone.
    pub until: Option<u64>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FaultClass {
    /// It acts on packets between members.
    Network,
    /// Name servers do not answer.
    Dns,
    /// It acts on machines, processes or disks, or the user wrote it.
    Machine,
    /// Not a fault, but a heartbeat beside it claims that it causes no outage.
    Converge,
}

impl FaultSpan {
    /// Whether something that ran from `began` to `ended` certainly overlapped the fault.
    pub fn overlaps(&self, began: u64, ended: u64) -> bool {
        ended >= self.from && self.certain_end().is_none_or(|until| began <= until)
    }

    /// A machine stays down while it boots. A network works as soon as the first rule is gone.
    pub(super) fn certain_end(&self) -> Option<u64> {
        match self.class {
            FaultClass::Machine | FaultClass::Converge => self.until,
            FaultClass::Network | FaultClass::Dns => self.undo_began.or(self.until),
        }
    }

    pub(super) fn period(&self) -> Period {
        Period::new(self.from, self.certain_end().unwrap_or(u64::MAX))
    }

    pub(crate) fn concerns(&self, instance: &str) -> bool {
        self.groups.iter().flatten().any(|it| it == instance)
    }

    /// For a network fault: whether it acts on the link between two instances.
    pub(super) fn lies_between(&self, a: &str, b: &str) -> bool {
        let side = |name| {
            self.groups
                .iter()
                .position(|group| group.iter().any(|it| it == name))
        };
        a != b
            && match (side(a), side(b)) {
                (from, to) if self.groups.len() == 1 => from.or(to).is_some(),
                (Some(from), Some(to)) => from != to,
                _ => false,
            }
    }

    /// Whether the kitchen had begun to undo the fault at `moment`.
    pub fn had_ended(&self, moment: u64) -> bool {
        self.undo_began
            .or(self.until)
            .is_some_and(|end| end < moment)
    }
}

#[derive(Clone, Debug)]
pub struct Observation {
    pub step: Vec<usize>,
    pub viewpoint: Viewpoint,
    pub timing: Timing,
    pub began: u64,
    pub ended: u64,
    /// Set if the check said no. Its output is kept only if it was expected to fail.
    pub failure: Option<FailureOutput>,
}

/// Where a check looked from, and at whom.
#[derive(Clone, Debug, Default)]
pub struct Viewpoint {
    /// The name of an instance; `None` for the workstation.
    pub observer: Option<String>,
    /// The instance that was asked, if the kitchen knows it.
    pub target: Option<String>,
    /// Whether the check only opens a connection, so that no backend of the target matters.
    pub only_connects: bool,
}

/// Which moments of an observation decided its result.
#[derive(Clone, Debug, PartialEq, Eq)]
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

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct FailureOutput {
    pub exit_code: Option<i32>,
    /// The end of both output streams.
    pub text: String,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Fact {
    LoopbackOnly {
        member: String,
        port: u16,
    },
    StaleLogLine {
        member: String,
        file: String,
    },
    StaleReads(String),
    /// `observer` is `heartbeat` or `workload`.
    EndedEarly {
        observer: &'static str,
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
