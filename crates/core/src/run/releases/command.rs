//! Runs the project's own command for an upgrade, and keeps the job's knowledge of the services true meanwhile.
//!
//! The command may stop, remove and create any service. So the driver asks the engine again and again, and heartbeats,
//! forwards and network faults follow each new container.

use std::time::Duration;

use banquet_sdk::releases::{CommandPhase, DeployOptions, IMAGE, Participant, is_change_of_files};
use banquet_sdk::{State, Status};
use futures::FutureExt;
use futures::future::BoxFuture;
use tokio_util::sync::CancellationToken;

use super::members::{read_release, store_release};
use super::services::{ADDED, REMOVED, ServiceMove, shared_context};
use crate::event::Failure;
use crate::run::actions::gossip::gossip;
use crate::run::fault::rejoin_after_upgrade;
use crate::run::members::member::Member;
use crate::run::monitor::checkpoints;
use crate::run::services::update::update_failure;
use crate::timeline::Observed;

const POLL: Duration = Duration::from_millis(250);

/// A service that the command can change.
struct Followed<'a> {
    member: &'a Member,
    /// Whether the step expects it to move.
    is_named: bool,
    planned: Vec<String>,
    /// The run of its container that the job has dealt with, and its state then.
    launch: String,
    state: State,
}

impl Followed<'_> {
    fn is_removed(&self) -> bool {
        self.planned == [REMOVED]
    }
}

struct Follower<'a> {
    plan: &'a ServiceMove<'a>,
    services: Vec<Followed<'a>>,
    /// In the same order.
    participants: Vec<Participant>,
}

pub(super) async fn follow_command<'a>(
    plan: &'a ServiceMove<'a>,
    command: BoxFuture<'_, Result<(), Failure>>,
) -> Result<(), Failure> {
    let job = plan.job;
    let mut follower = Follower::prepare(plan).await?;
    let members: Vec<&Member> = follower
        .services
        .iter()
        .map(|service| service.member)
        .collect();
    let _changing = checkpoints::intervene(job, members.iter().copied());
    let _excuses: Vec<_> = members
        .iter()
        .map(|member| job.services.excuse(&member.instance.suite))
        .collect();
    let ended = CancellationToken::new();
    let following = async {
        while ended
            .run_until_cancelled(tokio::time::sleep(POLL))
            .await
            .is_some()
        {
            // A container can disappear at any moment. The last look finds a lasting error again.
            let _ = follower.look(CommandPhase::Running).await;
        }
    };
    let (result, ()) = tokio::join!(command.inspect(|_| ended.cancel()), following);
    let Err(failure) = result else {
        follower.look(CommandPhase::Succeeded).await?;
        return follower.finish().await;
    };
    Err(match follower.look(CommandPhase::Failed).await {
        Err(cause) if cause.verdict && failure.may_pass() => {
            cause.hint(format!("The command failed with: {}", failure.message))
        }
        _ => failure,
    })
}

impl<'a> Follower<'a> {
    async fn prepare(plan: &'a ServiceMove<'a>) -> Result<Self, Failure> {
        let ServiceMove { job, scope, .. } = *plan;
        let named = plan.list_changes();
        let count = named.len();
        let mut all = named;
        all.extend(plan.compare_others().await?);
        let mut participants = Vec::new();
        for (member, changes) in &all {
            if *changes == [ADDED] {
                store_release(member, &plan.release.words)?;
                gossip(job, std::slice::from_ref(&member.instance), scope).await?;
            }
            let (state, cx) = shared_context(job, member, scope).await?;
            participants.push(Participant::new(cx, state, changes.clone()));
        }
        let preparing = plan
            .driver
            .prepare_command(&plan.release, &mut participants);
        preparing
            .await
            .map_err(|error| update_failure(error, scope))?;
        let mut services = Vec::new();
        for (index, ((member, planned), participant)) in
            all.into_iter().zip(&participants).enumerate()
        {
            participant.state.checkpoint()?;
            services.push(Followed {
                member,
                is_named: index < count,
                planned,
                launch: participant.launch.clone(),
                state: member.state(),
            });
        }
        Ok(Self {
            plan,
            services,
            participants,
        })
    }

