//! The questions that a step can ask a member that is a service.

use std::collections::BTreeSet;

use banquet_sdk::{Context, Health, Services};

use super::handles::Machine;
use crate::event::Failure;
use crate::run::engine::context::quiet_context;
use crate::run::fault::restarts;
use crate::run::mutex::locked;
use crate::run::services::health::{may_be_down, observe_health, service_driver};
use crate::run::services::policies::track_kept_policy;

impl<'a> Machine<'a> {
    /// If it is a service: its driver, and a context for that which prints nothing.
    pub(crate) fn as_service(&self) -> Option<(&'a dyn Services, Context)> {
        Some((
            service_driver(self.job, self.member)?,
            quiet_context(self.job, self.member),
        ))
    }

    /// Fails if this or another service has exited.
    pub(crate) async fn service_health(&self) -> Result<Health, Failure> {
        // A step that has started the service waits for its health next.
        Box::pin(track_kept_policy(self.job, self.member)).await;
        let health = observe_health(self.job, self.member).await?;
        self.job.services.check_exits().map(|()| health)
    }

    /// Ends the time in which its restart policy may start it again.
    pub(crate) async fn service_is_healthy(&self) -> Result<(), Failure> {
        Box::pin(restarts::end_when_healthy(
            self.job,
            self.member,
            self.scope,
        ))
        .await
    }

    /// Whether the service is optional, and has failed at its start.
    pub(crate) fn is_dispensed(&self) -> bool {
        self.member
            .state()
            .get(banquet_sdk::project_copy::IS_DISPENSED)
            .is_some()
    }

    pub(crate) fn is_exit_awaited(&self) -> bool {
        self.job.services.is_exit_awaited(&self.instance().suite)
    }

    /// The exit code of a service that has ended. None if a step has ended it.
    pub(crate) async fn own_exit_code(&self) -> Result<Option<i64>, Failure> {
        let service = restarts::Restartable::find(self.job, self.member, self.scope).await;
        match service.filter(|_| !may_be_down(self.job, self.member)) {
            Some(it) => Ok(it
                .driver
                .last_exit_code(&it.cx, &self.member.state())
                .await?),
            None => Ok(None),
        }
    }

    /// The TCP ports that its definition names.
    pub(crate) fn service_ports(&self) -> BTreeSet<u16> {
        let ports = self.job.ports.of_services.iter();
        ports
            .filter(|it| it.suite == self.instance().suite && !it.is_udp)
            .map(|it| it.port)
            .collect()
    }

    /// None before the first call of [`Self::set_answering_ports`] in this run.
    pub(crate) fn answering_ports(&self) -> Option<BTreeSet<u16>> {
        locked(&self.job.services.answering_ports)
            .get(&self.instance().suite)
            .cloned()
    }

    pub(crate) fn set_answering_ports(&self, ports: BTreeSet<u16>) {
        locked(&self.job.services.answering_ports).insert(self.instance().suite.clone(), ports);
    }

    pub(crate) fn is_service_updating(&self) -> bool {
        self.job.services.is_updating(&self.instance().suite)
    }
}

impl super::handles::StepContext<'_> {
    /// Whether the step stands for one member of a line that names several, such as `wait all`.
    pub(crate) fn is_one_of_several(&self) -> bool {
        let parent = self
            .scope
            .step
            .split_last()
            .and_then(|(_, path)| self.job.task.cluster.as_ref()?.node_at(path));
        matches!(parent, Some(crate::matrix::StepNode::Block(block)) if block.origin == self.step.origin)
    }
}
