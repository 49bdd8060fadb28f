//! Saves the disks of all members at one moment, and brings them back.

use std::path::PathBuf;

use banquet_sdk::power_control::Switch;
use banquet_sdk::{DiskAction, Power, Snapshots, Status};
use banquet_sdk_tools::tool::lookup;
use banquet_system::private;
use banquet_system::tasks::join_all;

use super::destroy::{destroy, dissolve};
use super::gossip::{as_phase, gossip, late_gossip};
use crate::event::{Cause, Failure};
use crate::matrix::{Action, phases};
use crate::run::engine::context::driver_context;
use crate::run::engine::job::Job;
use crate::run::engine::scope::Scope;
use crate::run::engine::work::Work;
use crate::run::fault::{abandon, none_outlives, powered, status};
use crate::run::members::hypervisor::has_hypervisor;
use crate::run::members::member::{Member, names};
use crate::run::members::service;
use crate::run::observers::log_marking::mark_for_snapshot;
use crate::snapshots::{Knowledge, SavedMember, Snapshot};
use crate::state;
use crate::state::{Ended, Site, made_with};

/// Key of the state during a restore: the address that the member had in the snapshot.
const SAVED_ADDRESS: &str = "saved_address";

/// A snapshot of the same name stays until this one is complete.
pub(crate) async fn save(job: &Job<'_>, name: &str, scope: &Scope) -> Result<Snapshot, Failure> {
    let (store, subject) = (job.run.kitchen.snapshots(), job.task.subject.name());
    let living: Vec<_> = job.members.living().collect();
    if living.is_empty() {
        return Err(
            Failure::new(Cause::Config, format!("{subject} was never created"))
                .hint("Run `kitchen converge` before."),
        );
    }
    refuse_faults_in_memory(job, &living)?;
    job.note(scope, format!("saving snapshot {name}")).await;
    mark_for_snapshot(job, name, scope).await;
    job.converges.save_snapshot(name);
    let mut snapshot = store.begin(subject, name);
    snapshot.members = living
        .iter()
        .map(|it| SavedMember {
            peer: it.peer(),
            last_action: it.last_action().unwrap_or_default(),
        })
        .collect();
    snapshot.knowledge = knowledge(job)?;
    let saving = async {
        snapshot.write()?;
        while_paused(
            job,
            &living,
            scope,
            job.for_each(living.iter().copied(), |member| {
                disk(job, member, &snapshot, DiskAction::Save, scope)
            }),
        )
        .await?;
        Ok(store.finish(&mut snapshot).await?)
    };
    if let Err(failure) = saving.await {
        // What stays is removed by the next command.
        let _ = recover(job).await;
        return Err(failure);
    }
    let mut spared = job.snapshots.lock().await;
    spared.push(name.into());
    for old in store.surplus(subject, &spared) {
        job.note(
            scope,
            format!(
                "removing snapshot {}, which is over the limits of `snapshots`",
                old.name
            ),
        )
        .await;
        store.remove(&old).await?;
    }
    Ok(snapshot)
}

/// A restore would bring such a fault back with the memory, and nothing would undo it.
fn refuse_faults_in_memory(job: &Job<'_>, living: &[&Member]) -> Result<(), Failure> {
    let mut faults = job.ledger.broken();
    faults.retain(|it| {
        it.impact()
            .site()
            .is_some_and(|site| site != Site::Workstation)
    });
    for member in living.iter().filter(|it| has_hypervisor(job, it)) {
        let name = &member.instance.name;
        if let Some(fault) = faults.iter().find(|it| it.concerns(name)) {
            let message = format!("a snapshot of {name} would include `{}`", fault.step);
            return Err(Failure::new(Cause::Config, message).hint("Write `heal` before it."));
        }
    }
    Ok(())
}

async fn while_paused(
    job: &Job<'_>,
    living: &[&Member],
    scope: &Scope,
    work: impl Future<Output = Result<(), Failure>>,
) -> Result<(), Failure> {
    let mut running = Vec::new();
    for member in living {
        let can_pause = job
            .driver_of(member)?
            .can_switch(Switch::Plain(Power::Pause));
        if can_pause && status(job, member, scope).await? == Status::Running {
            running.push(*member);
        }
    }
    let paused = job.ledger.note(
        "snapshot",
        state::StoredFault::paused(),
        names(std::slice::from_ref(&running)),
    )?;
    let last = Scope::new(&job.run.stop.now).at_step(&scope.step);
    let last = &last;
    let switch = |power| {
        job.for_each(running.iter().copied(), move |member| {
            powered(job, member, power, last)
        })
    };
    let ended = match switch(Power::Pause).await {
        Ok(()) => work.await,
        failed => failed,
    };
    let resumed = switch(Power::Resume).await;
    ended.and(resumed.and_then(|()| Ok(job.ledger.strike_off(&[paused.id])?)))
}

