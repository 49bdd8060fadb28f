//! What members hear of each other, before and after they exist.

use std::sync::Arc;
use std::time::Duration;

use banquet_sdk::{Peers, State};
use banquet_sdk_tools::shell::Commands;
use banquet_system::process::Collect;
use futures::StreamExt;

use crate::event::{Cause, Failure, Outcome};
use crate::matrix::{Instance, Kind, phases};
use crate::run::engine::context::{context, driver_context};
use crate::run::engine::job::Job;
use crate::run::engine::scope::Scope;
use crate::run::engine::work::Work;
use crate::run::members::connect::connect_member;
use crate::run::members::member::Member;
use crate::run::members::peer_files::{PeerFiles, is_host_name};
use crate::run::releases::members::choose_first_release;

/// How long a member may take to say its host name.
const ASKED: Duration = Duration::from_secs(10);

/// Every one of `members` hears of all members of the cluster, one after another: drivers hand
/// out addresses by the order.
pub(crate) async fn gossip(
    job: &Job<'_>,
    members: &[Arc<Instance>],
    scope: &Scope,
) -> Result<(), Failure> {
    super::install::reserve(job, members, scope).await?;
    let peers = job.members.peers();
    for instance in members {
        let member = job.members.member(instance)?;
        let phase = async {
            choose_first_release(job, member)?;
            let driver = job.driver_of(member)?;
            let (mut state, cx) = driver_context(job, member, scope).await?;
            let error = |error| Failure::driver(error, &cx);
            driver
                .gossip(&cx, &peers, &mut state)
                .await
                .map_err(error)?;
            if state.values().is_empty() {
                return Ok(());
            }
            state.checkpoint().map_err(error)
        };
        as_phase(job, phases::GOSSIP, instance, scope, phase).await?;
    }
    // Drivers have recorded aliases and addresses.
    job.look_around();
    Ok(())
}

/// Every living member hears the real addresses of all.
pub(crate) async fn late_gossip(job: &Job<'_>, scope: &Scope) -> Result<(), Failure> {
    let _turn = job.gossiping.lock().await;
    super::modules::refresh_members(job)?;
    let answers = |member: &&Member| job.ledger.silenced(&member.instance.name).is_none();
    let awake = job.members.living().filter(answers);
    let awake: Vec<_> = awake.collect();
    let at_once = job.run.options.members.max(1);
    futures::stream::iter(awake)
        .for_each_concurrent(at_once, |member| learn_host_name(job, member, scope))
        .await;
    job.look_around();
    let known = job.members.known();
    let files = PeerFiles::new(&known.peers);
    let (awake, silent): (Vec<_>, Vec<_>) = job.members.living().partition(answers);
    job.for_each(awake, |member| {
        inform(job, member, &known.peers, &files, scope)
    })
    .await?;
    // Who is off or frozen hears of it later.
    Ok(job.ledger.set_all_heard(silent.is_empty())?)
}

/// Asks a member for its host name, if the driver reports none. One that does not answer
/// has no host name.
async fn learn_host_name(job: &Job<'_>, member: &Member, scope: &Scope) {
    let mut state = member.state_for_fault();
    if state.str("host_name").is_some() {
        return;
    }
    let command = member.instance.shell().host_name();
    let asking = async {
        let connection = connect_member(job, member, scope).await.ok()?;
        let said = Collect::default();
        let status = connection.exec(&command, &said).await.ok()?;
        status.success().then(|| said.into_parts().0)
    };
    let Ok(Some(said)) = tokio::time::timeout(ASKED, asking).await else {
        return;
    };
    let name = said.trim();
    if is_host_name(name) {
        state.set("host_name", name);
        // What was not noted is asked again.
        let _ = state.checkpoint();
    }
}

async fn inform(
    job: &Job<'_>,
    member: &Member,
    peers: &Peers,
    files: &PeerFiles,
    scope: &Scope,
) -> Result<(), Failure> {
    let instance = &member.instance;
    let phase = async {
        let driver = job.driver_of(member)?;
        let (_, cx) = driver_context(job, member, scope).await?;
        // Another step may destroy the member meanwhile.
        let mut state = member.state_for_fault();
        let error = |error| Failure::driver(error, &cx);
        driver
            .late_gossip(&cx, peers, &mut state)
            .await
            .map_err(error)?;
        introduce(job, member, &mut state, scope).await?;
        state.checkpoint().map_err(error)?;
        let capabilities = driver.capabilities();
        if instance.is_workstation(&*driver)
            || instance.lacks_machine(&*driver, &state)
            || files.offer_to(&*driver, &cx, &state).await.map_err(error)?
        {
            return Ok(());
        }
        let connection = connect_member(job, member, scope).await?;
        files
            .write(&*connection, cx.shell(), !capabilities.names_resolve)
            .await
            .map_err(error)
    };
    as_phase(job, phases::LATE_GOSSIP, instance, scope, phase).await
}

/// Writes the peers again on a member that was off: a container begins with a new hosts file.
pub(crate) async fn remind(job: &Job<'_>, member: &Member, scope: &Scope) -> Result<(), Failure> {
    let driver = job.driver_of(member)?;
    if driver.capabilities().names_resolve || job.is_workstation(&member.instance) {
        return Ok(());
    }
    let (state, cx) = driver_context(job, member, scope).await?;
    let error = |error| Failure::driver(error, &cx);
    let files = PeerFiles::new(&cx.peers);
    if files.offer_to(&*driver, &cx, &state).await.map_err(error)? {
        return Ok(());
    }
    let connection = connect_member(job, member, scope).await?;
    let applied = files.write(&*connection, cx.shell(), true).await;
    applied.map_err(error)
}

/// The member's provisioner leaves word for those of the others.
async fn introduce(
    job: &Job<'_>,
    member: &Member,
    state: &mut State,
    scope: &Scope,
) -> Result<(), Failure> {
    let work = &Work::plain(&member.instance, job.task);
    // One that this build does not have fails the converge, if there is any.
    let Ok(provisioner) = job.registry().provisioner(&work.instance.provisioner.name) else {
        return Ok(());
    };
    let cx = context(job, work, Kind::Provisioner, state, scope).await?;
    provisioner
        .introduce(&cx, state)
        .await
        .map_err(|error| Failure::plugin(Cause::Infrastructure, error, &cx, Kind::Provisioner))
}

/// `work` between the events of an action.
pub(crate) async fn as_phase(
    job: &Job<'_>,
    action: &str,
    instance: &Instance,
    scope: &Scope,
    work: impl Future<Output = Result<(), Failure>>,
) -> Result<(), Failure> {
    let work = scope.limit(action, work);
    job.report_action(job.place(instance, scope), action, work, Outcome::Failed)
        .await
}
