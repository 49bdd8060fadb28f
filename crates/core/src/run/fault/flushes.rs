//! Notices that a member has flushed its nftables rules, as a firewall does when it starts.

use banquet_network::links::rules::{derive_rules, needs_filter};

use super::addresses::known_hosts;
use super::rules::Network;
use crate::run::api::handles::{FaultTarget, Machine};
use crate::run::engine::context::driver_context;
use crate::run::engine::job::Job;
use crate::run::engine::scope::Scope;
use crate::run::fault::entry::LedgerEntry;
use crate::run::members::member::Member;
use crate::run::services::policies::may_lack_rules;

pub(super) async fn report_restored(
    job: &Job<'_>,
    member: &Member,
    flushed: &[LedgerEntry],
    scope: &Scope,
) {
    for fault in flushed {
        let machine = Machine::new(job, member, scope);
        let reason = "the member has deleted the fault's nftables rules, so they are set again";
        // The other side of a cut has kept its own rules.
        if fault.link_effect().is_some_and(|it| it.is_cut) {
            machine
                .report()
                .note(format!("`{}`: {reason}", fault.step))
                .await;
        } else {
            let help = "Load the member's firewall before the fault, or without `flush ruleset`.";
            FaultTarget::new(machine, &fault.step, "")
                .report_doubt(reason, help)
                .await;
        }
    }
}

/// The faults whose rules `member` should have, if it has none.
pub(super) async fn list_flushed(
    job: &Job<'_>,
    member: &Member,
    scope: &Scope,
) -> Vec<LedgerEntry> {
    let (name, _turn) = (&member.instance.name, member.links.lock().await);
    let (mut faults, held) = (job.ledger.in_force(), job.ledger.held_and_transient().0);
    // A fault that another step is still setting has no rules yet.
    faults.retain(|it| {
        job.recorder.step_of(it).is_some() || held.iter().any(|held| held.id == it.id)
    });
    let network = Network::new(known_hosts(job, &faults));
    faults.retain(|fault| {
        let rules = network.rules_of(name, std::slice::from_ref(fault));
        let has_limit = rules
            .links
            .filters
            .iter()
            .any(|it| matches!(it, banquet_sdk::Filter::Limit(..)));
        has_limit || needs_filter(&derive_rules(&rules.links, &[], &rules.peer_rules))
    });
    if faults.is_empty()
        || lacks_filter(job, member, scope).await != Some(true)
        || job.ledger.silenced(name).is_some()
        || may_lack_rules(job, member).await
    {
        return Vec::new();
    }
    faults
}

/// `None` if the driver cannot tell.
async fn lacks_filter(job: &Job<'_>, member: &Member, scope: &Scope) -> Option<bool> {
    let driver = job.driver_of(member).ok()?;
    let (state, cx) = driver_context(job, member, scope).await.ok()?;
    let interfaces = driver.network().interfaces(&cx, &state).await.ok()??;
    Some(interfaces.lacks_filter)
}
