//! A destroy: the driver's work within its limit, and what is removed with the last member.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use banquet_sdk::{Context, Driver, ErrorKind, State};
use banquet_system::cleanup;
use futures::FutureExt;
use tokio::time::Instant;

use crate::event::{Cause, Failure};
use crate::matrix::{Action, Instance, Kind, instance_name, limits};
use crate::plan::Command;
use crate::run::engine::context::context;
use crate::run::engine::job::Job;
use crate::run::engine::scope::Scope;
use crate::run::engine::work::Work;
use crate::run::fault::unlink;
use crate::run::members::gathering::gather;
use crate::run::members::member::Member;
use crate::run::members::workstation;
use crate::state::{ClusterRecord, Maker, StateFile};

/// For so long an engine may still make what a killed run has asked for.
const LATE: Duration = Duration::from_secs(5);

/// The default for a driver of modules. The user sets the limit of each of its calls, often to more
/// than the usual default.
const MODULE_LIMIT: Duration = Duration::from_secs(24 * 60 * 60);

pub(crate) async fn destroy(
    job: &Job<'_>,
    member: &Member,
    work: &Work,
    state: &mut State,
    scope: &Scope,
) -> Result<(), Failure> {
    let driver = job.registry().driver(&work.instance.driver.name)?;
    let own = work.instance.driver.name == member.instance.driver.name;
    crate::run::fault::abandon(job, member, scope).await;
    if own && unlink(job, member, scope).await {
        *state = member.state();
    }
    member.connection.forget().await;
    let cx = removal(job, work, state, scope).await?;
    let mut fading = member.fading(state);
    let together;
    let removal = if let Some(modules) = driver.modules() {
        together = gather(member.take_ticket(), &cx).boxed().await;
        modules.destroy_together(&cx, &mut fading, &together)
    } else {
        // It has a ticket if the configuration has named a driver of modules since it was made.
        drop(member.take_ticket());
        driver.destroy(&cx, &mut fading)
    };
    let ended = destroying(job, &cx, &work.instance.driver.name, removal).await;
    *state = member.kept(&fading);
    if let Some(cache) = cx.member_cache_dir(&member.instance.name)
        && let Err(error) = std::fs::remove_dir_all(&cache)
        && cache.exists()
    {
        job.warn(&format!("the directory {} stays: {error}", cache.display()))
            .await;
    }
    if ended.is_ok()
        && let Err(message) = workstation::remove(&cx, &job.run.kitchen.environment)
    {
        // Files that `sudo` made cannot be removed, and must not fail the test.
        job.warn(&message).await;
    }
    ended
}

/// How long a driver may take to destroy, and where that was said.
fn destroy_limit(job: &Job<'_>, driver: &str) -> (Duration, String) {
    let driver = job.registry().builtin_driver(driver);
    match &job.run.kitchen.matrix.destroy_limit {
        Some(limit) => (limit.length, format!(" ({})", limit.from)),
        None if driver.is_some_and(|it| it.modules().is_some()) => (MODULE_LIMIT, String::new()),
        None => (limits::DESTROY, String::new()),
    }
}

/// The context of a driver that is to remove something, and until when.
async fn removal(
    job: &Job<'_>,
    work: &Work,
    state: &State,
    scope: &Scope,
) -> Result<Context, Failure> {
    let mut cx = context(job, work, Kind::Driver, state, scope).await?;
    // Only the first removals wait, so that many instances do not take longer than one.
    let found_empty = job.run.kitchen.found_empty;
    cx.after_crash |=
        job.run.command == Command::Destroy && found_empty.is_some_and(|at| at.elapsed() < LATE);
    let end = Instant::now() + destroy_limit(job, &work.instance.driver.name).0;
    cx.deadline = Some(cx.deadline.map_or(end, |deadline| deadline.min(end)));
    Ok(cx)
}

