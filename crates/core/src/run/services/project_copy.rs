//! A job on a cluster that is a [copy](ProjectCopy) of the user's own project.

use std::collections::HashSet;
use std::path::PathBuf;

use banquet_sdk::Context;
use banquet_sdk::project_copy::{ProjectCopy, Publisher};
use banquet_sdk_tools::scratch::Scratch;

use super::health::service_driver;
use crate::event::Cause;
use crate::outcome::Failure;
use crate::plan::Command;
use crate::plan::tree::{Item, each};
use crate::run::engine::context::quiet_context;
use crate::run::engine::job::Job;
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
    if job.run.control.has_private_ports {
        for port in &mut ports {
            if !port.is_udp && !port.host.is_empty() {
                port.publisher = Publisher::Kitchen;
            }
        }
    }
    let named = ports
        .iter()
        .filter(|it| !it.is_udp)
        .map(|it| (it.suite.clone(), it.port));
    job.ports.implicit = job.members.named_ports.add(named);
    job.ports.of_services = ports;
    let mut awaited = HashSet::new();
    let planned = job.task.items.iter().filter_map(|it| match it {
        Item::Step { node, .. } => Some(node),
        _ => None,
    });
    for node in planned.chain(job.task.cluster.iter().flat_map(|it| &it.steps)) {
        each(node, &mut |step| {
            awaited.extend(step.suite.clone().filter(|_| step.behavior().awaits_exit()));
        });
    }
    job.services.awaited_exits.get_or_init(|| awaited);
    job.look_around();
}

/// Names what the cluster shares with the user. A strict run refuses what is in use.
pub(in crate::run) async fn review_shared_data(job: &Job<'_>) -> Result<(), Failure> {
    let Some((copy, _, mut cx)) =
        find_copy(job).filter(|_| !is_cleanup(job) && !job.task.is_single_step)
    else {
        return Ok(());
    };
    cx.cancel = job.run.stop.soon.clone();
    let shared = match copy.shared_data(&cx, true).await {
        Ok(shared) => shared,
        // A hook may start the engine.
        Err(_) => copy.shared_data(&cx, false).await.unwrap_or_default(),
    };
    for data in &shared {
        job.warn(&format!("warning: {}. {}", data.message, data.advice))
            .await;
    }
    let is_strict = job.run.options.gate || job.run.config.is_some_and(|it| it.strict);
    let refused = shared.into_iter().find(|it| is_strict && it.is_in_use);
    refused.map_or(Ok(()), |it| {
        Err(Failure::new(Cause::Config, it.message).hint(it.advice))
    })
}

/// The directory of the programs that lead local commands to the copy.
pub(in crate::run) async fn prepare_wrappers(job: &Job<'_>) -> Result<Option<PathBuf>, Failure> {
    let Some(((copy, member, cx), program)) = find_copy(job).zip(job.run.kitchen.program.as_ref())
    else {
        return Ok(None);
    };
    let install = || async {
        // PATH cannot have a directory with its separator in the name.
        let fits_into_path = std::env::join_paths([&cx.kitchen_dir]).is_ok();
        let directory = if fits_into_path {
            Scratch::below(&cx.kitchen_dir)?
        } else {
            Scratch::outside(&cx.kitchen_dir)?
        };
        copy.install_wrappers(
            &cx,
            &member.state(),
            directory.path(),
            &still_there(program),
        )
        .await?;
        Ok::<_, Failure>(directory)
    };
    Ok(Some(
        job.services
            .wrappers
            .get_or_try_init(install)
            .await?
            .path()
            .into(),
    ))
}
