//! The release to which members move, and the bookkeeping that the step `upgrade` shares with a project's own command.

use std::sync::Arc;

use banquet_sdk::project_copy::IS_DISPENSED;
use banquet_sdk::releases::{Participant, RELEASE_KEY, Release};
use banquet_sdk::{Context, Result, State, Status};
use banquet_stack::compose::Lifetime;
use banquet_stack::compose::model::{Definition, Model};
use bollard::models::ContainerInspectResponse;
use serde_json::json;
use tokio::time::Instant;

use crate::compose::driver::Compose;
use crate::compose::health::Subject;
use crate::compose::isolation::container_name;
use crate::compose::resolved::Resolved;
use crate::compose::settings::Settings;
use crate::compose::settling::{START_RESTARTS, settle};
use crate::compose::shared::{Cluster, Outcome};
use crate::compose::stack::Stack;
use crate::compose::{member, replacement};
use crate::containers::{container, find};
use crate::engine::client::Engine;

pub struct Target<'a> {
    driver: &'a Compose,
    cx: &'a Context,
    pub settings: Settings,
    pub engine: Engine,
    pub cluster: Arc<Cluster>,
    pub resolved: Arc<Resolved>,
}

impl<'a> Target<'a> {
    pub async fn open(
        driver: &'a Compose,
        cx: &'a Context,
        state: &State,
        release: &Release,
    ) -> Result<Self> {
        let cluster = driver.clusters.get(cx);
        Ok(Self {
            driver,
            cx,
            settings: cx.config()?,
            engine: driver.engine(cx, state).await?,
            resolved: cluster.resolved(cx, &release.words).await?,
            cluster,
        })
    }

    pub fn stack(&self) -> Result<Stack<'_>> {
        let project = self.settings.project(self.cx)?;
        let stack = self
            .driver
            .stack(self.cx, &self.engine, &self.cluster, project);
        Ok(Stack {
            is_upgrade: true,
            ..stack
        })
    }

    /// Records the container of `member`, and all that it could leave behind, before it gets this `definition`.
    pub async fn prepare(
        &self,
        member: &mut Participant,
        definition: &Definition,
    ) -> Result<Option<ContainerInspectResponse>> {
        let Participant { cx, state, .. } = member;
        member::record_resources(cx, &self.resolved, state)?;
        let found = member::record_anonymous_volumes(&self.engine, cx, definition, state).await?;
        if !member.changes.is_empty() {
            replacement::release_fixed_addresses(&self.engine, cx, definition, state).await?;
        }
        member.launch = describe_launch(found.as_ref());
        Ok(found)
    }

    /// Brings the state of `member` to the release, whose definition `model` has.
    pub fn record_release(&self, member: &mut Participant, model: &Model) -> Result<()> {
        let suite = &member.cx.identity.suite;
        let state = &mut member.state;
        if let Some(service) = self
            .resolved
            .outline
            .service_of(suite)
            .filter(|_| !member.changes.is_empty())
        {
            member::record_service(service, model, suite, state);
            state.remove(member::RECREATED);
        }
        state.set(RELEASE_KEY, json!(self.resolved.origin.release.words));
        state.checkpoint()
    }

    /// Learns from the engine whether the container of `member` has changed since the last look, and returns it then.
    pub async fn observe(
        &self,
        member: &mut Participant,
    ) -> Result<Option<ContainerInspectResponse>> {
        let Participant { cx, state, .. } = member;
        let suite = &cx.identity.suite;
        let found = find::inspect(&self.engine, &container_name(&cx.identity, suite)).await?;
        member.status = found.as_ref().map_or(Status::Absent, container::status);
        let launch = describe_launch(found.as_ref());
        if launch == member.launch {
            return Ok(None);
        }
        member.is_touched = true;
        if found.is_some() && state.get(find::ID).is_none() {
            // Its `create` has nothing more to start.
            let mut queue = self.cluster.queue.lock().await;
            queue.pending.retain(|pending| pending.suite != *suite);
            let outcome = Outcome {
                result: Ok(()),
                output: Vec::new(),
            };
            queue.results.insert(suite.clone(), outcome);
        } else if found.is_some() {
            self.driver
                .startup(&self.engine, cx)
                .record_image_ports(state)
                .await?;
            member::record_addresses(&self.engine, self.driver.reach(), cx, state).await?;
        }
        member.launch = launch;
        Ok(found)
    }

    /// An optional service that has worked before must work after an upgrade too.
    pub fn is_new_and_optional(&self, member: &Participant) -> bool {
        let service = self.resolved.outline.service_of(&member.cx.identity.suite);
        member.state.get(find::ID).is_none() && service.is_some_and(|service| service.is_optional)
    }

    /// An optional service that had failed may work now.
    pub async fn review_dispensed(&self, member: &mut Participant) -> Result<()> {
        if member.is_touched && member.state.get(IS_DISPENSED).is_some() {
            member::dispense_if_failed(&self.engine, &member.cx, &mut member.state).await?;
        }
        Ok(())
    }
}

/// Tells one run of a container from the next: its id, its start, and whether it has ended.
fn describe_launch(found: Option<&ContainerInspectResponse>) -> String {
    found.map_or_else(String::new, |found| {
        let start = found.state.as_ref().map(|state| &state.started_at);
        json!([found.id, start, container::has_ended(found)]).to_string()
    })
}

/// Waits for the jobs among `subjects`, and then for the others.
pub async fn await_members(engine: &Engine, subjects: &[Subject], deadline: Instant) -> Result<()> {
    let (jobs, mut others): (Vec<Subject>, Vec<Subject>) = subjects
        .iter()
        .cloned()
        .partition(|subject| subject.lifetime == Lifetime::OneShot);
    settle(engine, &jobs, deadline).await?;
    // A restart policy can be a service's way to wait for a job or a server.
    for subject in others
        .iter_mut()
        .filter(|subject| subject.max_restarts.is_none())
    {
        let found = find::inspect(engine, &subject.container).await?;
        let count = found.and_then(|found| u32::try_from(found.restart_count?).ok());
        subject.max_restarts = Some(START_RESTARTS.max(count.unwrap_or_default() + 1));
    }
    Ok(settle(engine, &others, deadline).await?)
}
