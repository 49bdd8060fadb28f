//! Forwards ports before a local command runs, and checks the forwards afterwards.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use banquet_sdk::project_copy::CommandWatch;
use banquet_system::Gather;
use banquet_system::tasks::join_all;
use futures::FutureExt;

use super::address::{Unreachable, find_unreachable};
use super::escape::EscapeWatch;
use super::forward::Lease;
use super::host::claim_host_ports;
use super::restarts::may_overlap_restart;
use super::serve::check_transport;
use super::table::Forwarded;
use super::usage::UsageWatch;
use crate::event::{Cause, EventKind, Failure};
use crate::matrix::{Instance, Step};
use crate::plan::{MemberPort, UserCommand};
use crate::run::engine::context::list_module_variables;
use crate::run::engine::job::Job;
use crate::run::engine::scope::Scope;
use crate::run::events::local_secrets::gather_from_files;
use crate::run::members::member::Member;
use crate::run::services::ports::refuse_unpublished_ports;
use crate::run::services::project_copy::{apply_review, start_guard};

/// A command waits this long for the probes of its ports. Slower probes go on beside it.
const REFRESH_LIMIT: Duration = Duration::from_secs(15);

/// A command or tool that is about to run on the workstation.
#[derive(Default)]
pub(in crate::run) struct LocalCommand<'a> {
    /// The texts in which an unreachable address is a mistake, before their expressions are replaced.
    pub texts: Vec<&'a str>,
    /// The member that `instance` means in them.
    pub own: Option<&'a Instance>,
    /// The working directory, relative to the project.
    pub cwd: Option<&'a str>,
    /// Ports of a command that does not run behind the driver's `local_prefix`.
    pub unprefixed_ports: BTreeSet<MemberPort>,
    /// See [`Forwarded::is_for_variables_only`].
    pub is_for_variables_only: bool,
    /// Whether it can call `kitchen step`.
    pub accepts_requests: bool,
    /// See [`UserCommand::follows_members`].
    pub follows_members: bool,
}

impl<'a> LocalCommand<'a> {
    /// The command of `step`, if it runs on the workstation. The kitchen's own requests are none:
    /// they go to the member itself.
    pub fn of_step(job: &'a Job<'_>, step: &Step, command: &UserCommand<'a>) -> Option<Self> {
        let own = job.of_step(step).ok().map(|member| &*member.instance);
        let (texts, cwd) = (command.texts(), command.cwd);
        own.is_none_or(|it| job.is_workstation(it)).then(|| Self {
            texts,
            own,
            cwd,
            accepts_requests: step.form().accepts_requests,
            follows_members: command.follows_members,
            ..Self::default()
        })
    }
}

/// The forwards and findings of one command.
pub(in crate::run) struct Access {
    /// The scope for the command, with its forwarded ports.
    pub scope: Scope,
    leases: Vec<(MemberPort, Lease)>,
    unreachable: Option<Unreachable>,
    usage: Option<UsageWatch>,
    escape: Option<EscapeWatch>,
    engine: Option<Box<dyn CommandWatch>>,
}

impl Access {
    /// Forwards the ports that have no route, and warns of an address that has none.
    pub async fn open(
        job: &Job<'_>,
        command: LocalCommand<'_>,
        scope: &Scope,
    ) -> Result<Self, Failure> {
        let opening = Self::prepare(job, &command, scope).boxed();
        scope.limit("the way to the members", opening).await
    }

    async fn prepare(
        job: &Job<'_>,
        command: &LocalCommand<'_>,
        scope: &Scope,
    ) -> Result<Self, Failure> {
        for text in &command.texts {
            refuse_unpublished_ports(job, text)?;
        }
        let root = &job.run.kitchen.project.root;
        let directory = root.join(command.cwd.unwrap_or_default());
        let mut found = Gather::declaring(job.run.kitchen.config.declared.clone());
        gather_from_files(&mut found, &command.texts, &directory, root);
        job.run.sink.secrets.learn(found);
        let unreachable =
            find_unreachable(job, &command.texts, command.own, &directory, scope).await;
        if let Some(Unreachable { problem, advice }) = &unreachable {
            let (place, message) = (job.place_of_subject(scope), format!("{problem}. {advice}"));
            job.send(EventKind::Warned { place, message }).await;
        }
        claim_host_ports(job).await?;
        let guard = start_guard(job).await?;
        let mut leases = lease_ports(job, command, scope).await?;
        let addresses = leases
            .iter()
            .map(|(port, lease)| (port.clone(), lease.forward.address))
            .collect();
        let chosen = job.ports.chosen_forwards().into_iter();
        let of_living =
            chosen.filter(|((suite, _), _)| job.members.of_suite(suite).is_some_and(Member::lives));
        leases.extend(of_living.map(|(port, forward)| (port, Lease::new(forward))));
        let refreshed = join_all(leases.iter().map(|(_, lease)| lease.forward.refresh()));
        let _ = tokio::time::timeout(REFRESH_LIMIT, refreshed).await;
        // Another program may have taken a port while it was closed.
        if let Some(failure) = leases
            .iter()
            .find_map(|(port, it)| Some(forward_failed(port, it.failure()?)))
        {
            return Err(failure);
        }
        let mut scope = scope.clone();

        scope.forwarded = Some(Arc::new(Forwarded {
            addresses,
            is_for_variables_only: command.is_for_variables_only,
            wrappers: guard.and_then(|guard| Some(guard.wrappers()?.into())),
            engine_detour: guard.map(|guard| guard.detour().clone()),
            module_variables: list_module_variables(job, command.own)?,
            redirections: job.ports.redirections(),
        }));
        Ok(Self {
            scope,
            leases,
            unreachable,
            usage: UsageWatch::begin(job, &command.texts, &directory),
            escape: EscapeWatch::begin(job),
            engine: match guard {
                Some(guard) => Some(guard.watch().await),
                None => None,
            },
        })
    }