/// Runs what a driver does to destroy within the limit that there is for it: what does not
/// answer holds nobody for ever. The state stays, for another attempt.
async fn destroying(
    job: &Job<'_>,
    cx: &Context,
    driver: &str,
    work: impl Future<Output = banquet_sdk::Result<()>>,
) -> Result<(), Failure> {
    let (limit, from) = destroy_limit(job, driver);
    let started = Instant::now();
    let why = match tokio::time::timeout(limit + limits::LAST_WORD, work).await {
        Err(_) => String::new(),
        Ok(Err(error)) if error.kind == ErrorKind::Timeout && started.elapsed() >= limit => {
            format!(": {error}")
        }
        Ok(ended) => {
            return ended.map_err(|error| Failure::driver(error, cx));
        }
    };
    cleanup::settled().await;
    let message = format!("destroying it by driver {driver} took longer than {limit:?}{from}{why}");
    Err(Failure::new(Cause::Timeout, message).hint(
        "Look whether what the driver talks to still answers: `kitchen doctor`. `kitchen: {destroy_timeout: 1h}` gives it more time.",
    ))
}

/// Whether there is a state of any member of `cluster`, which the configuration does not have any more.
fn has_members(job: &Job<'_>, cluster: &str) -> bool {
    let project = &job.run.kitchen.project;
    // The cluster of a newer state is unknown, so it may be this one.
    if !project.newer_states().is_empty() {
        return true;
    }
    let states = project.state_files().unwrap_or_default();
    let of = |state: StateFile| Maker::of(&state.read().ok()?)?.cluster;
    states
        .into_values()
        .any(|state| of(state).as_deref() == Some(cluster))
}

/// Whether a state of a newer format may be of a member that the job's cluster had in an earlier
/// configuration. Only its name is known, which ends with its platform or with the cluster's name.
fn may_have_newer_member(job: &Job<'_>) -> bool {
    let (Some(cluster), kitchen) = (&job.task.cluster, &job.run.kitchen) else {
        return false;
    };
    let suffix = instance_name("", &cluster.platform);
    let is_stray = !kitchen
        .matrix
        .clusters
        .iter()
        .any(|it| it.name == cluster.name);
    let is_configured = |name: &String| kitchen.matrix.instances.iter().any(|it| it.name == *name);
    let newer = kitchen.project.newer_states();
    newer
        .keys()
        .filter(|name| name.ends_with(&suffix) || name.ends_with(&cluster.name))
        .any(|name| is_stray || !is_configured(name))
}

/// Removes what the members shared, once none of them is left.
pub(crate) async fn dissolve(job: &Job<'_>, scope: &Scope) -> Result<(), Failure> {
    if job.members.iter().any(Member::is_known) || may_have_newer_member(job) {
        return Ok(());
    }
    // By cluster and driver: what there is may have been made by others than are configured.
    type Shared<'s> = (Option<&'s str>, &'s str);
    let mut drivers: BTreeMap<Shared<'_>, (Arc<dyn Driver>, &Arc<Instance>)> = BTreeMap::new();
    let members = job.members.iter().map(|member| &member.instance);
    for instance in members.chain(&job.made_otherwise) {
        let name = instance.driver.name.as_str();
        if let Ok(driver) = job.registry().driver(name) {
            let shared = (instance.cluster.as_deref(), name);
            drivers.entry(shared).or_insert((driver, instance));
        }
    }
    for ((cluster, _), (driver, instance)) in drivers {
        let own = job.task.cluster.as_ref().map(|it| it.name.as_str());
        let former = cluster.filter(|it| Some(*it) != own);
        if former.is_some_and(|it| has_members(job, it)) {
            continue;
        }
        let work = Work::of(Action::destroy(), instance, job.task);
        let mut cx = removal(job, &work, &State::in_memory(), scope).await?;
        // Who destroys what `.kitchen` does not know may have killed a run and removed its files.
        cx.after_crash |= job.is_first && job.run.command == Command::Destroy;
        let dissolving = destroying(job, &cx, &instance.driver.name, driver.dissolve(&cx));
        scope.limit("dissolving the cluster", dissolving).await?;
        if let Some(former) = former {
            ClusterRecord::remove(&job.run.kitchen.project.kitchen(), former)?;
        }
    }
    Ok(job.ledger.remove()?)
}
