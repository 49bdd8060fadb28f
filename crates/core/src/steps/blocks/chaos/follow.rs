//! Follows the schedule of `chaos`.

use std::collections::HashSet;

use futures::StreamExt;
use futures::stream::FuturesUnordered;
use tokio::time::Instant;

use super::coverage::{describe_spared, find_better_seed, find_left_out, name_fault, name_faults};
use super::schedule::{Chaos, Strike, list_sides, needs_other_side, strikes};
use crate::step::*;
use crate::timeline::Observed;

/// Fault after fault. One waits where an earlier one takes longer to undo than planned and too
/// few members would be left in service.
pub(super) async fn follow_schedule(cx: StepContext<'_>, chaos: &Chaos) -> Result<(), Failure> {
    let StepContext { step, scope, .. } = cx;
    let groups = cx.cluster().choose_groups().await?;
    let members: Vec<&Member> = groups.into_iter().flatten().collect();
    let suites: Vec<String> = members.iter().map(|it| it.instance.suite.clone()).collect();
    record_list(cx, chaos, &members, &suites);
    let mut tried = HashSet::new();
    let started = Instant::now();
    let mut down: Vec<String> = Vec::new();
    let mut running = FuturesUnordered::new();
    let mut ended = Ok(());
    for strike in strikes(chaos, &suites) {
        let due = started + strike.at;
        // Earlier faults are undone while this one waits.
        while ended.is_ok() {
            let in_service = suites.len() - down.len();
            let fits = in_service > chaos.min_in_service && !down.contains(&strike.victim);
            let others: Vec<_> = suites
                .iter()
                .filter(|it| **it != strike.victim && !down.contains(it))
                .cloned()
                .collect();
            let wait = async {
                tokio::time::sleep_until(due).await;
                cx.cluster()
                    .wait_until_in_service(&others, chaos.min_in_service)
                    .await
            };
            tokio::select! {
                biased;
                Some((victim, struck)) = running.next() => {
                    down.retain(|it| *it != victim);
                    ended = struck;
                }
                waited = scope.limit(&step.text, wait), if fits => {
                    ended = waited;
                    break;
                }
            }
        }
        if let Err(failure) = &ended {
            scope.hold_at(failure);
            break;
        }
        if tried.insert((name_fault(&*strike.fault), strike.victim.clone())) {
            record_strike(cx, &strike, &members);
        }
        down.push(strike.victim.clone());
        let members = &members;
        running.push(async move {
            let struck = carry_out(cx, &strike, members).await;
            (strike.victim, struck)
        });
    }
    while let Some((_, struck)) = running.next().await {
        ended = ended.and(struck.inspect_err(|failure| scope.hold_at(failure)));
    }
    let rest = (started + chaos.lasts).saturating_duration_since(Instant::now());
    ended?;
    note_spared_members(cx, chaos, &suites).await;
    scope.limit(&step.text, sleep(rest)).await
}

fn record_list(cx: StepContext<'_>, chaos: &Chaos, members: &[&Member], suites: &[String]) {
    // `--shrink` leaves faults out on purpose.
    if chaos.only.is_some() {
        return;
    }
    cx.evidence().record(Observed::FaultsListed {
        faults: name_faults(chaos),
        members: members.iter().map(|it| it.instance.name.clone()).collect(),
        better_seed: find_better_seed(chaos, suites),
    });
}

async fn note_spared_members(cx: StepContext<'_>, chaos: &Chaos, suites: &[String]) {
    if let Some(spared) = describe_spared(&find_left_out(chaos, suites, usize::MAX).1) {
        cx.report()
            .note(format!("with seed {}, {spared}", chaos.seed))
            .await;
    }
}

fn record_strike(cx: StepContext<'_>, strike: &Strike, members: &[&Member]) {
    if let Some(victim) = members.iter().find(|it| it.instance.suite == strike.victim) {
        cx.evidence().record(Observed::FaultTried {
            fault: name_fault(&*strike.fault),
            member: victim.instance.name.clone(),
        });
    }
}

async fn carry_out(
    cx: StepContext<'_>,
    strike: &Strike,
    members: &[&Member],
) -> Result<(), Failure> {
    let (victims, others): (Vec<&Member>, Vec<&Member>) = members
        .iter()
        .partition(|member| member.instance.suite == strike.victim);
    let suites: Vec<String> = members.iter().map(|it| it.instance.suite.clone()).collect();
    let sides = list_sides(&*strike.fault);
    let groups = if !sides.is_empty() {
        let select = |side: &Vec<String>| {
            Vec::from_iter(
                members
                    .iter()
                    .copied()
                    .filter(|it| side.contains(&it.instance.suite)),
            )
        };
        sides.iter().map(select).collect()
    } else if needs_other_side(&*strike.fault) {
        vec![victims, others]
    } else {
        vec![victims]
    };
    let text = strike.text(&suites);
    cx.faults()
        .set(&text, &*strike.fault, &groups, Some(strike.lasts))
        .await
        .map_err(|failure| match failure.cause {
            Cause::Interrupted => failure,
            _ => failure.prefixed("chaos"),
        })
}
