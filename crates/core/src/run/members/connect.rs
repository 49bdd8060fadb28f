//! Connections to machines.

use std::collections::BTreeMap;
use std::sync::Arc;

use banquet_sdk::{Connection, Exec, Shell, State};
use banquet_system::no_proxy;
use banquet_system::process::unlisted;

use super::hypervisor::guest_is_off;
use super::logged::Logged;
use super::member::Member;
use super::no_machine::NoMachine;
use super::rewriting::Rewriting;
use crate::event::{Cause, Failure};
use crate::matrix::Kind;
use crate::plan::module_without_machine;
use crate::run::engine::context::context;
use crate::run::engine::infrastructure::until_hypervisor_fails;
use crate::run::engine::job::Job;
use crate::run::engine::scope::Scope;
use crate::run::engine::work::Work;
use crate::run::events::sink::Printed;

/// The connection to a member: the one that is open, or a new one. A step that has settings of its
/// own for the transport gets one for itself.
pub(crate) async fn connect(
    job: &Job<'_>,
    member: &Member,
    work: &Work,
    state: &State,
    scope: &Scope,
) -> Result<Arc<dyn Connection>, Failure> {
    let driver = job.builtin_driver(&work.instance);
    let Some(driver) = driver.filter(|it| it.modules().is_some()) else {
        return connect_to_machine(job, member, work, state, scope).await;
    };
    let mut state = state.clone();
    while !work.instance.lacks_machine(&**driver, &state) {
        // An attempt at the old address could reach the member that has it now.
        tokio::select! {
            biased;
            () = member.replaced.notified() => {}
            connected = Box::pin(connect_to_machine(job, member, work, &state, scope)) => return connected,
        }
        state = member.state();
    }
    Ok(Arc::new(NoMachine(module_without_machine)))
}

async fn connect_to_machine(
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
    Ok(Arc::new(Logged {
        connection,
        log,
        instance: work.instance.name.clone(),
    }))
}

/// The member's shared connection, outside of an action.
pub(crate) async fn connect_member(
    job: &Job<'_>,
    member: &Member,
    scope: &Scope,
) -> Result<Arc<dyn Connection>, Failure> {
    let work = Work::plain(&member.instance, job.task);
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
    // A transport in another program starts its own shell, which the command must not find.
    let may_list_code =
        cx.shell() == Shell::Posix && !registry.is_builtin(Kind::Transport, &cx.plugins.transport);
    let rewrite = move |exec: &Exec| {
        // Commands that have a proxy must reach the members without it.
        let exec = no_proxy::for_machine(exec, &BTreeMap::new());
        if may_list_code && unlisted::reads_process_list(&exec.command) {
            return unlisted::exec(&exec);
        }
        exec.into_owned()
    };
    Ok(Arc::new(Rewriting(opened.into(), rewrite)))
}