    async fn look(&mut self, phase: CommandPhase) -> Result<(), Failure> {
        let plan = self.plan;
        let ServiceMove { job, scope, .. } = *plan;
        for (service, participant) in self.services.iter().zip(&mut self.participants) {
            participant.state = service.member.state();
        }
        let result = plan
            .driver
            .follow_command(&plan.release, &mut self.participants, phase)
            .await;
        let mut added = Vec::new();
        let mut started = Vec::new();
        for (service, participant) in self.services.iter_mut().zip(&self.participants) {
            let member = service.member;
            let suite = &member.instance.suite;
            if participant.state.values() != member.state().values() {
                participant.state.checkpoint()?;
            }
            let has_failed = participant.is_touched
                && phase != CommandPhase::Running
                && (result.is_err() || phase == CommandPhase::Failed);
            if participant.launch == service.launch && !has_failed {
                continue;
            }
            // Until the command is over, a container that is off may be a job or a server.
            let is_back = !has_failed
                && match participant.status {
                    Status::Absent => false,
                    Status::Stopped => phase == CommandPhase::Succeeded && !service.is_removed(),
                    Status::Running | Status::Paused => true,
                };
            // It stays set after a failure. That failure is the step's, and a later step may roll back.
            job.services.set_updating(suite, !is_back);
            job.services.set_ended(suite, false);
            member.connection.forget().await;
            if is_back {
                if member.lives() {
                    job.recorder
                        .undo_began(&job.ledger.silences(&member.instance.name));
                    started.push((member, service.state.clone()));
                } else {
                    added.push(member);
                }
                service.launch.clone_from(&participant.launch);
                service.state = member.state();
            } else if participant.status == Status::Running {
                job.services.addresses.hold(suite, true);
            } else {
                // Any other container may get its address.
                job.services.addresses.release(suite);
                job.services.addresses.contest("");
            }
        }
        job.look_around();
        plan.exchange_members(&added, &[]).await?;
        if !started.is_empty() {
            rejoin_after_upgrade(job, &started, scope).await?;
        }
        result.map_err(|error| update_failure(error, scope))
    }

    /// After a command that has succeeded.
    async fn finish(&self) -> Result<(), Failure> {
        let plan = self.plan;
        let ServiceMove { job, scope, .. } = *plan;
        let mut removed = Vec::new();
        let mut started = Vec::new();
        let mut behind: Vec<(Lack, &str)> = Vec::new();
        for (service, participant) in self.services.iter().zip(&self.participants) {
            let member = service.member;
            let suite = &member.instance.suite;
            if participant.status == Status::Absent && service.is_removed() {
                removed.push(member);
                continue;
            } else if participant.is_touched && !service.is_removed() {
                job.services.set_updating(suite, false);
                started.extend(member.lives().then_some(member));
            }
            if service.is_named && !participant.changes.is_empty() {
                behind.push((Lack::find(&participant.changes), suite));
            } else if service.is_named
                && member.lives()
                && read_release(member) != plan.release.words
            {
                store_release(member, &plan.release.words)?;
            }
            self.record_unplanned_move(service, participant);
        }
        plan.exchange_members(&[], &removed).await?;
        behind.sort();
        for group in behind.chunk_by(|one, other| one.0 == other.0) {
            let suites: Vec<&str> = group.iter().map(|(_, suite)| *suite).collect();
            job.record(
                &scope.step,
                group[0]
                    .0
                    .describe(&suites.join(", "), &plan.release.name()),
            );
        }
        let options = DeployOptions {
            waits: true,
            ..DeployOptions::default()
        };
        job.for_each(started, |member| plan.await_service(member, options))
            .await
    }

    /// The command may have moved a service that the step does not name, or have made an image in its own way.
    fn record_unplanned_move(&self, service: &Followed<'_>, participant: &Participant) {
        let changes = if !service.is_named
            && participant.is_touched
            && participant.changes.is_empty()
            && !service.planned.is_empty()
        {
            service.planned.clone()
        } else if service.planned.is_empty() && participant.has_new_image {
            vec![IMAGE.into()]
        } else {
            return;
        };
        let observed = Observed::Upgraded {
            member: service.member.instance.name.clone(),
            release: self.plan.release.name(),
            changes,
        };
        self.plan.job.record(&self.plan.scope.step, observed);
    }
}

/// The part of a release that a service has not got.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Lack {
    Definition,
    Image,
    Restart,
    Removal,
}

impl Lack {
    fn find(changes: &[String]) -> Self {
        if changes == [REMOVED] {
            Self::Removal
        } else if changes == [IMAGE] {
            Self::Image
        } else if changes.iter().all(|change| is_change_of_files(change)) {
            Self::Restart
        } else {
            Self::Definition
        }
    }

    fn describe(self, suites: &str, release: &str) -> Observed {
        let (message, help) = match self {
            Self::Definition => (
                format!("the command has not moved {suites} to {release}"),
                "Let it run `docker compose up -d` for them, or leave them out of the step.",
            ),
            Self::Image => (
                format!("the command has not moved {suites} to the image of {release}"),
                "Let it run `docker compose up -d --build` for them, or leave them out of the step.",
            ),
            Self::Restart => (
                format!(
                    "the command has not restarted {suites}, whose files have changed in {release}"
                ),
                "`docker compose up -d` overlooks such a change. Let the command run `docker compose up -d --force-recreate` for them, unless they read their files again by themselves.",
            ),
            Self::Removal => (
                format!("the command has not removed {suites}, which {release} lacks"),
                "Let it run `docker compose up -d --remove-orphans`.",
            ),
        };
        Observed::missed_fault(
            message,
            help.into(),
            matches!(self, Self::Definition | Self::Image),
        )
    }
}
