//! The calls of a driver that installs hosts of a pool.

use std::collections::BTreeMap;
use std::sync::Arc;

use banquet_sdk::{Error, ErrorKind, Result};

use crate::event::{Cause, Failure};
use crate::matrix::{ActionKind, Instance, Kind, Step};
use crate::run::engine::context::{context, driver_context};
use crate::run::engine::job::Job;
use crate::run::engine::scope::Scope;
use crate::run::engine::work::Work;
use crate::run::fault::rejoin_after_reinstall;

/// Gets the hosts of all `instances` at once, so that none takes the only host that suits another.
pub(crate) async fn reserve(
    job: &Job<'_>,
    instances: &[Arc<Instance>],
    scope: &Scope,
) -> Result<(), Failure> {
    let mut by_driver: BTreeMap<&str, Vec<_>> = BTreeMap::new();
    for instance in instances {
        let member = job.members.member(instance)?;
        if job.driver_of(member)?.as_installer().is_some() {
            let members = by_driver.entry(&instance.driver.name).or_default();
            members.push(driver_context(job, member, scope).await?);
        }
    }
    for (name, mut members) in by_driver {
        if let Some(installer) = job.registry().driver(name)?.as_installer() {
            let reserved = installer.reserve(&mut members).await;
            reserved.map_err(|error| Failure::driver(error, &members[0].1))?;
        }
    }
    Ok(())
}

/// Replaces the expressions in a file for `instance`. Members that only have a host count too.
pub(crate) fn expand(job: &Job<'_>, instance: &Instance, text: &str) -> Result<String> {
    let expressions = job
        .expressions(Some(instance), false)
        .with_peers(job.members.peers());
    let expanded = expressions.setting(text, None);
    expanded.map_err(|it| Error::new(ErrorKind::Config, it.message).with_hints(it.hints))
}

pub(super) async fn reinstall(job: &Job<'_>, step: &Step, scope: &Scope) -> Result<(), Failure> {
    let member = job.of_step(step)?;
    let driver = job.driver_of(member)?;
    let installer = driver.as_installer().ok_or_else(|| {
        let message = format!(
            "{}: driver {} cannot reinstall",
            step.text, member.instance.driver.name
        );
        Failure::new(Cause::Config, message)
    })?;
    let work = Work::step(step, &member.instance, job.task);
    let busy = job.exclude_actions(member).await;
    // Whether it succeeds or not, the old system is lost.
    let mut state = member.state();
    state.set("last_action", ActionKind::Create.word());
    state.set("last_attempted_action", ActionKind::Reinstall.word());
    state.remove("host_name");
    let cx = context(job, &work, Kind::Driver, &state, scope).await?;
    let failed = |error| Failure::driver(error, &cx);
    state.checkpoint().map_err(failed)?;
    member.connection.forget().await;
    let expand = |text: &str| expand(job, &member.instance, text);
    let installed = installer.reinstall(&cx, &mut state, &expand).await;
    member.connection.forget_unless_opening();
    installed.map_err(failed)?;
    drop(busy);
    rejoin_after_reinstall(job, member, scope).await
}
