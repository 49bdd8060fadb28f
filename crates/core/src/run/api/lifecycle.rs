//! The services that only the steps of a machine's life cycle need.

use std::sync::Arc;

use banquet_sdk::{Changes, Connection, Context, Converged, Error, State, TestCase};
use futures::FutureExt;

use super::handles::Machine;
use crate::event::Failure;
use crate::plan::no_machine;
use crate::run::actions::action::action;
use crate::run::actions::baselines::Baselines;
use crate::run::actions::{batch, destroy, install, modules};
use crate::run::engine::cancellation::blame_cancellation;
use crate::run::engine::scope::Scope;
use crate::run::fault::rejoin_after_reinstall;
use crate::run::members::gathering::gather;
use crate::run::members::no_machine::NoMachine;
use crate::run::members::ports::plugins::{local_tool, with_member_variables};
use crate::run::mutex::locked;
use crate::run::requests::serve::with_requests;
use crate::run::services::health::learn_secrets;
use crate::run::services::update::update_service;

pub(crate) struct Lifecycle<'a>(&'a Machine<'a>);

impl Machine<'_> {
    pub(crate) fn lifecycle(&self) -> Lifecycle<'_> {
        Lifecycle(self)
    }
}

impl<'a> Lifecycle<'a> {
    /// Locks the member, calls the action's `perform` between its hooks, and stores the result.
    pub async fn run_with_hooks(self) -> Result<(), Failure> {
        let Machine {
            job,
            member,
            ref work,
            scope,
        } = *self.0;
        if !work.action.form.accepts_requests || local_tool(job, work).is_none() {
            return action(job, member, work, scope).await;
        }
        let name = &member.instance.name;
        let verify = |scope: Scope| async move {
            locked(&job.local_verifies).push(name.clone());
            let result = action(job, member, work, &scope).await;
            let mut names = locked(&job.local_verifies);
            if let Some(index) = names.iter().position(|it| it == name) {
                names.swap_remove(index);
            }
            result
        };
        with_requests(job, scope, verify).boxed().await
    }

    /// Call it before the driver creates the machine.
    pub async fn before_creation(self) -> Result<(), Failure> {
        let Machine { job, member, .. } = *self.0;
        member.connection.forget().await;
        learn_secrets(job, member).boxed().await?;
        job.services.addresses.contest(&member.instance.suite);
        Ok(())
    }

    pub fn mark_service_new(self) {
        self.0.job.services.mark_new(&self.0.instance().suite);
    }

    /// Replaces the expressions in a file of an installer.
    pub fn expand_install_file(self, text: &str) -> Result<String, Error> {
        install::expand(self.0.job, self.0.instance(), text)
    }

    /// Runs `install` while no other action runs on the member. Then it joins the cluster again.
    pub async fn replace_system(
        self,
        install: impl Future<Output = Result<(), Failure>>,
    ) -> Result<(), Failure> {
        let Machine {
            job, member, scope, ..
        } = *self.0;
        let busy = job.exclude_actions(member).await;
        install.await?;
        drop(busy);
        rejoin_after_reinstall(job, member, scope).await
    }

    /// Undoes the faults that would outlive the machine, and lets the driver destroy it.
    pub async fn remove_machine(self, state: &mut State) -> Result<(), Failure> {
        destroy::destroy(self.0.job, self.0.member, &self.0.work, state, self.0.scope).await
    }

    /// `None` if the member has an ordinary provisioner.
    pub async fn update_service(self, state: &mut State) -> Result<Option<Changes>, Failure> {
        update_service(self.0.job, self.0.member, &self.0.work, state, self.0.scope)
            .boxed()
            .await
    }

    /// Waits for the members that are created in the same call of their driver, and returns their contexts.
    pub async fn gather(self, cx: &Context) -> Vec<Context> {
        gather(self.0.member.take_ticket(), cx).await
    }

    /// Whether the driver does the converge, by applying its module.
    pub fn applies_module(self) -> bool {
        modules::converging_driver(self.0.job, self.0.instance()).is_some()
    }

    /// `None` if the member has an ordinary provisioner. `cx` is the provisioner's context.
    pub async fn apply_module(
        self,
        cx: &Context,
        state: &mut State,
    ) -> Result<Option<Result<Converged, Error>>, Failure> {
        let Machine {
            job,
            ref work,
            scope,
            ..
        } = *self.0;
        let Some(driver) = modules::converging_driver(job, &work.instance) else {
            return Ok(None);
        };
        let applied = modules::converge(job, driver, work, cx, state, scope).boxed();
        Ok(Some(applied.await?.map(|changes| Converged { changes })))
    }

    pub fn baselines(self) -> &'a Baselines {
        &self.0.job.baselines
    }

    /// Converges it together with the other members of its step.
    pub async fn converge_in_batch(
        self,
        cx: &Context,
    ) -> Result<Result<Converged, Error>, Failure> {
        batch::converge_in_batch(self.0.job, &self.0.work, cx, self.0.scope)
            .boxed()
            .await
    }

    /// Also returns whether any member of the step has run a test.
    pub async fn verify_in_batch(
        self,
        cx: &Context,
    ) -> Result<(Result<Vec<TestCase>, Error>, bool), Failure> {
        batch::verify_in_batch(self.0.job, &self.0.work, cx, self.0.scope)
            .boxed()
            .await
    }

    pub async fn connect_for_verifier(self, state: &State) -> Result<Arc<dyn Connection>, Failure> {
        let Machine {
            job,
            ref work,
            scope,
            ..
        } = *self.0;
        // See `Job::may_test_without_member`.
        let is_switched_off =
            job.run.control.mutated_run.is_some() && job.dialer().is_down(self.0.member);
        if is_switched_off || (work.action.form.runs_tests && work.instance.has_no_machine()) {
            return Ok(Arc::new(NoMachine(no_machine)));
        }
        let connection = self.0.connect_with(state).await?;
        Ok(with_member_variables(job, work, connection, scope))
    }

    /// Replaces a failure by an interruption if the run is stopped at about the same time.
    pub async fn blame_cancellation(self, result: Result<(), Failure>) -> Result<(), Failure> {
        blame_cancellation(self.0.job, self.0.scope, result).await
    }
}
