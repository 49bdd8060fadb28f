//! A `converge` or a `recreate` of services that serves as an upgrade: its order, and what it leaves old.

use std::collections::HashSet;

use banquet_sdk::Section;
use banquet_sdk::releases::Releases;

use crate::run::engine::context::quiet_context;
use crate::run::engine::job::Job;
use crate::run::engine::scope::Scope;
use crate::run::members::member::Member;
use crate::run::services::health::service_driver;
use crate::timeline::Observed;

pub(super) fn find_driver<'a>(job: &'a Job<'_>, member: &Member) -> Option<&'a dyn Releases> {
    service_driver(job, member)?.as_releases()
}

/// Splits `items` into groups, each of which depends only on the members of earlier ones.
pub(crate) fn sort_into_waves<'m, T>(
    job: &Job<'_>,
    items: Vec<T>,
    member_of: impl Fn(&T) -> Option<&'m Member>,
) -> Vec<Vec<T>> {
    let describe = |item: T| {
        let member = member_of(&item);
        let needed = member.and_then(|member| {
            Some(find_driver(job, member)?.list_dependencies(&quiet_context(job, member)))
        });
        (item, member, needed.unwrap_or_default())
    };
    if items.len() < 2 {
        return vec![items];
    }
    let mut pending: Vec<_> = items.into_iter().map(describe).collect();
    let mut waves = Vec::new();
    while !pending.is_empty() {
        let members = pending.iter().filter_map(|(_, member, _)| *member);
        let open: HashSet<&String> = members.map(|member| &member.instance.suite).collect();
        let (mut free, mut blocked): (Vec<_>, Vec<_>) = pending
            .into_iter()
            .partition(|(.., needed)| !needed.iter().any(|suite| open.contains(suite)));
        // Two releases together can have a cycle.
        if free.is_empty() {
            free = std::mem::take(&mut blocked);
        }
        waves.push(free.into_iter().map(|(item, ..)| item).collect());
        pending = blocked;
    }
    waves
}

/// Call it after a converge with these `settings`, or else after a `recreate`.
pub(crate) async fn report_outdated(
    job: &Job<'_>,
    member: &Member,
    settings: Option<&Section>,
    scope: &Scope,
) {
    // The `recreate` of an exploration is a fault, and the user may edit files meanwhile.
    let Some(driver) = find_driver(job, member).filter(|_| !job.run.control.is_exploration())
    else {
        return;
    };
    let cx = quiet_context(job, member);
    match driver.list_outdated(&cx, &member.state(), settings).await {
        Ok(outdated) => {
            for part in outdated {
                let observed = Observed::missed_fault(part.message, part.help, part.is_certain);
                job.record(&scope.step, observed);
            }
        }
        Err(error) => {
            let suite = &member.instance.suite;
            job.warn(&format!(
                "cannot tell whether {suite} has old code: {error}"
            ))
            .await;
        }
    }
}