/// Removes the half snapshots of killed commands. An instance has no ledger that would resume it.
pub(crate) async fn recover(job: &Job<'_>) -> Result<(), Failure> {
    let (store, scope) = (job.run.kitchen.snapshots(), Scope::new(&job.run.stop.now));
    for half in store
        .of(job.task.subject.name())
        .iter()
        .filter(|it| !it.is_complete())
    {
        for member in job.members.living().filter(|_| job.task.cluster.is_none()) {
            if status(job, member, &scope).await? == Status::Paused {
                powered(job, member, Power::Resume, &scope).await?;
            }
        }
        store.remove(half).await?;
    }
    Ok(())
}

/// The step and the command `restore`. Within a test, the steps that have run stay on the record.
pub(crate) async fn restore_step(job: &Job<'_>, name: &str, scope: &Scope) -> Result<(), Failure> {
    let store = job.run.kitchen.snapshots();
    let snapshot = store.named(job.task.subject.name(), name)?;
    snapshot.check(&job.task.subject)?;
    store.size(&snapshot).await?;
    let steps = if scope.step.is_empty() {
        snapshot.knowledge.steps.clone()
    } else {
        job.ledger.steps()
    };
    let resumed = restore(job, &snapshot, steps, scope).await?;
    start_all(job, &resumed, scope).await
}

/// Replaces the machines, and gives each its peers. No hook runs. Returns the names of the members
/// that were restored with their memory.
pub(crate) async fn restore(
    job: &Job<'_>,
    snapshot: &Snapshot,
    steps: Vec<Ended>,
    scope: &Scope,
) -> Result<Vec<String>, Failure> {
    job.note(
        scope,
        format!(
            "restoring snapshot {} of {:.0}",
            snapshot.name, snapshot.saved
        ),
    )
    .await;
    job.snapshots.lock().await.push(snapshot.name.clone());
    job.log_marks.restore_snapshot(&snapshot.name);
    job.converges.restore_snapshot(&snapshot.name);
    for member in job.members.iter() {
        abandon(job, member, scope).await;
        none_outlives(job, std::slice::from_ref(&member.instance))?;
    }
    let mut saved: Vec<_> = snapshot.members.iter().collect();
    // Drivers hand out addresses in order.
    saved.sort_by_key(|it| {
        it.peer
            .address
            .as_ref()
            .and_then(|it| it.parse::<std::net::IpAddr>().ok())
    });
    let members: Vec<_> = saved
        .iter()
        .filter_map(|it| job.members.named(&it.peer.instance))
        .collect();

    job.ledger.begin_with(Some(1))?;
    job.for_each(job.members.iter(), |member| {
        make_room(job, member, snapshot, scope)
    })
    .await?;
    if can_keep_shared(job, &members, snapshot, scope).await? {
        job.ledger.remove()?;
    } else {
        dissolve(job, scope).await?;
    }
    job.ledger.go_back(Vec::new())?;
    job.look_around();
    if job.task.cluster.is_some() {
        offer_saved_addresses(job, snapshot)?;
        gossip(
            job,
            &Vec::from_iter(members.iter().map(|it| it.instance.clone())),
            scope,
        )
        .await?;
    }
    job.for_each(members.iter().copied(), |member| {
        disk(job, member, snapshot, DiskAction::Restore, scope)
    })
    .await?;
    let resumed = resume_together(job, &members, scope).await?;
    for (member, saved) in members.iter().zip(saved) {
        let mut state = member.state();
        state.remove(SAVED_ADDRESS);
        if job.driver_of(member)?.services().is_none() {
            let root = &job.run.kitchen.project.root;
            state.set(made_with::KEY, made_with::digests(&member.instance, root));
        }
        state.set("last_action", &*saved.last_action);
        state.set("last_error", serde_json::Value::Null);
        state.checkpoint()?;
    }
    job.look_around();
    if job.task.cluster.is_none() {
        return Ok(resumed);
    }
    for (path, text) in &snapshot.knowledge.shared {
        let file = shared_directory(job).join(path);
        private::directory(&file.with_file_name(""))?;
        private::replace(&file, text.as_bytes())?;
    }
    job.ledger.go_back(steps)?;
    late_gossip(job, scope).await?;
    Ok(resumed)
}

/// After a member has moved, the order alone does not give the members their addresses back.
fn offer_saved_addresses(job: &Job<'_>, snapshot: &Snapshot) -> Result<(), Failure> {
    for saved in &snapshot.members {
        if let Some(member) = job.members.named(&saved.peer.instance)
            && job.driver_of(member)?.can_switch(Switch::StartAtNewAddress)
        {
            let mut state = member.state();
            state.set(SAVED_ADDRESS, saved.peer.address.clone());
            state.checkpoint()?;
        }
    }
    Ok(())
}

