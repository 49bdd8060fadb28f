//! Network faults around the start of a container. Its main process runs before the kitchen can give it
//! rules, and it has no network while its restart policy waits.

use std::time::Duration;

use banquet_sdk::Context;
use banquet_sdk::main_process::{MainProcess, Phase};
use tokio::time::{Instant, sleep};

use super::rules::Network;
use crate::event::Failure;
use crate::run::engine::context::quiet_context;
use crate::run::engine::job::Job;
use crate::run::fault::entry::LedgerEntry;
use crate::run::members::member::Member;

/// How long the engine may take to notice that a container has ended.
const NOTICE: Duration = Duration::from_secs(5);
const POLL: Duration = Duration::from_millis(25);

fn find_driver<'a>(job: &'a Job<'_>, member: &Member) -> Option<(&'a dyn MainProcess, Context)> {
    let driver = job.builtin_driver(&member.instance)?;
    Some((driver.main_process()?, quiet_context(job, member)))
}

/// Gives `member` every address that it may get, until it is listed again. Returns whether it is a
/// container.
pub(super) async fn expect_addresses(job: &Job<'_>, member: &Member) -> Result<bool, Failure> {
    let Some((driver, cx)) = find_driver(job, member) else {
        return Ok(false);
    };
    let possible = driver.possible_addresses(&cx, &member.state()).await?;
    job.addresses.expect_start(&member.instance.name, &possible);
    Ok(true)
}

/// `None` if the member's restart policy is on, and it is down or ends during `work`. It gets its rules
/// after its next start.
pub(super) async fn unless_restarting<T>(
    job: &Job<'_>,
    member: &Member,
    work: impl Future<Output = Result<T, Failure>>,
) -> Result<Option<T>, Failure> {
    let may_restart = job.services.may_restart(&member.instance.suite);
    let Some((driver, cx)) = may_restart.then(|| find_driver(job, member)).flatten() else {
        return work.await.map(Some);
    };
    let state = member.state();
    let before = driver.launch(&cx, &state).await?;
    let failure = match work.await {
        Ok(value) => return Ok(Some(value)),
        Err(failure) => failure,
    };
    let deadline = Instant::now() + NOTICE;
    while before.phase == Phase::Running && driver.launch(&cx, &state).await? == before {
        if Instant::now() >= deadline {
            return Err(failure);
        }
        sleep(POLL).await;
    }
    Ok(None)
}

/// Warns of the faults that only the member's own rules can uphold. `was_expected` says whether its
/// peers had the rules for [`expect_addresses`].
pub(super) async fn warn_of_late_rules(
    job: &Job<'_>,
    member: &Member,
    network: &Network<'_>,
    faults: &[LedgerEntry],
    was_expected: bool,
) {
    if !find_driver(job, member).is_some_and(|(driver, cx)| driver.has_main_process(&cx)) {
        return;
    }
    let name = &member.instance.name;
    for fault in faults {
        let rules = network.rules_of(name, std::slice::from_ref(fault));
        let has_rules = !rules.links.is_empty() || !rules.peer_rules.is_empty();
        let is_upheld = fault.link_effect().is_some_and(|it| {
            it.peers.has_sides() && !it.disturbs() && (was_expected || it.acts_at_both_ends())
        });
        if has_rules && !is_upheld {
            let step = &fault.step;
            job.warn(&format!("`{step}` did not act on the first packets of {name}: a container starts before it gets its rules. See docs/reference/network.md.")).await;
        }
    }
}
