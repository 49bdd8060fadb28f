//! Follows members that their restart policy starts again. A service is *starting* from a crash, a
//! `recreate` or a `start` that does not wait, until it has been found healthy. Its restarts are then
//! expected, and with `restart: until-healthy` its policy is on only in that time.

use std::time::Duration;

use banquet_sdk::Context;
use banquet_sdk::main_process::{Launch, MainProcess, Phase};
use tokio::time::{Instant, sleep};

use super::{links, power, sites};
use crate::event::Failure;
use crate::run::actions::gossip::late_gossip;
use crate::run::engine::context::{driver_context, quiet_context};
use crate::run::engine::job::Job;
use crate::run::engine::scope::Scope;
use crate::run::members::member::Member;
use crate::run::members::service;
use crate::run::monitor::checkpoints;
use crate::run::mutex::locked;
use crate::run::services::health::{is_service, may_be_down};

const POLL: Duration = Duration::from_millis(25);
/// Docker waits up to a minute before a restart.
const RESTART_LIMIT: Duration = Duration::from_secs(90);

/// A member that has a main process.
pub(in crate::run) struct Restartable<'a> {
    pub job: &'a Job<'a>,
    pub member: &'a Member,
    pub scope: &'a Scope,
    pub driver: &'a dyn MainProcess,
    pub cx: Context,
}

impl<'a> Restartable<'a> {
    pub async fn find(job: &'a Job<'a>, member: &'a Member, scope: &'a Scope) -> Option<Self> {
        let found = Self::find_container(job, member, scope).await?;
        found.driver.has_main_process(&found.cx).then_some(found)
    }

    /// Also finds a member whose settings name no main process.
    pub async fn find_container(
        job: &'a Job<'a>,
        member: &'a Member,
        scope: &'a Scope,
    ) -> Option<Self> {
        let driver = job.builtin_driver(&member.instance)?.main_process()?;
        let cx = if is_service(job, member) {
            quiet_context(job, member)
        } else {
            driver_context(job, member, scope).await.ok()?.1
        };
        member.lives().then_some(Self {
            job,
            member,
            scope,
            driver,
            cx,
        })
    }

    pub fn suite(&self) -> &'a str {
        &self.member.instance.suite
    }

    pub fn has_network_faults(&self) -> bool {
        links::is_cut_off(self.job, self.member)
    }

    pub async fn launch(&self) -> Result<Launch, Failure> {
        Ok(self.driver.launch(&self.cx, &self.member.state()).await?)
    }

    /// After `limit`, it returns the launch as it is.
    pub async fn wait_for(
        &self,
        limit: Duration,
        is_wanted: impl Fn(&Launch) -> bool,
    ) -> Result<Launch, Failure> {
        let deadline = Instant::now() + limit;
        loop {
            let launch = self.launch().await?;
            if is_wanted(&launch) || Instant::now() >= deadline {
                return Ok(launch);
            }
            sleep(POLL).await;
        }
    }

    /// Waits until the policy has started it once more, or has given up.
    pub async fn wait_for_policy(&self, ended: &Launch) -> Result<Launch, Failure> {
        self.wait_for(RESTART_LIMIT, |it| {
            it.phase != Phase::Restarting || it.id != ended.id
        })
        .await
    }

    pub async fn allow_restarts(&self, is_allowed: bool) -> Result<(), Failure> {
        let state = self.member.state();
        Ok(self
            .driver
            .allow_restarts(&self.cx, &state, is_allowed)
            .await?)
    }

    /// Follows a member that is starting. `known` is the last launch that the job has dealt with.
    pub fn expect_restarts(&self, known: &str) {
        self.job.services.set_starting(self.suite(), true);
        self.job.services.follow(self.suite(), known);
    }

    pub async fn turn_policy_off(&self) -> Result<(), Failure> {
        self.job.services.stop_following(self.suite());
        self.allow_restarts(false).await
    }

    /// Gives a restarted member what a `start` would give it. Returns whether that was necessary.
    pub async fn catch_up(&self) -> Result<bool, Failure> {
        let Some(known) = locked(&self.job.services.restarting)
            .get(self.suite())
            .cloned()
        else {
            return Ok(false);
        };
        let mut known = known.lock().await;
        let launch = self.launch().await?;
        if launch.phase != Phase::Running || launch.id == *known {
            return Ok(false);
        }
        if let Err(failure) = Box::pin(self.rejoin()).await {
            // It may have ended again, which the engine notices a little later.
            let now = self
                .wait_for(Duration::from_secs(5), |it| *it != launch)
                .await?;
            return if now == launch {
                Err(failure)
            } else {
                Ok(false)
            };
        }
        *known = launch.id;
        Ok(true)
    }

    async fn rejoin(&self) -> Result<(), Failure> {
        let Self {
            job, member, scope, ..
        } = *self;
        let (before, mut state) = (member.state(), member.state());
        job.services.addresses.contest(self.suite());
        self.driver.adopt_restart(&self.cx, &mut state).await?;
        member.connection.forget_unless_opening();
        job.services.set_ended(self.suite(), false);
        power::rejoin(job, member, &before, scope).await?;
        links::report_late_rules(job, member, false).await;
        if !job.ledger.all_heard() {
            late_gossip(job, scope).await?;
        }
        sites::notify_of_boot(job, member, scope).await?;
        if member.instance.service.start.is_empty() {
            return Ok(());
        }
        // The verdict would take a restart that it learns of later for an effect of these commands.
        checkpoints::read_members(job).await;
        service::start(job, member, scope).await
    }
}

