//! The steps of an experiment, each with its purpose.

use serde_json::{Value, json};

pub(crate) const FILL_VOLUMES: &str = "fill-volumes";

/// The purpose of a step, which decides what its failure means. They are in the order of a script.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Phase {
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

impl Phase {
    pub fn line(self, step: Value) -> Line {
        Line {
            phase: self,
            round: 0,
            comment: String::new(),
            step,
            block: Block::Unchanged,
        }
    }

    pub fn lines(self, steps: impl IntoIterator<Item = Value>) -> Vec<Line> {
        steps.into_iter().map(|step| self.line(step)).collect()
    }
}

#[derive(Clone, Debug)]
pub(crate) struct Line {
    pub phase: Phase,
    /// Counts the faults of a reproducer that has several, from 0.
    pub round: usize,
    pub comment: String,
    /// As in a kitchen file. It is null if the cluster has no use for it.
    pub step: Value,
    pub block: Block,
}

/// The lines between the start and the end of the writers become the `steps` of their block.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Block {
    Unchanged,
    Begins,
    Ends,
}

impl Line {
    pub fn explain(self, comment: impl Into<String>) -> Self {
        let comment = comment.into();
        Self { comment, ..self }
    }

    pub fn is_used(&self) -> bool {
        !self.step.is_null() || self.block == Block::Ends
    }
}

/// The map `base` with the entries of the map `more`.
pub(crate) fn with_keys(mut base: Value, mut more: Value) -> Value {
    if let Some((own, more)) = base.as_object_mut().zip(more.as_object_mut()) {
        own.append(more);
    }
    base
}

/// The value of a key that takes one text or a list of them.
pub(crate) fn write_one_or_list(words: &[String]) -> Value {
    match words {
        [only] => json!(only),
        _ => json!(words),
    }
}

pub(crate) fn needs_memory_volumes(lines: &[Line]) -> bool {
    let mut blocks = lines.iter().filter_map(|line| line.step["during"].as_str());
    blocks.any(|step| step.starts_with(FILL_VOLUMES))
}

/// One fault. A scenario gives its `faults` and `repairs`, and the rules add the rest.
#[derive(Default)]
pub(crate) struct Script {
    pub faults: Vec<Value>,
    /// Runs between the faults and the repairs, if there are repairs.
    pub watch: Option<Line>,
    pub repairs: Vec<Value>,
    pub aftermath: Vec<Line>,
}

impl Script {
    pub fn new(faults: impl Into<Vec<Value>>, repairs: impl Into<Vec<Value>>) -> Self {
        Self {
            faults: faults.into(),
            repairs: repairs.into(),
            ..Self::default()
        }
    }
}
