//! A job on a cluster that is a [copy](ProjectCopy) of the user's own project.

use std::collections::HashSet;

use banquet_sdk::Context;
use banquet_sdk::project_copy::{
    CommandGuard, CommandReview, GuardOptions, ProjectCopy, SharedData,
};

use super::health::service_driver;
use crate::event::{Cause, Failure};
use crate::matrix::each;
use crate::plan::{Command, Item};
use crate::run::engine::context::{driver_context, quiet_context};
use crate::run::engine::job::Job;
use crate::run::engine::scope::Scope;
use crate::run::members::member::Member;
use crate::run::members::own::still_there;

/// The driver, with the first service and its context.
pub(in crate::run) fn find_copy<'a>(
    job: &'a Job<'_>,
) -> Option<(&'a dyn ProjectCopy, &'a Member, Context)> {
    job.members.iter().find_map(|it| {
        Some((
            service_driver(job, it)?.as_project_copy()?,
            it,
            quiet_context(job, it),
        ))
    })
}

/// Such a job must work whatever else is running.
pub(in crate::run) fn is_cleanup(job: &Job<'_>) -> bool {
    matches!(job.run.command, Command::Destroy | Command::Heal)
}

/// Gives a new job the ports of its services, and the exits that its steps wait for.
pub(in crate::run) fn describe_services(job: &mut Job<'_>) {
    // The driver reports unreadable files when it needs them.
    let Some(ports) = find_copy(job).map(|(copy, _, cx)| copy.ports(&cx).unwrap_or_default())
    else {
        return;
    };
    let mut ports = Vec::from_iter(
        ports
            .into_iter()
            .filter(|it| job.members.of_suite(&it.suite).is_some()),
    );
    ports.sort_by_key(|it| it.host.is_empty());
    let named = ports
        .iter()
        .filter(|it| !it.is_udp)
        .map(|it| (it.suite.clone(), it.port));
    job.ports.implicit = job.members.named_ports.add(named);
    job.ports.of_services = ports;
    let mut awaited = HashSet::new();
    let mut has_upgrade_command = job.run.control.expects_upgrade_command;
    let planned = job.task.items.iter().filter_map(|it| match it {
        Item::Step { node, .. } => Some(node),
        _ => None,
    });
    for node in planned.chain(job.task.cluster.iter().flat_map(|it| &it.steps)) {
        each(node, &mut |step| {
            awaited.extend(step.suite.clone().filter(|_| step.behavior().awaits_exit()));
            has_upgrade_command |=
                step.form().changes_release && step.behavior().command().is_some();
        });
    }
    job.services.awaited_exits.get_or_init(|| awaited);
    job.services
        .has_upgrade_command
        .get_or_init(|| has_upgrade_command);
    job.look_around();
}

/// Names what the cluster shares with the user, and refuses the ways into their own project. A strict run also
/// refuses shared data that is in use.
pub(in crate::run) async fn review_shared_data(job: &Job<'_>) -> Result<(), Failure> {
    let Some((copy, _, mut cx)) =
        find_copy(job).filter(|_| !is_cleanup(job) && !job.task.is_single_step)
    else {
        return Ok(());
    };
    cx.cancel = job.run.stop.soon.clone();
    let mut shared = match copy.shared_data(&cx, true).await {
        Ok(shared) => shared,
        // A hook may start the engine.
        Err(_) => copy.shared_data(&cx, false).await.unwrap_or_default(),
    };
    if job.task.begins_anew() {
        shared.retain(|data| !data.ends_with_cluster);
    }
    let is_strict = job.run.options.gate || job.run.kitchen.config.strict;
    let is_refused = |data: &SharedData| data.is_refused || (is_strict && data.is_in_use);
    let refused = shared
        .iter()
        .position(is_refused)
        .map(|index| shared.remove(index));
    for data in &shared {
        job.warn(&format!("warning: {}. {}", data.message, data.advice))
            .await;
    }
    refused.map_or(Ok(()), |data| {
        Err(Failure::new(Cause::Config, data.message).hint(data.advice))
    })
}

/// Brings the user's edits into a living cluster, so that no command tests the files of an earlier one.
pub(in crate::run) async fn refresh_files(job: &Job<'_>, scope: &Scope) -> Result<(), Failure> {
    // The user may edit files while an exploration runs.
    if is_cleanup(job) || job.task.begins_anew() || job.run.control.is_exploration() {
        return Ok(());
    }
    let living = job.members.living();
    let mut copies =
        living.filter_map(|member| Some((service_driver(job, member)?.as_project_copy()?, member)));
    let Some((copy, member)) = copies.next() else {
        return Ok(());
    };
    let (state, cx) = driver_context(job, member, scope).await?;
    Ok(copy.refresh_files(&cx, &state).await?)
}

/// The guard of the job's local commands. None unless the cluster is a copy.
pub(in crate::run) async fn start_guard<'a>(
    job: &'a Job<'_>,
) -> Result<Option<&'a dyn CommandGuard>, Failure> {
    let Some((copy, member, cx)) = find_copy(job) else {
        return Ok(None);
    };
    let start = || async {
        let kitchen = job.run.kitchen.program.as_deref().map(still_there);
        let options = GuardOptions {
            kitchen: kitchen.as_deref(),
            has_redirected_ports: !job.ports.redirections().is_empty(),
            host_ports: &job.ports.list_claimed(),
            forwards: &job.ports.forward_mapped_ports()?,
        };
        copy.guard_commands(&cx, &member.state(), options).await
    };
    let guard = job.services.guard.get_or_try_init(start).await?;
    Ok(Some(guard.as_ref()))
}

/// Fails a command during which the user's project has lost something, and adds the guard's refusals to its result.
pub(in crate::run) async fn apply_review<T>(
    job: &Job<'_>,
    review: CommandReview,
    result: Result<T, Failure>,
) -> Result<T, Failure> {
    if !review.removed.is_empty() {
        let message = format!(
            "your own project has lost {} while a local command ran",
            review.removed.join(", ")
        );
        let failure = Failure::new(Cause::Config, message).hint(
            "Unless you have removed that yourself, the command has reached the engine without `DOCKER_HOST`, as `/usr/bin/sudo`, `env -i` and `docker --host` do.",
        );
        return Err(failure);
    }
    match result {
        // Clients of the engine's API may not print its message.
        Err(failure) => Err(failure.with_hints(review.refusals)),
        Ok(value) => {
            for refusal in &review.refusals {
                job.warn(refusal).await;
            }
            Ok(value)
        }
    }
}
