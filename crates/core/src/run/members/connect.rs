//! Ways to machines: connections, and words that lead commands of the workstation into the members'
//! network.

use std::collections::BTreeMap;
use std::sync::Arc;

use banquet_sdk::{Connection, Exec, Relay, RelayPlace, State};
use banquet_sdk_tools::no_proxy;

use super::hypervisor::guest_is_off;
use super::logged::Logged;
use super::member::Member;
use super::rewriting::Rewriting;
use crate::event::{Cause, Failure};
use crate::matrix::{Action, Kind};
use crate::run::engine::context::{context, driver_context};
use crate::run::engine::infrastructure::until_hypervisor_fails;
use crate::run::engine::job::Job;
use crate::run::engine::scope::Scope;
use crate::run::engine::work::Work;
use crate::run::events::sink::Printed;
use crate::state::Damage;

/// The connection to a member: the one that is open, or a new one. A step that has settings of its
/// own for the transport gets one for itself.
pub(crate) async fn connect(
    job: &Job<'_>,
    member: &Member,
    work: &Work,
    state: &State,
    scope: &Scope,
) -> Result<Arc<dyn Connection>, Failure> {
    let (asked, usual) = (&work.instance.transport, &member.instance.transport);
    let opening = async {
        let opening = Box::pin(open(job, work, state, scope));
        tokio::select! {
            biased;
            opened = until_hypervisor_fails(job, member, opening) => opened,
            failure = Box::pin(guest_is_off(job, member)) => Err(failure),
        }
    };
    let connection = if Arc::ptr_eq(&asked.section, &usual.section) {
        member.connection.get(opening).await?
    } else {
        opening.await?
    };
    if !job.run.options.log_debug {
        return Ok(connection);
    }
    let place = job.place(&work.instance, scope);
    let log = Box::new(Printed::new(&job.run.sink, place, scope));
    Ok(Arc::new(Logged { connection, log }))
}

/// The member's shared connection, outside of an action.
pub(crate) async fn connect_member(
    job: &Job<'_>,
    member: &Member,
    scope: &Scope,
) -> Result<Arc<dyn Connection>, Failure> {
    let work = Work::of(Action::Create, &member.instance, job.task);
    connect(job, member, &work, &member.state(), scope).await
}

async fn open(
    job: &Job<'_>,
    work: &Work,
    state: &State,
    scope: &Scope,
) -> Result<Arc<dyn Connection>, Failure> {
    let registry = &job.run.kitchen.registry;
    let transport = registry.transport(&work.instance.transport.name)?;
    let mut cx = context(job, work, Kind::Transport, state, scope).await?;
    // The connection outlives this step and its limits, which hold for the call alone.
    cx.deadline = None;
    cx.cancel = job.run.stop.now.clone();
    let (name, host) = (
        &cx.plugins.transport,
        state.str("hostname").unwrap_or("the machine"),
    );
    cx.output
        .debug(|| format!("transport {name} connects to {host}"))
        .await;
    let opened = transport.connect(&cx, state).await;
    let opened = opened
        .map_err(|error| Failure::plugin(Cause::Infrastructure, error, &cx, Kind::Transport))?;
    // Commands that have a proxy must reach the members without it.
    let bypass_proxy = |exec: &Exec| no_proxy::for_machine(exec, &BTreeMap::new()).into_owned();
    Ok(Arc::new(Rewriting(opened.into(), bypass_proxy)))
}

/// The way into the members' network: that of the first living member which has one.
pub(crate) async fn local_prefix(job: &Job<'_>, scope: &Scope) -> Result<Vec<String>, Failure> {
    for member in job.members.living() {
        let work = Work::of(Action::Verify, &member.instance, job.task);
        let cx = context(job, &work, Kind::Transport, &member.state(), scope).await?;
        if !cx.local_prefix.is_empty() {
            return Ok(cx.local_prefix);
        }
    }
    Ok(Vec::new())
}

/// Words that lead into the network of a member itself; none where no words do.
pub(crate) async fn network_of(
    job: &Job<'_>,
    member: &Member,
    scope: &Scope,
) -> Result<Option<Vec<String>>, Failure> {
    let driver = job.driver_of(member)?;
    if member.instance.is_workstation(&*driver) {
        return Ok(Some(Vec::new()));
    }
    let (state, cx) = driver_context(job, member, scope).await?;
    let found = driver.network_prefix(&cx, &state).await;
    found.map_err(|error| Failure::driver(error, &cx))
}

/// The driver's relay at `place` of `member`, if it has one.
pub(crate) async fn relay_of(
    job: &Job<'_>,
    member: &Member,
    place: RelayPlace,
    scope: &Scope,
) -> Result<Option<Arc<dyn Relay>>, Failure> {
    let (state, cx) = driver_context(job, member, scope).await?;
    let found = job.driver_of(member)?.relay(&cx, &state, place).await;
    found.map_err(|error| Failure::driver(error, &cx))
}

/// The relay by which the workstation reaches `target`. None if it needs none.
pub(crate) async fn relay_to(
    job: &Job<'_>,
    target: &Member,
    scope: &Scope,
) -> Result<Option<Arc<dyn Relay>>, Failure> {
    let is_on = |member: &&Member| {
        let fault = job.ledger.silenced(&member.instance.name);
        member.lives()
            && fault.is_none_or(|it| it.what != Damage::Off)
            && !job.services.has_ended(&member.instance.suite)
    };
    // A member that is off has no network, so another one of its driver stands in for it.
    let others = job.members.iter();
    let others = others.filter(|it| it.instance.driver.name == target.instance.driver.name);
    match std::iter::once(target).chain(others).find(is_on) {
        Some(member) => relay_of(job, member, RelayPlace::Network, scope).await,
        None => Ok(None),
    }
}
