//! Lets a step run other checks, whose results it reports itself.

use std::sync::Arc;

use futures::FutureExt;

use super::handles::StepContext;
use crate::event::{Failure, Place};
use crate::matrix::{Cluster, Step};
use crate::run::engine::scope::Scope;
use crate::run::engine::step::perform;
use crate::run::observers::expected_failure::Captured;
use crate::verdict::rules::FailureOutput;

impl<'a> StepContext<'a> {
    pub(crate) fn planned_cluster(self) -> Option<&'a Cluster> {
        self.job.task.cluster.as_deref()
    }

    pub(crate) fn for_step(self, step: &'a Arc<Step>) -> Self {
        Self { step, ..self }
    }

    /// Runs one attempt of `check` without events. A failure comes with the end of its output.
    pub(crate) async fn run_unreported(
        self,
        check: &Arc<Step>,
    ) -> Result<(), (Failure, FailureOutput)> {
        let captured = Captured::default();
        let scope = Scope {
            captured: Some(captured.clone()),
            may_fail: true,
            ..self
                .scope
                .at(Place::UNREPORTED)
                .within(check.options.limit.as_ref())
        };
        let result = perform(self.job, check, &scope).boxed().await;
        result.map_err(|failure| (failure, captured.summary()))
    }

    /// Fails if a service has exited, which fails every later step too.
    pub(crate) fn check_exits(self) -> Result<(), Failure> {
        self.job.services.check_exits()
    }
}
