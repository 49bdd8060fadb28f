//! Follows the schedule of `chaos`.

use futures::StreamExt;
use futures::stream::FuturesUnordered;
use tokio::time::Instant;

use super::set::for_a_time;
use crate::event::{Cause, Failure};
use crate::matrix::{Chaos, Fault, Step};
use crate::plan::{Strike, strikes};
use crate::run::engine::job::Job;
use crate::run::engine::scope::{Scope, sleep};
use crate::run::members::member::Member;
use crate::run::members::service::at_least;

/// Fault after fault. One waits where an earlier one takes longer to undo than planned and too
/// few members would be left in service.
pub(in crate::run) async fn chaos(
    job: &Job<'_>,
    step: &Step,
    chaos: &Chaos,
    scope: &Scope,
) -> Result<(), Failure> {
    let groups = job.groups(step)?;
    let members: Vec<&Member> = groups.into_iter().flatten().collect();
    let suites: Vec<String> = members.iter().map(|it| it.instance.suite.clone()).collect();
    let started = Instant::now();
    let mut down: Vec<String> = Vec::new();
    let mut running = FuturesUnordered::new();
    let mut ended = Ok(());
    for strike in strikes(chaos, &suites) {
        let due = started + strike.at;
        // What ends meanwhile ends.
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
                at_least(job, &others, chaos.min_in_service, scope).await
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
        if ended.is_err() {
            break;
        }
        down.push(strike.victim.clone());
        let members = &members;
        running.push(async move {
            let struck = carry_out(job, &strike, members, scope).await;
            (strike.victim, struck)
        });
    }
    while let Some((_, struck)) = running.next().await {
        ended = ended.and(struck);
    }
    let rest = (started + chaos.lasts).saturating_duration_since(Instant::now());
    match ended {
        Ok(()) => scope.limit(&step.text, sleep(rest)).await,
        failed => failed,
    }
}

async fn carry_out(
    job: &Job<'_>,
    strike: &Strike,
    members: &[&Member],
    scope: &Scope,
) -> Result<(), Failure> {
    let (victims, others): (Vec<&Member>, Vec<&Member>) = members
        .iter()
        .partition(|member| member.instance.suite == strike.victim);
    let suites: Vec<String> = members.iter().map(|it| it.instance.suite.clone()).collect();
    let groups = match strike.fault {
        Fault::Partition => vec![victims, others],
        _ => vec![victims],
    };
    let text = strike.text(&suites);
    for_a_time(job, &text, &strike.fault, &groups, strike.lasts, scope)
        .await
        .map_err(|failure| match failure.cause {
            Cause::Interrupted => failure,
            _ => failure.prefixed("chaos"),
        })
}
