//! Replaces and starts several members with one `compose up`, which keeps the order of `depends_on`.

use std::time::Duration;

use banquet_sdk::releases::{DeployOptions, Participant, RELEASE_KEY, Release};
use banquet_sdk::{Health, Result};
use banquet_stack::compose::{Lifetime, Outline, Service};
use serde_json::{Value, json};
use tokio::time::Instant;

use super::interruption::interrupt;
use super::jobs;
use super::target::Target;
use crate::compose::driver::Compose;
use crate::compose::health::Subject;
use crate::compose::resolved::Resolved;
use crate::compose::settings::no_service;
use crate::compose::settling::settle;
use crate::compose::shared::Outcome;
use crate::compose::stack::Stack;
use crate::compose::stored_file::require_file;
use crate::compose::{creation, member, replacement};
use crate::containers::{container, find};
use crate::engine::client::Engine;

/// The engine's pauses between so many restarts add up to 25 seconds.
const MAX_RESTARTS: u32 = 8;

/// Tells one run of a container from the next: its id, its start, and whether it has ended.
type Launch = Option<(Option<String>, Option<String>, bool)>;

struct Deployment<'a> {
    stack: Stack<'a>,
    resolved: &'a Resolved,
    model: Value,
    limit: Duration,
}

pub async fn deploy(
    driver: &Compose,
    release: &Release,
    members: &mut [Participant],
    options: DeployOptions,
) -> Result<()> {
    let Some(first) = members.first() else {
        return Ok(());
    };
    let cx = &first.cx.clone();
    let target = Target::open(driver, cx, &first.state, release).await?;
    let engine = &target.engine;
    let deployment = Deployment {
        stack: target.stack()?,
        resolved: &target.resolved,
        model: require_file(cx)?,
        limit: target.settings.start_timeout(),
    };
    let mut launches = Vec::new();
    let mut subjects = Vec::new();
    let mut jobs = Vec::new();
    for member in members.iter_mut() {
        let old = member::subject(&member.cx, &member.state)?;
        let has_finished = old.health(engine).await? == Health::Finished;
        let is_current = !member.is_changed && Release::read_words(&member.state) == release.words;
        launches.push(read_launch(engine, &old).await?);
        let new = deployment.record(member).await?;
        let is_job =
            new.lifetime == Lifetime::OneShot || (has_finished && new.lifetime != Lifetime::Server);
        if member.is_changed && is_job {
            jobs.push(new.clone());
        }
        // Each `up` would run a job again, as the turns of `rolling` would do.
        if !(is_job && has_finished && is_current) {
            subjects.push(new);
        }
    }
    let starting = deployment.start(subjects, &jobs, options);
    let result = cx.bounded("the upgrade of the services", starting).await;
    for (member, before) in members.iter_mut().zip(&launches) {
        let subject = member::subject(&member.cx, &member.state)?;
        let now = read_launch(engine, &subject).await?;
        member.is_touched = now != *before;
        if before.is_none() {
            // Its `create` has nothing more to start.
            let mut queue = target.cluster.queue.lock().await;
            queue
                .pending
                .retain(|pending| pending.suite != subject.suite);
            let outcome = Outcome {
                result: Ok(()),
                output: Vec::new(),
            };
            queue.results.insert(subject.suite, outcome);
        } else if member.is_touched {
            driver
                .startup(engine, &member.cx)
                .record_image_ports(&mut member.state)
                .await?;
            member::record_addresses(engine, driver.reach(), &member.cx, &mut member.state).await?;
        }
    }
    result?;
    for member in members.iter().filter(|member| member.is_changed) {
        let subject = member::subject(&member.cx, &member.state)?;
        let is_done = |name: &str| {
            members
                .iter()
                .any(|other| other.cx.identity.suite == name && other.is_touched)
        };
        creation::restart_sidecars(
            &deployment.stack,
            &deployment.model,
            &subject,
            is_done,
            deployment.limit,
        )
        .await?;
    }
    Ok(())
}

