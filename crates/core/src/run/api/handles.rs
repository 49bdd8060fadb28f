//! The values that the engine passes to steps and faults. The files beside this one have their methods.

use std::sync::{Arc, OnceLock};

use banquet_sdk::Status;

use crate::event::Failure;
use crate::matrix::Step;
use crate::run::engine::job::Job;
use crate::run::engine::scope::Scope;
use crate::run::engine::work::Work;
use crate::run::members::member::Member;

/// One attempt of a step.
#[derive(Clone, Copy)]
pub(crate) struct StepContext<'a> {
    pub(in crate::run) job: &'a Job<'a>,
    pub step: &'a Arc<Step>,
    pub scope: &'a Scope,
}

/// One member, with the settings that apply to the current step.
#[derive(Clone)]
pub(crate) struct Machine<'a> {
    pub(in crate::run) job: &'a Job<'a>,
    pub member: &'a Member,
    pub work: Arc<Work>,
    pub scope: &'a Scope,
}

/// The member on which a fault is set or undone.
pub(crate) struct FaultTarget<'a> {
    pub machine: Machine<'a>,
    /// The step that sets the fault, as written.
    pub text: &'a str,
    /// A unique name for the fault's own files and processes. `undo` gets the same one as `set`.
    pub tag: &'a str,
    /// Whether `undo` should start a service again. False before a destroy, and if `set` has failed.
    pub may_restart: bool,
    /// Set if the engine has just asked the driver.
    pub(in crate::run) known_status: Option<Status>,
    /// Takes a failure with which the step ends, although the fault is set and undone as usual.
    pub(in crate::run) late_failure: Option<&'a OnceLock<Failure>>,
}

impl<'a> Machine<'a> {
    /// With the member's own settings.
    pub(in crate::run) fn new(job: &'a Job<'a>, member: &'a Member, scope: &'a Scope) -> Self {
        let work = Arc::new(Work::plain(&member.instance, job.task));
        Self {
            job,
            member,
            work,
            scope,
        }
    }
}

impl<'a> FaultTarget<'a> {
    pub(in crate::run) fn new(machine: Machine<'a>, text: &'a str, tag: &'a str) -> Self {
        Self {
            machine,
            text,
            tag,
            may_restart: true,
            known_status: None,
            late_failure: None,
        }
    }
}
