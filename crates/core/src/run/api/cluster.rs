//! Changes and questions that concern all members.

use futures::FutureExt;

use super::handles::{Machine, StepContext};
use crate::event::Failure;
use crate::matrix::Step;
use crate::run::actions::gossip::{gossip, late_gossip};
use crate::run::actions::snapshot;
use crate::run::engine::infrastructure::{blame_infrastructure, check_infrastructure};
use crate::run::engine::scope::Scope;
use crate::run::fault::{choose_groups, lost, none_outlives, relink_all};
use crate::run::members::member::Member;
use crate::run::members::service::at_least;
use crate::run::services::health::is_service;

#[derive(Clone, Copy)]
pub(crate) struct ClusterService<'a>(pub(super) StepContext<'a>);

impl<'a> ClusterService<'a> {
    pub(crate) fn machine_named(self, instance: &str) -> Option<Machine<'a>> {
        let StepContext { job, scope, .. } = self.0;
        Some(Machine::new(job, job.members.named(instance)?, scope))
    }

    /// The members of each group of the step. This resolves choices such as `any:web*`.
    pub(crate) async fn choose_groups(self) -> Result<Vec<Vec<&'a Member>>, Failure> {
        choose_groups(self.0.job, self.0.step, self.0.scope).await
    }

    /// Waits until `count` of `suites` are switched on and `ready`.
    pub(crate) async fn wait_until_in_service(
        self,
        suites: &[String],
        count: usize,
    ) -> Result<(), Failure> {
        at_least(self.0.job, suites, count, self.0.scope).await
    }

    /// Runs `work`, which creates the step's member, and then introduces it to the others.
    pub(crate) async fn add_member(
        self,
        work: impl Future<Output = Result<(), Failure>>,
    ) -> Result<(), Failure> {
        let StepContext { job, step, scope } = self.0;
        let member = job.of_step(step)?;
        let made = async {
            let _changing = wait_for(job.membership.read(), step, scope).await?;
            gossip(job, std::slice::from_ref(&member.instance), scope).await?;
            work.await
        };
        made.await.map_err(|it| it.of_driver(step))?;
        let _settled = wait_for(job.membership.write(), step, scope).await?;
        job.services
            .addresses
            .hold(&member.instance.suite, is_service(job, member));
        relink_all(job, scope).await?;
        late_gossip(job, scope).await
    }

    /// Runs `work`, which destroys the step's member, and then makes the others forget it.
    pub(crate) async fn remove_member(
        self,
        work: impl Future<Output = Result<(), Failure>>,
    ) -> Result<(), Failure> {
        let StepContext { job, step, scope } = self.0;
        let member = job.of_step(step)?;
        job.ledger.begins(&step.text);
        if is_service(job, member) {
            job.services.addresses.release(&member.instance.suite);
        }
        let changing = wait_for(job.membership.read(), step, scope).await?;
        let removed = work.await;
        drop(changing);
        removed.map_err(|it| it.of_driver(step))?;
        let _settled = wait_for(job.membership.write(), step, scope).await?;
        lost(job, member, scope).await?;
        late_gossip(job, scope).await?;
        none_outlives(job, std::slice::from_ref(&member.instance))
    }

    /// Call it after a step that may have replaced any machine: all get their rules and peers again.
    pub(crate) async fn introduce_members_again(self) -> Result<(), Failure> {
        let StepContext { job, step, scope } = self.0;
        let _settled = wait_for(job.membership.write(), step, scope).await?;
        late_gossip(job, scope).await?;
        relink_all(job, scope).await
    }

    pub(crate) async fn save_snapshot(self, name: &str) -> Result<(), Failure> {
        snapshot::save(self.0.job, name, self.0.scope)
            .await
            .map(drop)
    }

    pub(crate) async fn restore_snapshot(self, name: &str) -> Result<(), Failure> {
        snapshot::restore_step(self.0.job, name, self.0.scope).await
    }

    /// Fails if the infrastructure of the step was interrupted.
    pub(crate) async fn check_infrastructure(self) -> Result<(), Failure> {
        check_infrastructure(self.0.job, self.0.member()).await
    }

    /// Replaces a failure by the interruption of the infrastructure, if there was one.
    pub(crate) async fn blame_infrastructure(
        self,
        result: Result<(), Failure>,
    ) -> Result<(), Failure> {
        blame_infrastructure(self.0.job, self.0.member(), result).await
    }
}

async fn wait_for<T>(
    lock: impl Future<Output = T>,
    step: &Step,
    scope: &Scope,
) -> Result<T, Failure> {
    scope.limit(&step.text, lock.map(Ok)).await
}