async fn read_launch(engine: &Engine, subject: &Subject) -> Result<Launch> {
    let found = find::inspect(engine, &subject.container).await?;
    Ok(found.map(|found| {
        let has_ended = container::has_ended(&found);
        (
            found.id,
            found.state.and_then(|state| state.started_at),
            has_ended,
        )
    }))
}

impl Deployment<'_> {
    /// Brings the state of `member` to the release, before its container changes.
    async fn record(&self, member: &mut Participant) -> Result<Subject> {
        let Participant { cx, state, .. } = member;
        let suite = cx.identity.suite.as_str();
        let engine = self.stack.engine;
        if member.is_changed {
            let service = self.resolved.outline.service_of(suite);
            let service =
                service.ok_or_else(|| no_service(&self.resolved.origin.project, suite))?;
            let definition = &self.model["services"][suite];
            member::record_anonymous_volumes(engine, cx, definition, state).await?;
            member::record_resources(cx, self.resolved, state)?;
            member::record_service(service, &self.model, suite, state);
            replacement::release_fixed_addresses(engine, cx, definition, state).await?;
            state.remove(member::RECREATED);
        }
        state.set(RELEASE_KEY, json!(self.resolved.origin.release.words));
        state.checkpoint()?;
        member::subject(cx, state)
    }

    async fn start(
        &self,
        mut subjects: Vec<Subject>,
        jobs: &[Subject],
        options: DeployOptions,
    ) -> Result<()> {
        if let Some(delay) = options.job_delay {
            let mut early = subjects.clone();
            early.retain(|subject| !jobs.iter().any(|job| self.waits_for(subject, job)));
            self.up(&early, &[], false).await?;
            jobs::wait_for_early_members(self.stack.engine, &early, delay).await?;
        }
        if let Some(step) = options.interruption {
            let mut jobs: Vec<&Subject> = jobs.iter().collect();
            jobs.sort_by_key(|job| self.list_needed(job).len());
            self.up(&subjects, &["--no-start"], false).await?;
            for job in jobs {
                let needed = self.list_needed(job);
                let earlier: Vec<Subject> = subjects
                    .extract_if(.., |subject| needed.contains(&subject.suite))
                    .collect();
                self.up(&earlier, &[], true).await?;
                if !interrupt(&self.stack, &self.model, job, step).await? {
                    if !options.waits {
                        return Ok(());
                    }
                    self.up(std::slice::from_ref(job), &[], true).await?;
                }
                subjects.retain(|subject| subject.suite != job.suite);
            }
        }
        self.up(&subjects, &[], options.waits).await
    }

    /// Also true for the job itself.
    fn waits_for(&self, subject: &Subject, job: &Subject) -> bool {
        let outline = &self.resolved.outline;
        let services = outline
            .service_of(&subject.suite)
            .zip(outline.service_of(&job.suite));
        services.is_some_and(|(own, job)| own.name == job.name || outline.waits_for(own, &job.name))
    }

    fn list_needed(&self, subject: &Subject) -> Vec<String> {
        let outline = &self.resolved.outline;
        let service = outline.service_of(&subject.suite);
        service.map_or_else(Vec::new, |service| list_needed_members(outline, service))
    }

    async fn up(&self, subjects: &[Subject], options: &[&str], waits: bool) -> Result<()> {
        if subjects.is_empty() {
            return Ok(());
        }
        let engine = self.stack.engine;
        let deadline = Instant::now() + self.limit;
        creation::launch(&self.stack, &self.model, subjects, options, self.limit).await?;
        if !waits {
            return Ok(());
        }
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
            subject.max_restarts = Some(MAX_RESTARTS.max(count.unwrap_or_default() + 1));
        }
        Ok(settle(engine, &others, deadline).await?)
    }
}

pub fn list_needed_members(outline: &Outline, service: &Service) -> Vec<String> {
    let services = outline.list_dependencies(service).into_iter();
    services.flat_map(|needed| needed.members.clone()).collect()
}
