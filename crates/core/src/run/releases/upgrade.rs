//! One move of members to a release: first what it will change, and then the work.

use std::sync::Arc;

use banquet_sdk::releases::{DeployOptions, Release, is_change_of_files};
use futures::FutureExt;

use super::command::follow_command;
use super::converges::{converge_to, list_changes};
use super::members::{find_checkout, read_release, store_release};
use super::services::ServiceMove;
use super::table::Checkout;
use super::updates::find_driver;
use crate::event::{Cause, Failure};
use crate::matrix::{Choice, Step};
use crate::run::engine::job::Job;
use crate::run::engine::scope::Scope;
use crate::run::fault::choose_groups;
use crate::run::members::member::Member;
use crate::run::services::health::{check_services, is_service};
use crate::state::Impact;
use crate::timeline::Observed;

pub(crate) struct Move<'a> {
    job: &'a Job<'a>,
    scope: &'a Scope,
    target: Arc<Checkout>,
    services: Option<ServiceMove<'a>>,
    machines: Vec<&'a Member>,
}

impl<'a> Move<'a> {
    /// Finds and reports what the members of `step` lack of the release with these `words`.
    pub(in crate::run) async fn plan(
        job: &'a Job<'a>,
        step: &'a Step,
        words: &[String],
        takes_dependencies: bool,
        scope: &'a Scope,
    ) -> Result<Self, Failure> {
        // A new container would hide an earlier exit.
        check_services(job).await?;
        let target = find_checkout(job, words).await?;
        let release = &target.release;
        let (services, machines): (Vec<&Member>, Vec<&Member>) = choose_members(job, step, scope)
            .await?
            .into_iter()
            .partition(|member| find_driver(job, member).is_some());
        let services = ServiceMove::plan(job, &services, release, takes_dependencies, scope)
            .boxed()
            .await?;
        let mut changes = services
            .as_ref()
            .map(ServiceMove::list_changes)
            .unwrap_or_default();
        changes.extend(
            machines
                .iter()
                .copied()
                .zip(list_changes(job, &machines, release).await?),
        );
        for (member, _) in &changes {
            require_awake(job, step, member)?;
        }
        for (member, changes) in changes {
            if !changes.is_empty() {
                let suite = &member.instance.suite;
                let mut text = format!("{suite} changes: {}", changes.join(", "));
                if step.behavior().command().is_none()
                    && changes.iter().all(|change| is_change_of_files(change))
                {
                    text += "; your deployment must restart it, because `docker compose up -d` does not";
                }
                job.note(scope, text).await;
            }
            let observed = Observed::Upgraded {
                member: member.instance.name.clone(),
                release: release.name(),
                changes,
            };
            job.record(&scope.step, observed);
        }
        job.ledger.begins(&step.text);
        Ok(Self {
            job,
            scope,
            target,
            services,
            machines,
        })
    }

    pub fn release(&self) -> &Release {
        &self.target.release
    }

    /// The suites of all members that will have the release.
    pub fn list_suites(&self) -> Vec<&str> {
        let services = self.services.iter().flat_map(ServiceMove::list_wanted);
        let members = services.chain(self.machines.iter().copied());
        members
            .map(|member| member.instance.suite.as_str())
            .collect()
    }

    pub async fn perform(&self, options: DeployOptions) -> Result<(), Failure> {
        let mut converging = self.machines.clone();
        if let Some(services) = &self.services {
            // A service can have a provisioner too, whose files may be all that has changed.
            let changed = services.list_changed();
            converging.extend(services.list_wanted().into_iter().filter(|member| {
                read_release(member) != self.release().words
                    || changed.iter().any(|other| std::ptr::eq(*other, *member))
            }));
            services.perform(options).boxed().await?;
        }
        converge_to(
            self.job,
            &converging,
            self.release(),
            options.waits,
            self.scope,
        )
        .boxed()
        .await
    }

    /// Leaves the work to the project's own `command`.
    pub async fn hand_over(
        &self,
        command: impl Future<Output = Result<(), Failure>> + Send,
    ) -> Result<(), Failure> {
        // The converges that the command requests must use the release.
        for member in &self.machines {
            store_release(member, &self.release().words)?;
        }
        match &self.services {
            Some(services) => follow_command(services, command.boxed()).boxed().await,
            None => command.await,
        }
    }
}

/// A service that does not exist yet can be named. A pattern means only the machines that exist.
async fn choose_members<'a>(
    job: &'a Job<'a>,
    step: &'a Step,
    scope: &'a Scope,
) -> Result<Vec<&'a Member>, Failure> {
    let mut choices = step.choices.iter().flatten();
    if !choices.all(|choice| matches!(choice, Choice::Among(_))) {
        return Ok(choose_groups(job, step, scope).await?.concat());
    }
    let mut members = Vec::new();
    for member in job.members.iter() {
        if !step.suites().any(|suite| *suite == member.instance.suite) {
            continue;
        }
        if member.lives() || is_service(job, member) {
            members.push(member);
        } else if step.choices.is_empty() {
            member.must_live(&step.text)?;
        }
    }
    Ok(members)
}

/// A service that is off is started, as `compose up` does.
fn require_awake(job: &Job<'_>, step: &Step, member: &Member) -> Result<(), Failure> {
    let mut faults = job.ledger.silences(&member.instance.name).into_iter();
    let Some(fault) =
        faults.find(|fault| fault.impact() == Impact::Paused || !is_service(job, member))
    else {
        return Ok(());
    };
    let suite = &member.instance.suite;
    let message = format!(
        "{}: {suite} does not answer since `{}`",
        step.text, fault.step
    );
    Err(Failure::new(Cause::Verify, message))
}
