//! The steps of an experiment, each with its purpose.

use super::step::Step;

/// The purpose of a step, which decides what its failure means. They are in the order of a script.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::explore) enum Phase {
    /// The user's own steps, and the creation of the machines.
    Setup,
    /// The wait for the ports of new machines.
    Ports,
    /// The command of `--prepare`.
    Prepare,
    /// Shows that the cluster works before the fault.
    Health,
    /// Shows that the check does not fail by itself.
    Control,
    Fault,
    /// Runs while the fault is in force.
    Watch,
    Repair,
    Recovery,
    Return,
    /// Applies the rules about the work of `--write`.
    Audit,
}

#[derive(Clone, Debug)]
pub(in crate::explore) struct Line {
    pub phase: Phase,
    /// Counts the faults of a reproducer that has several, from 0.
    pub round: usize,
    pub comment: String,
    pub step: Step,
}

impl Line {
    pub fn new(phase: Phase, comment: impl Into<String>, step: Step) -> Self {
        Self {
            phase,
            round: 0,
            comment: comment.into(),
            step,
        }
    }
}

pub(in crate::explore) fn needs_memory_volumes<'a>(
    lines: impl IntoIterator<Item = &'a Line>,
) -> bool {
    let mut lines = lines.into_iter();
    lines.any(|line| matches!(line.step, Step::WithFullVolumes(..)))
}

/// One fault. A scenario gives its `faults` and `repairs`, and the rules add the rest.
#[derive(Default)]
pub(in crate::explore) struct Script {
    pub faults: Vec<Step>,
    /// Runs between the faults and the repairs, if there are repairs.
    pub watch: Option<Line>,
    pub repairs: Vec<Step>,
    pub aftermath: Vec<Line>,
}

impl Script {
    pub fn new(faults: impl Into<Vec<Step>>, repairs: impl Into<Vec<Step>>) -> Self {
        Self {
            faults: faults.into(),
            repairs: repairs.into(),
            ..Self::default()
        }
    }
}
