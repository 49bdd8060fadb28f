//! A fault and a check, as the rules see them. Times are microseconds since 1970, and steps are paths.

use crate::timeline::Period;
use crate::timeline::checks::{CheckProperties, FailureOutput, Timing, Viewpoint};
use crate::timeline::traffic::{FaultClass, FaultProperties};

/// One fault, and the time in which it was in force.
pub(crate) struct FaultSpan {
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
    pub properties: FaultProperties,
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
        self.groups
            .iter()
            .flatten()
            .any(|member| member == instance)
    }

    /// For a network fault: whether it acts on the link between two instances.
    pub(super) fn lies_between(&self, a: &str, b: &str) -> bool {
        let side = |name| {
            self.groups
                .iter()
                .position(|group| group.iter().any(|member| member == name))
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

pub(crate) struct Observation {
    pub step: Vec<usize>,
    pub viewpoint: Viewpoint,
    pub timing: Timing,
    pub began: u64,
    pub ended: u64,
    /// Set if the check said no. Its output is kept only if it was expected to fail.
    pub failure: Option<FailureOutput>,
    pub properties: CheckProperties,
}
