//! The parts of the plan that the verdict needs. A timeline begins with them, so that it can be judged alone.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::matrix::{WarningCode, WeakPass};

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Outline {
    /// The keys are the names of instances.
    pub members: BTreeMap<String, MemberOutline>,
    /// The codes of the warnings that the multisuite accepts.
    pub accepted: Vec<String>,
    /// The weak passes that the plan alone has shown.
    pub warnings: Vec<WeakPass>,
    /// Whether no warning fails the run unless it is a gate, as outside of multisuites.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub only_warns: bool,
    /// Whether the run leaves out steps, or uses the machines of an earlier one.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_partial: bool,
    /// The keys are paths. Each step has a line of its own in the file.
    #[serde(skip)]
    pub steps: BTreeMap<Vec<usize>, StepOutline>,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct MemberOutline {
    pub suite: String,
    /// Whether the kitchen starts its service again after a fault.
    pub restarts_service: bool,
    /// Whether a step creates or destroys it.
    pub may_be_absent: bool,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct StepOutline {
    pub word: String,
    pub title: String,
    pub accepted: Vec<String>,
    pub traits: Vec<Trait>,
    /// For a block: the number of its first children that end with the others.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub background: Option<usize>,
    /// For a step that must fail, or is in a block that must.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub command: Option<Box<CommandFacts>>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Trait {
    /// Its children are meant to overlap in time.
    Parallel,
    /// Each of its children is a test of its own.
    EqualBranches,
    Check,
    /// It runs a command once, and demands only the exit code 0.
    PlainCommand,
    /// It sets one fault that ends with it, like a reboot.
    MomentaryFault,
    MustFail,
    /// Its `expect_failure` says how it must fail.
    FailureReason,
}

impl StepOutline {
    pub fn has(&self, wanted: Trait) -> bool {
        self.traits.contains(&wanted)
    }
}

impl Outline {
    /// Whether the step at `path`, a block around it or the multisuite accepts this warning.
    pub fn accepts(&self, code: WarningCode, path: &[usize]) -> bool {
        let steps = (1..=path.len()).filter_map(|end| self.steps.get(&path[..end]));
        let mut accepted = steps.flat_map(|step| &step.accepted).chain(&self.accepted);
        accepted.any(|name| name == code.name())
    }

    pub(crate) fn step_has(&self, path: &[usize], wanted: Trait) -> bool {
        self.steps.get(path).is_some_and(|step| step.has(wanted))
    }

    pub(crate) fn suite_of<'a>(&'a self, instance: &'a str) -> &'a str {
        self.members
            .get(instance)
            .map_or(instance, |member| &member.suite)
    }

    /// Whether the suites of two instances differ only in their numbers, as web1 and web2 do.
    pub(crate) fn are_alike<'a>(&'a self, first: &'a str, second: &'a str) -> bool {
        let stem = |name| {
            self.suite_of(name)
                .trim_end_matches(|last: char| last.is_ascii_digit())
        };
        stem(first) == stem(second)
    }

    /// Whether a block such as `during` holds the step at `path`.
    pub(crate) fn is_in_background_block(&self, path: &[usize]) -> bool {
        let mut blocks = (1..path.len()).filter_map(|end| self.steps.get(&path[..end]));
        blocks.any(|block| block.background.is_some())
    }

    /// Whether the two steps are in branches of a block that overlap in time.
    pub(crate) fn run_side_by_side(&self, first: &[usize], second: &[usize]) -> bool {
        let depth = first
            .iter()
            .zip(second)
            .take_while(|(one, other)| one == other)
            .count();
        let (Some(one), Some(other)) = (first.get(depth), second.get(depth)) else {
            return false;
        };
        self.steps.get(&first[..depth]).is_some_and(|block| {
            block.has(Trait::Parallel)
                && block
                    .background
                    .is_none_or(|count| *one.min(other) <= count)
        })
    }
}

/// The properties of a check's command or URL that can explain its failure.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct CommandFacts {
    pub misspelt_expression: Option<String>,
    /// A host that it connects to, and that looks like a member but is none.
    pub unknown_host: Option<String>,
    /// Whether its exit code may be that of curl.
    pub runs_curl: bool,
    pub named_suites: Vec<String>,
}
