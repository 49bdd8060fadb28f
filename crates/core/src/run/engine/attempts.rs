//! Attempts and rounds of a step or block, and what its failure means: allowed, expected, or the end.

use std::pin::pin;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

use futures::FutureExt;
use futures::future::BoxFuture;
use tokio::time::Instant;

use super::block::run_block;
use super::cancellation::blame_cancellation;
use super::group::run_group;
use super::infrastructure::blame_infrastructure;
use super::job::Job;
use super::mutated::run_mutated;
use super::node::RunNode;
use super::scope::{Enough, Scope, sleep};
use super::stalled::blame_stall;
use super::step::{perform, prepare_watchers};
use crate::event::{Cause, EventKind, Place};
use crate::matrix::{FailureReason, Repeat, StepOptions, TimeLimit, WarningCode};
use crate::outcome::{Failure, FailureKind, Outcome};
use crate::plan::title::title;
use crate::plan::tree::StepNode;
use crate::run::fault::requested::RequestedFaults;
use crate::run::fault::undo_faults_of;
use crate::run::monitor::{cause, checkpoints};
use crate::run::observers::clock::micros;
use crate::run::observers::expected_failure::Captured;
use crate::run::observers::line_watcher::LineWatcher;
use crate::run::observers::mistake::is_mistake;
use crate::run::observers::observe::observe_check;
use crate::timeline::Observed;
use crate::verdict::rules::Fact;
use crate::verdict::text::OTHER_REASON;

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
        let place = job.place_of_node(node, scope);
        Self {
            job,
            node,
            options: node.options(),
            place,
            title: title(node),
            attempts: AtomicU32::new(0),
        }
    }

    /// All rounds and attempts, and what comes of them.
    async fn run(self, scope: &Scope) -> Outcome {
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
            Ok(()) => match left_out(self.node) {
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
            outcome: outcome.clone().into(),
            duration: started.elapsed(),
        };
        self.job.send(finished).await;
        outcome
    }

    /// Attempt after attempt, until one passes or there are no more.
    async fn attempts(&self, title: &str, scope: &Scope) -> Result<(), Failure> {
        let mut attempt = 1;
        let mut last: Option<Failure> = None;
        loop {
            self.attempts.store(attempt, Ordering::Relaxed);
            self.job
                .report_step_start(&self.place, title, attempt)
                .await;
            let (began, changes) = (
                self.job.clock.now(),
                self.job.baselines.count_changes(&scope.step),
            );
            let ended = self.attempt(scope).await;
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
                        failure: failure.clone().into(),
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
                            failure: failure.clone().into(),
                        })
                        .await;
                    failed.push((round, failure));
                    if repeat.until_failure {
                        break;
                    }
                }
            }
        }
        summed_up(failed, round, repeat)
    }

    /// One attempt, with `expect_failure` applied to its result.
    async fn attempt(&self, scope: &Scope) -> Result<(), Failure> {
        // A step that watches must begin before the steps beside it. Their faults delimit its packets.
        let is_delimited = matches!(self.node, StepNode::Step(step) if !step.form().watches && (step.checks() || self.options.expect_failure));
        if is_delimited {
            checkpoints::delimit_check(self.job).await;
        }
        let mut scope = scope.within(self.limit_of_attempt());
        let goes_on = scope.may_fail
            || self.options.allow_failure
            || self.attempts.load(Ordering::Relaxed) <= self.options.retries;
        scope.may_fail = goes_on || self.options.expect_failure;
        let outer_output = scope.captured.clone();
        if self.options.expect_failure || scope.mistake.is_some() {
            scope.mistake = Some(LineWatcher::new(|line| is_mistake(line).then_some(line)));
            scope.captured = Some(Captured::default());
        }
        let began = self.job.clock.now();
        let mut ended = match scope.enough.clone() {
            Some(enough) => self.beside(enough, &scope).await,
            None => self.once(&scope).await,
        };
        if let Some(line) = scope.mistake.as_ref().and_then(LineWatcher::found) {
            let hint = format!("Its code has a mistake: {line}");
            ended = ended.map_err(|failure| failure.with_verdict(false).hint(hint));
        }
        if let (Err(failure), Some(member)) = (&ended, self.job.member_of(self.node))
            && failure.cause == Cause::Infrastructure
        {
            // The way may be broken: the next attempt finds a new one.
            member.connection.forget().await;
        }
        let reason = self.failure_reason()?;
        let output = scope.captured.clone().unwrap_or_default();
        // A stated exit code makes any end of the command its answer, also 127.
        if reason
            .as_ref()
            .is_some_and(|it| it.exit_code.is_some() && it.exit_code == output.summary().exit_code)
        {
            ended = ended.map_err(|failure| {
                let is_answer = matches!(failure.cause, Cause::Verify | Cause::Converge);
                failure.with_verdict(is_answer)
            });
        }
        self.record_observation(&scope, began, &ended);
        if is_delimited {
            checkpoints::delimit_check(self.job).await;
        }
        if self.options.expect_failure {
            ended = self.inverted(ended, reason.as_ref(), &output);
            ended = ended.map_err(|it| blame_stall(self.job, &scope, None, began, it));
            scope.may_fail = goes_on;
            ended = blame_cancellation(self.job, &scope, ended).await;
        }
        if let Some(outer) = outer_output.filter(|_| ended.is_err() && !self.options.allow_failure)
        {
            outer.absorb(&output);
        }
        match (ended, self.node) {
            (Err(failure), StepNode::Step(_)) if !goes_on => {
                let member = self.job.member_of(self.node);
                Err(cause::explain(self.job, member, began, failure)
                    .boxed()
                    .await)
            }
            (ended, _) => ended,
        }
    }

    fn limit_of_attempt(&self) -> Option<&TimeLimit> {
        let ends_at_timeout =
            matches!(self.node, StepNode::Step(step) if step.form().ends_at_timeout);
        let limit = self.options.limit.as_ref();
        limit
            .filter(|_| !ends_at_timeout || self.options.timeout.is_none())
            .filter(|_| self.limit_of_all_rounds().is_none())
    }

    fn record_observation(&self, scope: &Scope, began: u64, result: &Result<(), Failure>) {
        let StepNode::Step(step) = self.node else {
            return;
        };
        // A converge that must fail is a check of the fault under which it runs.
        if step.checks() || (step.form().provisions && scope.captured.is_some()) {
            observe_check(self.job, step, scope, began, result);
        }
        // A verify counts its tests by itself.
        let has_run = |it: &Failure| it.verdict || it.kind == FailureKind::Stalled;
        let has_verdict = result.as_ref().map_or_else(has_run, |()| true);
        if step.checks() && !step.form().runs_tests && has_verdict {
            self.job.tested();
        }
    }

    /// The map form of `expect_failure`, with its expressions replaced.
    fn failure_reason(&self) -> Result<Option<FailureReason>, Failure> {
        let Some(reason) = &self.options.failure_reason else {
            return Ok(None);
        };
        let instance = self
            .job
            .member_of(self.node)
            .map(|member| &*member.instance);
        let expressions = self
            .job
            .expressions(instance, self.node.has(&|step| step.rolling));
        let replace = |text: &Option<String>| {
            text.as_ref()
                .map(|it| expressions.text(it, self.node.origin()))
                .transpose()
        };
        Ok(Some(FailureReason {
            exit_code: reason.exit_code,
            contains: replace(&reason.contains)?,
            matches: replace(&reason.matches)?,
        }))
    }

    /// The result of what must fail.
    fn inverted(
        &self,
        ended: Result<(), Failure>,
        reason: Option<&FailureReason>,
        output: &Captured,
    ) -> Result<(), Failure> {
        const OTHER: &str =
            "`expect_failure` expects that the step itself says no, and this is another failure.";
        match ended {
            // What would have failed may be what was left out.
            Ok(()) if !left_out(self.node).is_empty() => Ok(()),
            Ok(()) => Err(Failure::verdict(
                Cause::Verify,
                format!("{} was expected to fail, and passed", self.title),
            )),
            Err(failure) if failure.verdict => match reason
                .map(|it| output.find_mismatch(it))
                .transpose()?
                .flatten()
            {
                None => Ok(()),
                Some(mismatch) => {
                    let message = format!("{} {OTHER_REASON}: {mismatch}", self.title);
                    Err(Failure::new(Cause::Verify, message)
                        .hint(format!("The failure was: {}", failure.message)))
                }
            },
            Err(failure) => Err(failure.hint(OTHER)),
        }
    }

    /// Once, ended with the steps that it runs beside: then it has passed, unless it checks
    /// something, which is skipped. Tests, and what leads to them, are ended only where the steps
    /// have failed: the first half of them would say nothing.
    async fn beside(&self, mut enough: Enough, scope: &Scope) -> Result<(), Failure> {
        let ends_by_itself = match self.node {
            StepNode::Step(step) => step.form().watches,
            StepNode::Block(block) => block.shape.form.starts_all_at_once(),
        };
        if ends_by_itself {
            return self.once(scope).await;
        }
        enough.finish |= self
            .node
            .has(&|step| step.form().runs_tests || step.form().watches);
        let end = if enough.finish {
            &enough.failed
        } else {
            &enough.over
        };
        let mut inner = scope.clone();
        inner.enough = enough.finish.then(|| enough.clone());
        inner.cancel = scope.cancel.child_token();
        let mut work = pin!(self.once(&inner));
        tokio::select! {
            biased;
            ended = &mut work => return ended,
            () = end.cancelled() => inner.cancel.cancel(),
        }
        match work.await {
            // What was ended before it had a result has tested nothing.
            Err(failure) if self.node.checks() => Err(failure),
            Err(failure) if failure.cause == Cause::Interrupted && !scope.cancel.is_cancelled() => {
                Ok(())
            }
            ended => ended,
        }
    }

    async fn once(&self, scope: &Scope) -> Result<(), Failure> {
        match self.node {
            StepNode::Step(step) => {
                let result = perform(self.job, step, scope).await;
                let result = blame_cancellation(self.job, scope, result).await;
                blame_infrastructure(self.job, self.job.member_of(self.node), result).await
            }
            StepNode::Block(block) => match &block.options.group {
                Some(group) => run_group(self.job, block, group, scope).boxed().await,
                None => {
                    prepare_watchers(self.job, block, scope).boxed().await;
                    run_block(self.job, block, scope).await
                }
            },
        }
    }
}

/// The steps that the command leaves out of `node`; none of a step, which is whole.
fn left_out(node: &StepNode) -> &[String] {
    match node {
        StepNode::Step(_) => &[],
        StepNode::Block(block) => block.left_out(),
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
