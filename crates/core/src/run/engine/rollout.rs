//! `rolling`: turn after turn, and back again after a failure.

use std::sync::atomic::{AtomicBool, Ordering};

use futures::StreamExt;
use tokio::sync::Mutex;

use super::node::RunNode;
use super::scope::Scope;
use crate::event::{Failure, Outcome};
use crate::matrix::{Rollout, StepNode};
use crate::plan::title;

struct Turns {
    min_in_service: usize,
    /// The suites outside of a turn. It is locked while they are counted.
    idle: Mutex<Vec<String>>,
    begun: Mutex<Vec<String>>,
    has_failed: AtomicBool,
}

impl Turns {
    /// None if the turn has passed, or if it is not tried.
    async fn take(&self, run: &impl RunNode, turn: &StepNode, scope: &Scope) -> Option<Failure> {
        let (suite, mut idle) = (title(turn), self.idle.lock().await);
        let is_over = || self.has_failed.load(Ordering::Relaxed) || scope.cancel.is_cancelled();
        idle.retain(|it| *it != suite);
        let needed = if is_over() { 0 } else { self.min_in_service };
        let mut failure = run.in_service(&idle, needed, scope).await.err();
        drop(idle);
        if failure.is_none() && !is_over() {
            self.begun.lock().await.push(suite.clone());
            match run.node(turn, scope).await {
                Outcome::Failed(why) => failure = Some(why),
                _ => self.idle.lock().await.push(suite.clone()),
            }
        }
        self.has_failed
            .fetch_or(failure.is_some(), Ordering::Relaxed);
        failure.map(|it| it.prefixed(suite))
    }
}

/// No turn begins after one has failed. `scopes` are those of `turns`, then those of `back`.
pub(crate) async fn rolling(
    run: &impl RunNode,
    turns: &[StepNode],
    back: &[StepNode],
    rules: &Rollout,
    scopes: &[Scope],
) -> Result<(), Failure> {
    let all = Turns {
        min_in_service: rules.min_in_service,
        idle: Mutex::new(turns.iter().map(title).collect()),
        begun: Mutex::default(),
        has_failed: AtomicBool::new(false),
    };
    let at_once = rules
        .max_unavailable
        .min(turns.len().saturating_sub(rules.min_in_service))
        .max(1);
    let mut canaries: Vec<_> = turns
        .iter()
        .zip(scopes)
        .map(|(turn, scope)| all.take(run, turn, scope))
        .collect();
    let (others, mut failed) = (
        canaries.split_off(rules.canary.min(turns.len())),
        Vec::new(),
    );
    for wave in [canaries, others] {
        failed.extend(
            futures::stream::iter(wave)
                .buffer_unordered(at_once)
                .collect::<Vec<_>>()
                .await,
        );
    }
    let begun = all.begun.lock().await;
    let Some(mut failure) = failed.into_iter().flatten().reduce(Failure::or_worse) else {
        return if begun.len() == turns.len() {
            Ok(())
        } else {
            Err(Failure::interrupted())
        };
    };
    let left: Vec<_> = turns
        .iter()
        .map(title)
        .filter(|it| !begun.contains(it))
        .collect();
    if !left.is_empty() {
        failure.message += &format!("; not begun any more: {}", left.join(", "));
    }
    for (steps, scope) in back.iter().zip(&scopes[turns.len()..]) {
        let name = title(steps);
        if !scope.cancel.is_cancelled()
            && begun
                .iter()
                .any(|it| name.strip_prefix("back ") == Some(it))
            && let Outcome::Failed(second) = run.node(steps, scope).await
        {
            failure.message += &format!("; {name} failed too: {}", second.message);
            return Err(failure.with_verdict(false));
        }
    }
    Err(failure)
}
