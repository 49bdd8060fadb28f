//! The traits by which the engine runs steps, faults and blocks.

use std::any::Any;
use std::sync::Arc;

use banquet_macros::async_trait;
use banquet_sdk::State;
use serde::Serialize;
use serde_json::Value;

use super::handles::{FaultTarget, Machine, StepContext};
use crate::event::{Cause, Failure, Outcome};
use crate::matrix::{Form, StepNode};
use crate::plan::{Describe, DescribeBlock, DescribeFault};
use crate::run::engine::node::RunNode;
use crate::run::engine::scope::Scope;
use crate::run::fault::link_effect::LinkEffect;
use crate::state::{Impact, Site, StoredFault};
use crate::timeline::members::Harm;
use crate::verdict::rules::Viewpoint;

#[async_trait]
pub(crate) trait Execute: Describe + ToJson + Any {
    /// Does one attempt. The engine handles retries, rounds and `expect_failure`, and drops the future
    /// at the time limit. A check that finds a wrong result returns [`Failure::verdict`].
    async fn run(&self, cx: StepContext<'_>) -> Result<(), Failure>;

    /// For an action of Test Kitchen: the work between its hooks. Commands call it without a step.
    async fn perform(&self, machine: &Machine<'_>, _state: &mut State) -> Result<(), Failure> {
        let word = machine.work.action.form.word;
        Err(Failure::new(
            Cause::Internal,
            format!("{word} is not an action of an instance"),
        ))
    }

    /// For a step that watches: runs before its block, so that its first sample is not late.
    async fn prepare(&self, _cx: StepContext<'_>) {}

    /// For a check: where it looks from, and at whom. This decides which faults it can meet.
    fn viewpoint(&self, cx: StepContext<'_>) -> Viewpoint {
        cx.own_viewpoint()
    }
}

/// A fault on one member. The engine stores the value before it calls `set`, and reads it back to
/// call `undo`, perhaps in another process.
#[async_trait]
pub(crate) trait Fault: DescribeFault + StoredKind + ToJson + Any {
    async fn set(&self, target: &FaultTarget<'_>) -> Result<(), Failure>;

    /// Must also succeed if `set` has not run, or only in part.
    async fn undo(&self, target: &FaultTarget<'_>) -> Result<(), Failure>;

    /// The first word of its step.
    fn word(&self) -> &str {
        self.kind()
    }

    /// The part of its value that `undo` needs. It is stored unmasked.
    fn stored_keys(&self) -> Value {
        self.to_json()
    }

    /// For messages: the user's command that undoes it.
    fn undo_command(&self) -> Option<&str> {
        None
    }

    /// The value for this member, if that depends on its suite or on expressions.
    fn bind(&self, _machine: &Machine<'_>) -> Result<Option<Box<dyn Fault>>, Failure> {
        Ok(None)
    }

    /// Runs before the fault is stored, so it must change nothing on the member.
    async fn prepare(&self, _target: &FaultTarget<'_>) -> Result<(), Failure> {
        Ok(())
    }

    /// Runs after the last step if the fault is still in force, and calls [`FaultTarget::report_miss`] if it
    /// has stopped acting. A fault that ends earlier checks this in `undo`.
    async fn confirm(&self, _target: &FaultTarget<'_>) -> Result<(), Failure> {
        Ok(())
    }

    /// Runs if the member has booted while the fault is in force.
    async fn after_boot(&self, _target: &FaultTarget<'_>) -> Result<(), Failure> {
        Ok(())
    }

    /// For a repair: whether its step waits until the member is `ready`.
    fn awaits_ready(&self) -> bool {
        true
    }

    /// Whether a service gets it only after those that it depends on.
    fn follows_dependencies(&self) -> bool {
        false
    }

    /// Its name in reports, if its step is written as `text`.
    fn label(&self, text: &str) -> String {
        text.into()
    }

    /// Whether commands set it. It is then undone at once if `set` fails.
    fn uses_commands(&self) -> bool {
        self.impact().site().is_some()
    }

    /// Whether it is refused for a service without a shell, before it is stored.
    fn needs_shell(&self) -> bool {
        self.uses_commands()
    }

    /// Decides which changes of its members the verdict excuses while it is in force.
    fn harm(&self) -> Harm {
        match self.impact() {
            _ if self.freezes() => Harm::Freezes,
            Impact::Off | Impact::Paused => Harm::SwitchesOff,
            Impact::Links => self.link_effect().unwrap_or_default().harm(),
            Impact::At(Site::Processes) => Harm::Kills,
            Impact::At(Site::Load | Site::System) => Harm::Starves,
            Impact::At(Site::Member | Site::Workstation) => Harm::Any,
        }
    }

    fn fills_volumes(&self) -> bool {
        false
    }

    /// For a fault of links: its part in the rules of its members.
    fn link_effect(&self) -> Option<LinkEffect> {
        None
    }
}

/// The name under which the record of a cluster has a fault. `steps!` implements it for declared faults.
pub(crate) trait StoredKind {
    fn kind(&self) -> &'static str;
}

/// The values of the keys of a step, a fault or a block. Deriving `Serialize` implements it.
pub(crate) trait ToJson {
    fn to_json(&self) -> Value;
}

impl<T: Serialize> ToJson for T {
    fn to_json(&self) -> Value {
        serde_json::json!(self)
    }
}

impl StoredFault {
    pub(crate) fn new(fault: &dyn Fault, tag: &str) -> Self {
        Self {
            kind: fault.kind().into(),
            keys: fault.stored_keys(),
            tag: tag.into(),
            impact: fault.impact(),
        }
    }
}

impl<T: Fault> From<T> for Box<dyn Fault> {
    fn from(fault: T) -> Self {
        Box::new(fault)
    }
}

#[async_trait]
pub(crate) trait ExecuteBlock: DescribeBlock + ToJson + 'static {
    async fn run(&self, cx: BlockContext<'_>) -> Result<(), Failure>;

    /// The block that it becomes if a command leaves out the children that are `None`. By default it stays the same.
    fn keep_children(&self, _kept: &[Option<StepNode>]) -> Option<Remainder> {
        None
    }
}

pub(crate) type Remainder = (&'static Form, Arc<dyn ExecuteBlock>);

#[derive(Clone, Copy)]
pub(crate) struct BlockContext<'a> {
    pub run: &'a dyn RunNode,
    pub steps: &'a [StepNode],
    /// One for each of `steps`.
    pub scopes: &'a [Scope],
    /// The scope of the block itself.
    pub scope: &'a Scope,
}

impl BlockContext<'_> {
    /// Runs the child at `index`. Fails if it fails, or if the block has been cancelled meanwhile.
    pub async fn run_step(self, index: usize) -> Result<(), Failure> {
        match self.run.node(&self.steps[index], &self.scopes[index]).await {
            Outcome::Failed(failure) => Err(failure),
            _ if self.scope.cancel.is_cancelled() => Err(Failure::interrupted()),
            _ => Ok(()),
        }
    }
}
