//! `rolling`: turn after turn, and back again after a failure.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use futures::StreamExt;
use jiff::Timestamp;
use tokio::sync::Mutex;

use super::rules::Rollout;
use crate::matrix::Window;
use crate::plan::title::title;
use crate::step::*;

/// The clock is read again and again, because it may be set, or the workstation may sleep.
const CLOCK_POLL: Duration = Duration::from_millis(250);

struct Turns {
    min_in_service: usize,
    window: Option<Window>,
    /// The suites outside of a turn. It is locked while they are counted.
    idle: Mutex<Vec<String>>,
    begun: Mutex<Vec<String>>,
    has_failed: AtomicBool,
}

impl Turns {
    fn is_over(&self, scope: &Scope) -> bool {
        self.has_failed.load(Ordering::Relaxed) || scope.cancel.is_cancelled()
    }

    /// Waits until the window is open and enough of the `idle` members are in service.
    async fn await_turn(
        &self,
        run: &dyn RunNode,
        suite: &str,
        idle: &[String],
        scope: &Scope,
    ) -> Result<(), Failure> {
        let closed = || {
            self.window
                .as_ref()
                .filter(|it| !self.is_over(scope) && !it.contains(Timestamp::now()))
        };
        loop {
            if let Some(window) = closed() {
                run.note(scope, format!("{suite} waits for the window {window}"))
                    .await;
                let opening = async {
                    while closed().is_some() {
                        tokio::time::sleep(CLOCK_POLL).await;
                    }
                    Ok(())
                };
                scope.limit("the wait for the window", opening).await?;
            }
            let needed = if self.is_over(scope) {
                0
            } else {
                self.min_in_service
            };
            run.in_service(idle, needed, scope).await?;
            // It may have closed while the others became ready.
            if closed().is_none() {
                return Ok(());
            }
        }
    }

    /// None if the turn has passed, or if it is not tried.
    async fn take(&self, run: &dyn RunNode, turn: &StepNode, scope: &Scope) -> Option<Failure> {
        let (suite, mut idle) = (title(turn), self.idle.lock().await);
        let is_over = || self.is_over(scope);
        idle.retain(|it| *it != suite);
        let mut failure = self.await_turn(run, &suite, &idle, scope).await.err();
        drop(idle);
        if let Some(failure) = &failure {
            scope.hold_at(failure);
        }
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
    run: &dyn RunNode,
    turns: &[StepNode],
    back: &[StepNode],
    rules: &Rollout,
    scopes: &[Scope],
) -> Result<(), Failure> {
    let all = Turns {
        min_in_service: rules.min_in_service,
        window: rules.window.clone(),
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
