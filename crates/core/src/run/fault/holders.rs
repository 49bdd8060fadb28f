//! Notices that a fault has stopped acting, because the process that held its packets has ended.

use banquet_sdk::ErrorKind;
use banquet_system::tasks::join_all;

use crate::event::Failure;
use crate::run::engine::context::quiet_context;
use crate::run::engine::job::Job;
use crate::run::members::member::Member;
use crate::run::mutex::locked;

/// Fails if that has happened to any member in this run. Checks since then prove nothing.
pub(in crate::run) async fn check_holders(job: &Job<'_>) -> Result<(), Failure> {
    if has_disturbance(job) {
        let checks = Vec::from_iter(job.members.living().map(|member| async move {
            // Whoever has the lock inspects the member first.
            if let Ok(_turn) = member.links.try_lock() {
                inspect_holder(job, member).await;
            }
        }));
        join_all(checks).await;
    }
    find_lost_holder(job)
}

pub(super) fn find_lost_holder(job: &Job<'_>) -> Result<(), Failure> {
    let lost = job
        .members
        .iter()
        .find_map(|it| locked(&it.lost_holder).clone());
    lost.map_or(Ok(()), Err)
}

/// For the faults of an earlier run, which have no part in this one's verdict.
pub(super) fn forget_lost_holders(job: &Job<'_>) {
    for member in job.members.iter() {
        locked(&member.lost_holder).take();
    }
}

/// Must precede each change of the member's rules, which would hide the loss. The caller has their lock.
pub(super) async fn inspect_holder(job: &Job<'_>, member: &Member) {
    let name = &member.instance.name;
    if has_disturbance(job)
        && member.lives()
        && let Ok(driver) = job.driver_of(member)
        && let Err(error) = driver
            .network()
            .check_rules(&quiet_context(job, member), &member.state())
            .await
        && error.kind != ErrorKind::Cancelled
    {
        locked(&member.lost_holder).get_or_insert(error.while_doing(name).into());
    }
}

pub(in crate::run) fn has_disturbance(job: &Job<'_>) -> bool {
    let faults = job.ledger.broken();
    faults
        .iter()
        .any(|it| it.link_effect().is_some_and(|it| it.disturbs()))
}
