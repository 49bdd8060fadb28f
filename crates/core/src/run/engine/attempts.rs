//! Repeats a step or block for `retries` and `repeat`, and applies `allow_failure` to the result.

use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

use futures::FutureExt;
use futures::future::BoxFuture;
use tokio::time::Instant;

use super::job::Job;
use super::mutated::run_mutated;
use super::node::RunNode;
use super::scope::{Scope, sleep};
use super::single_attempt::Attempt;
use super::stalled::blame_stall;
use crate::event::{EventKind, Failure, Outcome, Place};
use crate::matrix::{Repeat, StepNode, StepOptions, TimeLimit, WarningCode};
use crate::plan::title::title;
use crate::run::fault::requested::RequestedFaults;
use crate::run::fault::undo_faults_of;
use crate::run::monitor::checkpoints;
use crate::run::observers::clock::micros;
use crate::timeline::Observed;
use crate::verdict::rules::Fact;

/// The least time that a round may go on after the `timeout` of all rounds.
const LAST_ROUND: Duration = Duration::from_secs(10);

/// A step or block, and how often it was tried.
struct Tries<'a> {
    job: &'a Job<'a>,
    node: &'a StepNode,
    options: &'a StepOptions,
    place: Place,
    title: String,
    attempts: AtomicU32,
}

fn run_node<'a>(job: &'a Job<'a>, node: &'a StepNode, scope: &'a Scope) -> BoxFuture<'a, Outcome> {
    Tries::of(job, node, scope).run(scope).boxed()
}

impl RunNode for Job<'_> {
    fn node<'a>(&'a self, node: &'a StepNode, scope: &'a Scope) -> BoxFuture<'a, Outcome> {
        match &self.run.control.mutated_run {
            Some(run) => run_mutated(self, run, node, scope, run_node).boxed(),
            None => run_node(self, node, scope),
        }
    }

    fn room(&self) -> BoxFuture<'_, ()> {
        self.run.sink.room().boxed()
    }

    fn end_faults<'a>(
        &'a self,
        steps: &'a [Scope],
        scope: &'a Scope,
    ) -> BoxFuture<'a, Result<(), Failure>> {
        let paths: Vec<_> = steps.iter().map(|it| &it.step[..]).collect();
        async move { undo_faults_of(self, &paths, scope).await }.boxed()
    }

    fn blame_stall(&self, scope: &Scope, elapsed: Duration, failure: Failure) -> Failure {
        let began = self.clock.now().saturating_sub(micros(elapsed));
        blame_stall(self, scope, None, began, failure)
    }

    fn note<'a>(&'a self, scope: &'a Scope, text: String) -> BoxFuture<'a, ()> {
        Job::note(self, scope, text).boxed()
    }

    fn in_service<'a>(
        &'a self,
        suites: &'a [String],
        least: usize,
        scope: &'a Scope,
    ) -> BoxFuture<'a, Result<(), Failure>> {
        crate::run::members::service::at_least(self, suites, least, scope).boxed()
    }
}

impl<'a> Tries<'a> {
    fn of(job: &'a Job<'a>, node: &'a StepNode, scope: &Scope) -> Self {
        Self {
            job,
            node,
            options: node.options(),
            place: job.place_of_node(node, scope),
            title: title(node),
            attempts: AtomicU32::new(0),
        }
    }

    /// All rounds and attempts, and what comes of them.
    async fn run(self, scope: &Scope) -> Outcome {
        scope.pass_hold().await;
        // The verdict must know exactly which changes such a step covers.
        let covers_changes = self
            .options
            .accepted_warnings
            .contains(&WarningCode::MemberDown);
        if covers_changes {
            checkpoints::read_members(self.job).await;
        }
        let started = Instant::now();
        let began = self.job.clock.now();
        let ended = match self.options.repeat {
            Some(repeat) => self.rounds(repeat, scope).await,
            None => self.attempts(&self.title, scope).await,
        };
        if covers_changes {
            checkpoints::read_members(self.job).await;
            self.job.record(&scope.step, Observed::StepEnded { began });
        }
        let outcome = match ended {
            Ok(()) => match self.node.left_out() {
                [] => Outcome::Passed,
                left => Outcome::Partly(left.to_vec()),
            },
            Err(failure) if self.options.allow_failure && failure.may_pass() => {
                Outcome::Allowed(failure)
            }
            Err(failure) => self.job.failed(failure),
        };
        match (&outcome, self.node) {
            // The test that has requested a check uses its result, so a failure is evidence too.
            (Outcome::Allowed(_), _) if RequestedFaults::current().is_some() => {}
            (Outcome::Allowed(_), node) if node.checks() => {
                self.job.record(&scope.step, Observed::Discarded { began });
                self.job
                    .recorder
                    .add_fact(&scope.step, Fact::AllowedFailure);
            }
            (Outcome::Skipped(_), StepNode::Step(step)) if step.checks() => {
                self.job.recorder.add_fact(&scope.step, Fact::CutOff);
            }
            _ => {}
        }
        if !matches!(outcome, Outcome::Failed(_)) {
            self.job.baselines.forgive(&scope.step);
        }
        let finished = EventKind::StepFinished {
            place: self.place,
            title: self.title,
            attempts: self.attempts.into_inner(),
            outcome: outcome.clone(),
            duration: started.elapsed(),
        };
        self.job.send(finished).await;
        if let Outcome::Failed(failure) = &outcome {
            scope.hold_at(failure);
        }
        outcome
    }