async fn find_tracked<'a>(
    job: &'a Job<'a>,
    member: &'a Member,
    scope: &'a Scope,
) -> Option<Restartable<'a>> {
    if !job.services.may_restart(&member.instance.suite) {
        return None;
    }
    Restartable::find(job, member, scope).await
}

/// Lets a service that `starting` starts restart until it is healthy, as it would in production.
pub(super) async fn with_policy(
    job: &Job<'_>,
    member: &Member,
    scope: &Scope,
    starting: impl Future<Output = Result<(), Failure>>,
) -> Result<(), Failure> {
    let service = Restartable::find(job, member, scope)
        .await
        .filter(|_| is_service(job, member));
    let Some(service) = service else {
        return starting.await;
    };
    service.allow_restarts(true).await?;
    let _excuse = job.services.excuse(service.suite());
    service.expect_restarts(&service.launch().await?.id);
    starting.await?;
    let launch = service.launch().await?;
    job.services.follow(service.suite(), &launch.id);
    // It may have restarted since it got its rules.
    links::relink(job, member, scope).await
}

/// The new container of a service begins with its policy on.
pub(in crate::run) async fn track_new_service(
    job: &Job<'_>,
    member: &Member,
    scope: &Scope,
) -> Result<(), Failure> {
    if is_service(job, member)
        && let Some(service) = Restartable::find(job, member, scope).await
    {
        service.expect_restarts(&service.launch().await?.id);
    }
    Ok(())
}

/// Before a step switches the member off. That step reports any problem of the driver.
pub(super) async fn end_before_power_off(job: &Job<'_>, member: &Member, scope: &Scope) {
    if let Some(found) = Restartable::find(job, member, scope).await {
        let _ = found.turn_policy_off().await;
    }
}

/// From now on, an exit of the service needs an explanation again.
pub(in crate::run) async fn end_when_healthy(
    job: &Job<'_>,
    member: &Member,
    scope: &Scope,
) -> Result<(), Failure> {
    let Some(service) = find_tracked(job, member, scope).await else {
        return Ok(());
    };
    service.catch_up().await?;
    if !job.services.is_starting(service.suite()) {
        return Ok(());
    }
    // The monitor must see the restarts while they are still expected.
    checkpoints::delimit_fault(job).await;
    // Another step may have begun the next crash.
    if may_be_down(job, member) {
        return Ok(());
    }
    if service.driver.keeps_restart_policy(&service.cx) {
        job.services.set_starting(service.suite(), false);
        return Ok(());
    }
    service.turn_policy_off().await
}

/// Called whenever the output of a service has ended.
pub(in crate::run) async fn follow(job: &Job<'_>, member: &Member) {
    let scope = Scope::new(&job.run.stop.now);
    let Some(service) = find_tracked(job, member, &scope).await else {
        return;
    };
    let following = async {
        service.wait_for_policy(&service.launch().await?).await?;
        Ok::<_, Failure>(!may_be_down(job, member) && service.catch_up().await?)
    };
    let suite = service.suite();
    match following.await {
        Ok(true) => {
            job.note(
                &scope,
                format!("{suite} has ended, and its restart policy has started it again"),
            )
            .await;
        }
        Err(failure) if !may_be_down(job, member) => job
            .services
            .record_exit(failure.prefixed(format!("after a restart of {suite}"))),
        _ => {}
    }
}
