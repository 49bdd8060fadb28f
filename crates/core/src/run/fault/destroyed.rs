//! What becomes of the faults of a member that is destroyed.

use std::time::Duration;

use banquet_network::links::DRAIN_LIMIT;

use super::holders::has_disturbance;
use super::links::{disturbs_all_peers, is_cut_off, put_those, set_links};
use super::power::undo_power;
use super::rules::Rules;
use crate::event::Failure;
use crate::matrix::TimeLimit;
use crate::run::engine::job::Job;
use crate::run::engine::scope::Scope;
use crate::run::members::member::Member;
use crate::state::Impact;

/// How long a member that is about to be destroyed may take to mend its links.
const LAST: Duration = Duration::from_secs(10);

/// Before a member is destroyed: rules on a machine that outlives it are removed. Gives whether
/// there were any.
pub(in crate::run) async fn unlink(job: &Job<'_>, member: &Member, scope: &Scope) -> bool {
    if !is_cut_off(job, member) {
        return false;
    }
    let limit = if has_disturbance(job) {
        LAST + DRAIN_LIMIT
    } else {
        LAST
    };
    let scope = scope.within(Some(&TimeLimit::new(limit, "that of healing")));
    let unlinked = async {
        let frozen = job
            .ledger
            .silenced(&member.instance.name)
            .filter(|it| it.impact() == Impact::Paused);
        if let Some(frozen) = frozen
            && job.dialer().network_prefix(member, &scope).await?.is_none()
        {
            undo_power(job, &frozen, &scope).await?;
        }
        let _turn = member.links.lock().await;
        set_links(job, member, &Rules::default(), &scope).await
    };
    if let Err(failure) = scope.limit("healing its links", unlinked).await {
        let name = &member.instance.name;
        let message = format!("{name}: its links could not be healed: {}", failure.message);
        job.warn(&message).await;
    }
    true
}

/// A member was destroyed: what was broken between it and others is no more.
pub(in crate::run) async fn lost(
    job: &Job<'_>,
    member: &Member,
    scope: &Scope,
) -> Result<(), Failure> {
    let name = &member.instance.name;
    let mut concerned = job.ledger.broken();
    // Without this member, a delay may move from its sender to the receivers.
    concerned.retain(|fault| fault.concerns(name) || disturbs_all_peers(fault));
    if concerned.is_empty() {
        return Ok(());
    }
    let put = put_those(job, &concerned, scope).await;
    job.ledger.strike_off_instance(name)?;
    put
}
