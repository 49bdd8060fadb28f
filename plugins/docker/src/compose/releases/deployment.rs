//! Replaces and starts several members with one `compose up`, which keeps the order of `depends_on`.

use std::time::Duration;

use banquet_sdk::releases::{DeployOptions, Participant, Release};
use banquet_sdk::{Health, Result};
use banquet_stack::compose::{Lifetime, Model, Outline, Service};

use tokio::time::Instant;

use super::interruption::interrupt;
use super::jobs;
use super::target::{Target, await_members};
use crate::compose::driver::Compose;
use crate::compose::health::Subject;
use crate::compose::resolved::Resolved;

use crate::compose::stack::Stack;
use crate::compose::stored_file::{find_definition, require_file};
use crate::compose::{creation, member};

struct Deployment<'a> {
    stack: Stack<'a>,
    resolved: &'a Resolved,
    model: Model,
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
    let mut subjects = Vec::new();
    let mut jobs = Vec::new();
    for member in members.iter_mut() {
        let is_changed = !member.changes.is_empty();
        let has_finished = member::subject(&member.cx, &member.state)?
            .health(engine)
            .await?
            == Health::Finished;
        let is_current = !is_changed && Release::read_words(&member.state) == release.words;
        let definition = find_definition(&deployment.model, &member.cx.identity.suite);
        target.prepare(member, &definition).await?;
        target.record_release(member, &deployment.model)?;
        member.state.remove(member::HAS_FINISHED);
        let mut new = member::subject(&member.cx, &member.state)?;
        let is_job =
            new.lifetime == Lifetime::OneShot || (has_finished && new.lifetime != Lifetime::Server);
        new.is_dispensable |= target.is_new_and_optional(member);
        if is_changed && is_job {
            jobs.push(new.clone());
        }
        // Each `up` would run a job again, as the turns of `rolling` would do.
        if is_job && has_finished && is_current {
            member.state.set(member::HAS_FINISHED, true);
        } else {
            subjects.push(new);
        }
    }
    let starting = deployment.start(subjects, &jobs, options);
    let result = cx.bounded("the upgrade of the services", starting).await;
    for member in members.iter_mut() {
        target.observe(member).await?;
        target.review_dispensed(member).await?;
    }
    result?;
    for member in members.iter().filter(|member| !member.changes.is_empty()) {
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

impl Deployment<'_> {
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
        let deadline = Instant::now() + self.limit;
        creation::launch(&self.stack, &self.model, subjects, options, self.limit).await?;

        if waits {
            await_members(self.stack.engine, subjects, deadline).await?;
        }
        Ok(())
    }
}

pub fn list_needed_members(outline: &Outline, service: &Service) -> Vec<String> {
    let services = outline.list_dependencies(service).into_iter();
    services.flat_map(|needed| needed.members.clone()).collect()
}
