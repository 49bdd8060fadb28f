//! Prepares commands that a step runs on the workstation.

use banquet_sdk::Environment;

use super::handles::StepContext;
use crate::event::Failure;
use crate::reuse::{Marks, Point};
use crate::run::engine::context::{on_workstation, set_step_variables};
use crate::run::engine::scope::Scope;
use crate::run::members::ports::access::{Access, LocalCommand};
use crate::run::requests::serve::with_requests;
use crate::snapshots::Snapshot;
use crate::state::Project;

#[derive(Clone, Copy)]
pub(crate) struct WorkstationService<'a>(pub(super) StepContext<'a>);

impl<'a> WorkstationService<'a> {
    pub fn project(self) -> &'a Project {
        &self.0.job.run.kitchen.project
    }

    /// The variables that describe the cluster, its forwarded ports and `kitchen step`.
    pub fn variables(self) -> Environment {
        let StepContext { job, scope, .. } = self.0;
        let mut variables = on_workstation(job);
        scope.set_port_variables(&mut variables);
        set_step_variables(job, scope, &mut variables);
        variables
    }

    /// Runs `work` with a scope in which a command can call `kitchen step`.
    pub(crate) async fn accept_requests<F: Future<Output = Result<(), Failure>>>(
        self,
        work: impl FnOnce(Scope) -> F,
    ) -> Result<(), Failure> {
        with_requests(self.0.job, self.0.scope, work).await
    }

    /// Runs `work` with a scope that forwards the ports of `command`. For the step's own command, the
    /// engine does this.
    pub(crate) async fn forward_ports<F: Future<Output = Result<(), Failure>>>(
        self,
        command: &str,
        work: impl FnOnce(Scope) -> F,
    ) -> Result<(), Failure> {
        let StepContext { job, scope, .. } = self.0;
        let local = LocalCommand {
            texts: vec![command],
            own: self.0.member().map(|it| &*it.instance),
            ..LocalCommand::default()
        };
        let access = Access::open(job, local, scope).await?;
        let result = work(access.scope.clone()).await;
        access.close(job, result).await
    }

    /// Discards the checkpoints after this step: they cannot bring back its files on the workstation.
    pub(crate) fn forget_checkpoints(self) -> std::io::Result<()> {
        let StepContext { job, scope, .. } = self.0;
        let snapshots = job.run.kitchen.snapshots().of(job.task.subject.name());
        let has_step = |point: Point| Some(&point.stages.len()) > scope.step.first();
        snapshots
            .iter()
            .map(Snapshot::point_file)
            .filter(|it| Point::read(it).is_some_and(has_step))
            .try_for_each(|it| Marks::remove(&it))
    }
}
