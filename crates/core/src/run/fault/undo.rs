//! Faults are undone: by `heal`, at the end of a run, and by the next command where a run was killed.

use std::slice;

use banquet_system::tasks::join_all;

use super::holders::{find_lost_holder, forget_lost_holders};
use super::links::{list_covered_addresses, undo_links};
use super::power::{reopen_recreations, run_due_starts, undo_power};
use super::requested::RequestedFaults;
use super::sites;
use crate::event::Failure;
use crate::run::engine::job::Job;
use crate::run::engine::scope::Scope;
use crate::run::fault::entry::{LedgerEntry, describe_in_force};
use crate::run::members::service::ready;
use crate::run::monitor::checkpoints;
use crate::state::Site;

impl Failure {
    /// The same, of the attempt to undo `broken`.
    fn undoing(self, broken: &[LedgerEntry]) -> Self {
        let steps: Vec<String> = broken.iter().map(|it| format!("`{}`", it.step)).collect();
        self.prefixed(format!("undo {}", steps.join(", ")))
    }
}

/// Undoes the faults without `for` that these steps have set, at the end of their `during` block.
pub(in crate::run) async fn undo_faults_of(
    job: &Job<'_>,
    steps: &[&[usize]],
    scope: &Scope,
) -> Result<(), Failure> {
    let ids = job.recorder.take_untimed_faults(steps);
    if !ids.is_empty() {
        scope.hold.pass().await;
    }
    // After an interruption, the cleanup undoes everything.
    if ids.is_empty() || job.run.stop.soon.is_cancelled() {
        return Ok(());
    }
    undo(
        job,
        &ids,
        &Scope::new(&job.run.stop.now).at_step(&scope.step),
    )
    .await
}

/// Undoes the faults that a test has requested, when its step has ended.
pub(in crate::run) async fn undo_requested(
    job: &Job<'_>,
    faults: &RequestedFaults,
    scope: &Scope,
) -> Result<(), Failure> {
    if !faults.ids().is_empty() {
        scope.hold.pass().await;
    }
    // After an interruption, the cleanup undoes everything.
    if job.run.stop.soon.is_cancelled() {
        return Ok(());
    }
    let scope = Scope::new(&job.run.stop.now).at_step(&scope.step);
    let reopening = reopen_recreations(job, |instance| faults.has_recreated(instance));
    let reopened = faults.track(Box::pin(reopening)).await;
    let undone = faults.track(undo(job, &faults.ids(), &scope)).await;
    reopened.and(undone)
}

/// Undoes these faults, and waits until the members that were off or paused are `ready`.
pub(in crate::run) async fn undo(job: &Job<'_>, ids: &[u64], scope: &Scope) -> Result<(), Failure> {
    let mut broken = job.ledger.broken();
    broken.retain(|it| ids.contains(&it.id));
    mend(job, broken.clone(), scope).await?;
    find_lost_holder(job)?;
    in_service(job, &broken, scope).await
}

async fn in_service(job: &Job<'_>, mended: &[LedgerEntry], scope: &Scope) -> Result<(), Failure> {
    let scope = Scope::new(&job.run.stop.soon).at_step(&scope.step);
    let names = mended
        .iter()
        .filter(|it| !it.impact().is_links())
        .flat_map(|entry| entry.instances());
    let waits: Vec<_> = names
        .filter_map(|name| job.members.named(name))
        .map(|member| ready(job, member, &scope))
        .collect();
    join_all(waits).await.into_iter().collect()
}

/// Undoes these faults: power first, so that machines can be reached, then the others. All are
/// tried; what could not be undone stays on the record.
async fn mend(job: &Job<'_>, broken: Vec<LedgerEntry>, scope: &Scope) -> Result<(), Failure> {
    job.recorder.undo_began(&broken);
    checkpoints::delimit_fault(job).await;
    let (power, others): (Vec<_>, Vec<_>) =
        broken.into_iter().partition(|it| it.impact().is_power());
    let (links, commands): (Vec<_>, Vec<_>) =
        others.into_iter().partition(|it| it.impact().is_links());
    let must_wait = |it: &LedgerEntry| {
        it.impact().site() != Some(Site::Workstation)
            && it
                .instances()
                .any(|name| job.ledger.silenced(name).is_some())
    };
    let (later, commands): (Vec<_>, Vec<_>) = commands.into_iter().partition(must_wait);
    for broken in later {
        job.ledger.defer(broken.id);
    }
    let switched = power.iter().map(|it| async {
        let undone = undo_power(job, it, scope).await;
        undone.map_err(|failure| failure.undoing(slice::from_ref(it)))
    });
    let mut ended = join_all(switched).await;
    let undone = undo_links(job, &links, scope).await;
    ended.push(undone.map_err(|failure| failure.undoing(&links)));
    for broken in commands.iter().rev() {
        ended.push(
            Box::pin(sites::undo(job, broken, true, scope))
                .await
                .map_err(|it| it.undoing(slice::from_ref(broken))),
        );
    }
    let all = ended
        .into_iter()
        .filter_map(Result::err)
        .reduce(|mut all, other| {
            all.message = format!("{}\n{}", all.message, other.message);
            all.hints.extend(other.hints);
            all
        });
    all.map_or(Ok(()), Err)
}

/// Everything that is broken and not held is undone; at the end of a run, whatever it came to.
pub(in crate::run) async fn undo_all(job: &Job<'_>) -> Result<(), Failure> {
    let (_, broken) = job.ledger.held_and_transient();
    if broken.is_empty() {
        return Ok(());
    }
    let scope = Scope::new(&job.run.stop.now);
    mend(job, broken, &scope).await.map_err(|failure| {
        match describe_in_force(&job.ledger.broken()) {
            Some(left) => failure.hint(left).hint(format!(
                "`kitchen heal {0}` tries again, `kitchen destroy {0}` removes it.",
                job.task.subject.lock()
            )),
            None => failure,
        }
    })
}

/// What an earlier run left broken is reported and undone. Gives whether there was anything.
pub(in crate::run) async fn undo_earlier(job: &Job<'_>) -> Result<bool, Failure> {
    if job.task.keeps_held_faults {
        job.ledger.load_held();
    }
    Box::pin(reopen_recreations(job, |_| true)).await?;
    let (held, broken) = job.ledger.held_and_transient();
    // A member that comes back gets the rules of the network faults that are not undone yet.
    if !held.is_empty() || broken.iter().any(|it| !it.impact().is_links()) {
        list_covered_addresses(job, &Scope::new(&job.run.stop.soon)).await;
    }
    if !job.task.is_single_step {
        warn_of_held(job).await;
    }
    for left in &broken {
        let message = format!(
            "an earlier run left `{}` in force on {} (since {}): it is undone first",
            left.step,
            left.members(),
            left.when(),
        );
        job.warn(&message).await;
    }
    undo_all(job).await?;
    forget_lost_holders(job);
    let has_started = Box::pin(run_due_starts(job)).await?;
    in_service(job, &broken, &Scope::new(&job.run.stop.soon)).await?;
    Ok(has_started || !broken.is_empty())
}

pub(in crate::run) async fn warn_of_held(job: &Job<'_>) {
    if let Some(left) = describe_in_force(&job.ledger.held_and_transient().0) {
        let cluster = job.task.subject.lock();
        job.warn(&format!("{left} `kitchen heal {cluster}` undoes it."))
            .await;
    }
}

/// `kitchen heal`, where there was nothing to heal.
pub(in crate::run) async fn nothing_to_heal(job: &Job<'_>) {
    job.note(&Scope::new(&job.run.stop.now), "nothing is broken".into())
        .await;
}