    /// Corrects the result of the command if the way to a member decided it, and not the member.
    pub async fn close<T>(
        self,
        job: &Job<'_>,
        mut result: Result<T, Failure>,
    ) -> Result<T, Failure> {
        if let Some(watch) = &self.engine {
            result = apply_review(job, watch.finish().await, result).await;
        }
        let cause = result.as_ref().err().map(|failure| failure.cause);
        let is_blamed = matches!(
            cause,
            Some(Cause::Verify | Cause::Converge | Cause::Timeout)
        );
        if cause.is_some() && !is_blamed {
            return result;
        }
        let has_used_forward = self.leases.iter().any(|(_, it)| it.had_clients());
        if let Some(escape) = &self.escape {
            escape.finish(job, has_used_forward)?;
        }
        if let Some(usage) = self.usage {
            usage
                .finish(job, &self.scope.step, has_used_forward)
                .boxed()
                .await;
        }
        for (port, lease) in &self.leases {
            let mut failure = lease.failure();
            if failure.is_none() && is_blamed && lease.had_clients() {
                // A stream that breaks does not say why.
                failure = check_transport(job, port).boxed().await.err();
            }
            if let Some(failure) = failure {
                return Err(forward_failed(port, failure));
            }
        }
        match (result, self.unreachable) {
            (Err(failure), Some(Unreachable { problem, advice })) => {
                let message = format!("{}; {problem}", failure.message);
                Err(Failure::new(Cause::Config, message).hint(advice))
            }
            (result, _) => result,
        }
    }
}

/// Opens or closes the local ports after a step that a running command has requested.
pub(in crate::run) async fn refresh_forwards(job: &Job<'_>) {
    let forwards = job.ports.all_forwards();
    let refreshed = join_all(forwards.iter().map(|it| it.refresh()));
    let _ = tokio::time::timeout(REFRESH_LIMIT, refreshed).await;
}

pub(super) async fn lease_ports(
    job: &Job<'_>,
    command: &LocalCommand<'_>,
    scope: &Scope,
) -> Result<Vec<(MemberPort, Lease)>, Failure> {
    let mut leases = Vec::from_iter(
        job.ports
            .host_forwards()
            .into_iter()
            .map(|(port, it)| (port, Lease::new(it))),
    );
    let mut candidates = Vec::new();
    let mut of_images = job.members.list_image_ports();
    of_images.retain(|port| !command.unprefixed_ports.contains(port));
    for port in job
        .members
        .named_ports
        .0
        .union(&command.unprefixed_ports)
        .chain(&of_images)
    {
        if let Some(member) = job.members.of_suite(&port.0).filter(|it| it.lives())
            && leases.iter().all(|it| it.0 != *port)
        {
            candidates.push((port, member));
        }
    }
    let may_move = |member: &Member| {
        job.driver_of(member)
            .is_ok_and(|it| it.capabilities().may_change_address)
    };
    let must_follow = !command.follows_members
        && candidates.iter().any(|(_, member)| may_move(member))
        && may_overlap_restart(job, &command.texts, command.accepts_requests, scope).await;
    for chunk in candidates.chunks(job.run.options.members.max(1)) {
        let mut answers = Vec::new();
        for (port, member) in chunk {
            let has_prefix = !command.unprefixed_ports.contains(*port);
            answers.push(job.dialer().needs_forward(member, has_prefix, scope));
        }
        for ((port, member), needs_forward) in chunk.iter().zip(join_all(answers).await) {
            if needs_forward || (must_follow && may_move(member)) {
                let forward = job.ports.forward(port, of_images.contains(*port));
                let forward = forward.map_err(|error| forward_failed(port, error.into()))?;
                leases.push(((*port).clone(), Lease::new(forward)));
            }
        }
    }
    Ok(leases)
}

fn forward_failed((suite, port): &MemberPort, failure: Failure) -> Failure {
    Failure {
        cause: Cause::Infrastructure,
        message: format!("forward port {port} of {suite}: {}", failure.message),
        verdict: false,
        ..failure
    }
}