/// Whether the drivers can restore `members` into what the destroyed ones shared, such as a network.
async fn can_keep_shared(
    job: &Job<'_>,
    members: &[&Member],
    snapshot: &Snapshot,
    scope: &Scope,
) -> Result<bool, Failure> {
    if !job.made_otherwise.is_empty() || members.len() != job.members.iter().len() {
        return Ok(false);
    }
    for member in members {
        let (_, cx) = driver_context(job, member, scope).await?;
        let (driver, disk) = (job.driver_of(member)?, snapshot.disk(&member.instance.name));
        let Some(snapshots) = driver.snapshots() else {
            return Ok(false);
        };
        let asking = async { Ok(snapshots.is_ready_for_restore(&cx, &disk).await) };
        // The restore itself reports what is wrong.
        if !scope.limit("the restore", asking).await?.unwrap_or(false) {
            return Ok(false);
        }
    }
    Ok(true)
}

/// Resumes the members that a hypervisor has restored with their memory, and returns their names. If
/// one ran before the others exist, it would see them fail.
async fn resume_together(
    job: &Job<'_>,
    members: &[&Member],
    scope: &Scope,
) -> Result<Vec<String>, Failure> {
    let mut paused = Vec::new();
    for member in members.iter().filter(|it| has_hypervisor(job, it)) {
        if status(job, member, scope).await? == Status::Paused {
            paused.push(*member);
        }
    }
    let resuming = paused
        .iter()
        .map(|member| powered(job, member, Power::Resume, scope));
    let results = join_all(resuming).await;
    results.into_iter().collect::<Result<(), _>>()?;
    Ok(paused.iter().map(|it| it.instance.name.clone()).collect())
}

/// All start at once, as after a power cut: one may need the others to become `ready`. The services of
/// the members in `resumed` still run.
pub(crate) async fn start_all(
    job: &Job<'_>,
    resumed: &[String],
    scope: &Scope,
) -> Result<(), Failure> {
    let living: Vec<_> = job.members.living().collect();
    join_all(
        living
            .iter()
            .filter(|member| !resumed.contains(&member.instance.name))
            .map(|member| service::start(job, member, scope)),
    )
    .await
    .into_iter()
    .collect::<Result<(), _>>()?;
    job.for_each(living.iter().copied(), |member| {
        service::ready(job, member, scope)
    })
    .await
}

/// Destroys the machine, unless it holds its own saved disk.
async fn make_room(
    job: &Job<'_>,
    member: &Member,
    snapshot: &Snapshot,
    scope: &Scope,
) -> Result<(), Failure> {
    let made = member
        .as_made(&job.run.kitchen.registry)
        .unwrap_or_else(|| member.instance.clone());
    let holds_disks =
        job.registry().driver(&made.driver.name)?.snapshot_kind() == Snapshots::InMachine;
    if holds_disks
        && snapshot
            .members
            .iter()
            .any(|it| it.peer.instance == made.name && it.peer.driver == made.driver.name)
    {
        member.connection.forget().await;
        return Ok(());
    }
    let work = Work::of(Action::destroy(), &made, job.task);
    scope
        .limit(
            "the restore",
            destroy(job, member, &work, &mut member.state(), scope),
        )
        .await?;
    member.forget()
}

async fn disk(
    job: &Job<'_>,
    member: &Member,
    snapshot: &Snapshot,
    action: DiskAction,
    scope: &Scope,
) -> Result<(), Failure> {
    let phase = async {
        let (mut state, cx) = driver_context(job, member, scope).await?;
        let done = job
            .driver_of(member)?
            .snapshot(
                &cx,
                &mut state,
                &snapshot.disk(&member.instance.name),
                action,
            )
            .await;
        done.and_then(|_| state.checkpoint())
            .map_err(|error| Failure::driver(error, &cx))
    };
    // A checkpoint that fails does not fail the test, so it is no action on the record.
    if snapshot.is_checkpoint() {
        return scope.limit("the checkpoint", phase).await;
    }
    let kind = if action == DiskAction::Save {
        phases::SNAPSHOT
    } else {
        phases::RESTORE
    };
    as_phase(job, kind, &member.instance, scope, phase).await
}

fn shared_directory(job: &Job<'_>) -> PathBuf {
    job.run
        .kitchen
        .project
        .kitchen()
        .join("clusters")
        .join(job.task.subject.name())
}

fn knowledge(job: &Job<'_>) -> Result<Knowledge, Failure> {
    let (directory, mut knowledge) = (
        shared_directory(job),
        Knowledge {
            steps: job.ledger.steps(),
            ..Knowledge::default()
        },
    );
    for file in lookup::files_in(&directory, |name| name.ends_with(".json"))? {
        knowledge.shared.insert(
            lookup::shown(&file, &directory).into(),
            std::fs::read_to_string(&file)?,
        );
    }
    Ok(knowledge)
}