    /// Attempt after attempt, until one passes or there are no more.
    async fn attempts(&self, title: &str, scope: &Scope) -> Result<(), Failure> {
        let mut attempt = 1;
        let mut last: Option<Failure> = None;
        loop {
            scope.pass_hold().await;
            self.attempts.store(attempt, Ordering::Relaxed);
            self.job
                .report_step_start(&self.place, title, attempt)
                .await;
            let (began, changes) = (
                self.job.clock.now(),
                self.job.baselines.count_changes(&scope.step),
            );
            let current = Attempt {
                job: self.job,
                node: self.node,
                options: self.options,
                title: &self.title,
                number: attempt,
                limit: self.limit_of_attempt(),
            };
            let ended = current.run(scope).await;
            // Another attempt of `idempotent` would find nothing left to change.
            let has_changed = self.job.baselines.count_changes(&scope.step) > changes;
            let again =
                attempt <= self.options.retries && !scope.cancel.is_cancelled() && !has_changed;
            match ended {
                // There is no time for another attempt: what the last whole one found holds.
                Err(failure) if self.job.ended_with_others(&failure) => {
                    return Err(last.unwrap_or(failure));
                }
                Err(failure) if again && failure.may_pass() => {
                    let retried = EventKind::StepRetried {
                        place: self.place.clone(),
                        title: title.into(),
                        attempt,
                        failure: failure.clone(),
                    };
                    last = Some(failure);
                    self.job.record(&scope.step, Observed::Discarded { began });
                    self.job.send(retried).await;
                    attempt += 1;
                    // What is cancelled between two attempts has failed all the same.
                    let waited = scope.limit(title, sleep(self.options.retry_wait)).await;
                    if let Err(ended) = waited {
                        return Err(last
                            .filter(|_| self.job.ended_with_others(&ended))
                            .unwrap_or(ended));
                    }
                }
                Ok(()) if attempt > 1 => {
                    self.job
                        .recorder
                        .add_fact(&scope.step, Fact::Flaky { attempts: attempt });
                    return Ok(());
                }
                ended => return ended,
            }
        }
    }

    /// The step's `timeout`, if it says for how long new rounds begin.
    fn limit_of_all_rounds(&self) -> Option<&TimeLimit> {
        let is_endless = self.options.repeat.is_some_and(|it| it.times.is_none());
        self.options
            .limit
            .as_ref()
            .filter(|limit| is_endless && !limit.common)
    }

    /// Round after round: all of them, or until one fails. Rounds without number end with the
    /// step's time limit. The last one gets time to end, so that a round that hangs is a failure.
    async fn rounds(&self, repeat: Repeat, scope: &Scope) -> Result<(), Failure> {
        let (limit, started) = (self.limit_of_all_rounds(), Instant::now());
        let over = || limit.is_some_and(|limit| started.elapsed() >= limit.length);
        let mut longest_round = Duration::ZERO;
        let mut failed: Vec<(u32, Failure)> = Vec::new();
        let mut round = 0;
        while repeat.times.is_none_or(|times| round < times)
            && !over()
            && !(round > 0 && (scope.is_cut_off() || self.job.has_noticed_mutation()))
        {
            round += 1;
            let title = match repeat.times {
                Some(1) => self.title.clone(),
                Some(times) => format!("{} (round {round} of {times})", self.title),
                None => format!("{} (round {round})", self.title),
            };
            let round_limit = limit.map(|limit| match round {
                1 => limit.clone(),
                _ => TimeLimit::new(
                    limit.length.saturating_sub(started.elapsed())
                        + LAST_ROUND.max(longest_round * 3),
                    "the rest of `timeout`, and time for the last round",
                ),
            });
            let round_started = Instant::now();
            let ended = self
                .attempts(&title, &scope.within(round_limit.as_ref()))
                .await;
            longest_round = longest_round.max(round_started.elapsed());
            match ended {
                Ok(()) => {}
                // Ended with what it runs beside, after rounds that were checked.
                Err(failure)
                    if self.job.ended_with_others(&failure)
                        && (!failed.is_empty() || (round > 1 && scope.is_cut_off())) =>
                {
                    round -= 1;
                    break;
                }
                Err(failure) if !failure.may_pass() => return Err(failure),
                Err(failure) if round == 1 && over() => {
                    return Err(failure.hint("No round ended within the step's `timeout`."));
                }
                Err(failure) => {
                    self.job
                        .send(EventKind::RoundFailed {
                            place: self.place.clone(),
                            title,
                            round,
                            failure: failure.clone(),
                        })
                        .await;
                    if !self.options.allow_failure {
                        scope.hold_at(&failure);
                    }
                    failed.push((round, failure));
                    if repeat.until_failure {
                        break;
                    }
                }
            }
        }
        summed_up(failed, round, repeat)
    }

    fn limit_of_attempt(&self) -> Option<&TimeLimit> {
        let ends_at_timeout =
            matches!(self.node, StepNode::Step(step) if step.form().ends_at_timeout);
        let limit = self.options.limit.as_ref();
        limit
            .filter(|_| !ends_at_timeout || self.options.timeout.is_none())
            .filter(|_| self.limit_of_all_rounds().is_none())
    }
}

/// What it comes to that some of `rounds` rounds failed; each with its number.
fn summed_up(failed: Vec<(u32, Failure)>, rounds: u32, repeat: Repeat) -> Result<(), Failure> {
    let many = failed.len();
    let verdict = failed.iter().all(|(_, failure)| failure.verdict);
    let Some((first, mut failure)) = failed.into_iter().next() else {
        return Ok(());
    };
    if repeat.times != Some(1) {
        let of = repeat.times.map(|times| format!(" of {times}"));
        let of = of.unwrap_or_default();
        let which = match many {
            1 => format!("round {first}{of} failed"),
            _ => format!("{many} of {rounds} rounds failed, first round {first}"),
        };
        failure.message = format!("{which}: {}", failure.message);
    }
    Err(failure.with_verdict(verdict))
}
