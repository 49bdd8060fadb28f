//! Runs a step or block once, records its result, and applies `expect_failure` to it.

use std::pin::pin;

use futures::FutureExt;

use super::block::run_block;
use super::cancellation::blame_cancellation;
use super::group::run_group;
use super::infrastructure::blame_infrastructure;
use super::job::Job;
use super::scope::{Enough, Scope};
use super::stalled::blame_stall;
use super::step::{perform, prepare_watchers};
use crate::event::{Cause, Failure, FailureKind};
use crate::matrix::{FailureReason, Step, StepNode, StepOptions, TimeLimit};
use crate::run::monitor::{cause, checkpoints};
use crate::run::observers::expected_failure::{Captured, explain_other_failure};
use crate::run::observers::line_watcher::LineWatcher;
use crate::run::observers::mistake::is_mistake;
use crate::run::observers::observe::observe_check;

pub(super) struct Attempt<'a> {
    pub job: &'a Job<'a>,
    pub node: &'a StepNode,
    pub options: &'a StepOptions,
    pub title: &'a str,
    /// Counts from 1 in each round.
    pub number: u32,
    pub limit: Option<&'a TimeLimit>,
}

impl Attempt<'_> {
    pub async fn run(&self, scope: &Scope) -> Result<(), Failure> {
        // A step that watches must begin before the steps beside it. Their faults delimit its packets.
        let is_delimited = matches!(self.node, StepNode::Step(step) if !step.form().watches && (step.checks() || self.options.expect_failure));
        if is_delimited {
            checkpoints::delimit_check(self.job).await;
        }
        let mut scope = scope.within(self.limit);
        let goes_on =
            scope.may_fail || self.options.allow_failure || self.number <= self.options.retries;
        scope.may_fail = goes_on || self.options.expect_failure;
        let outer_output = scope.captured.clone();
        if self.options.expect_failure || scope.mistake.is_some() {
            scope.mistake = Some(LineWatcher::new(|line| is_mistake(line).then_some(line)));
            scope.captured = Some(Captured::default());
        }
        let began = self.job.clock.now();
        let mut ended = match scope.enough.clone() {
            Some(enough) => self.run_in_background(enough, &scope).await,
            None => self.run_node(&scope).await,
        };
        if let Some(line) = scope.mistake.as_ref().and_then(LineWatcher::found) {
            let hint = format!("Its code has a mistake: {line}");
            ended = ended.map_err(|failure| failure.with_verdict(false).hint(hint));
        }
        if let (Err(failure), Some(member)) = (&ended, self.job.member_of(self.node))
            && failure.cause == Cause::Infrastructure
        {
            // The connection may be broken, so the next attempt opens a new one.
            member.connection.forget().await;
        }
        let reason = self.failure_reason()?;
        let output = scope.captured.clone().unwrap_or_default();
        // A stated exit code makes any end of the command its answer, also 127.
        if reason.as_ref().is_some_and(|reason| {
            reason.exit_code.is_some() && reason.exit_code == output.summary().exit_code
        }) {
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
            ended = self.apply_expect_failure(ended, reason.as_ref(), &output);
            ended = ended.map_err(|failure| blame_stall(self.job, &scope, None, began, failure));
            scope.may_fail = goes_on;
            ended = blame_cancellation(self.job, &scope, ended).await;
        }
        if let Some(outer) = outer_output
            && ended.is_err()
            && !self.options.allow_failure
        {
            outer.absorb(&output);
        }
        match (ended, self.node) {
            (Err(failure), StepNode::Step(_)) if !goes_on => {
                scope.prepare_hold(&failure);
                let member = self.job.member_of(self.node);
                Err(cause::explain(self.job, member, began, failure)
                    .boxed()
                    .await)
            }
            (ended, _) => ended,
        }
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
        let has_run = |failure: &Failure| failure.verdict || failure.kind == FailureKind::Stalled;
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
                .map(|text| expressions.text(text, self.node.origin()))
                .transpose()
        };
        Ok(Some(FailureReason {
            exit_code: reason.exit_code,
            contains: replace(&reason.contains)?,
            matches: replace(&reason.matches)?,
        }))
    }

    fn apply_expect_failure(
        &self,
        ended: Result<(), Failure>,
        reason: Option<&FailureReason>,
        output: &Captured,
    ) -> Result<(), Failure> {
        match ended {
            // A step that was left out might have failed.
            Ok(()) if !self.node.left_out().is_empty() => Ok(()),
            Ok(()) => Err(Failure::verdict(
                Cause::Verify,
                format!("{} was expected to fail, and passed", self.title),
            )),
            Err(failure) if failure.verdict => match reason
                .map(|reason| output.find_mismatch(reason))
                .transpose()?
                .flatten()
            {
                None => Ok(()),
                Some(mismatch) => {
                    let message = format!(
                        "{} failed for another reason than expected: {mismatch}",
                        self.title
                    );
                    Err(Failure::new(Cause::Verify, message)
                        .with_kind(FailureKind::OtherReason)
                        .hint(format!("The failure was: {}", failure.message)))
                }
            },
            Err(failure) => Err(explain_other_failure(failure, output)),
        }
    }

    /// Ends with the steps beside it. It has then passed, or is skipped if it is a check. Tests are cut
    /// off only if those steps have failed, because half of them would prove nothing.
    async fn run_in_background(&self, mut enough: Enough, scope: &Scope) -> Result<(), Failure> {
        let is_lasting = |step: &Step| step.form().watches || step.behavior().lasts_throughout();
        let ends_by_itself = match self.node {
            StepNode::Step(step) => is_lasting(step),
            StepNode::Block(block) => block.form.starts_all_at_once(),
        };
        if ends_by_itself {
            return self.run_node(scope).await;
        }
        enough.finish |= self
            .node
            .has(&|step| step.form().runs_tests || is_lasting(step));
        let end = if enough.finish {
            &enough.failed
        } else {
            &enough.over
        };
        let mut inner = scope.clone();
        inner.enough = enough.finish.then(|| enough.clone());
        inner.cancel = scope.cancel.child_token();
        let mut work = pin!(self.run_node(&inner));
        tokio::select! {
            biased;
            ended = &mut work => return ended,
            () = end.cancelled() => inner.cancel.cancel(),
        }
        match work.await {
            // A check that was ended before it had a result has tested nothing.
            Err(failure) if self.node.checks() => Err(failure),
            Err(failure) if failure.cause == Cause::Interrupted && !scope.cancel.is_cancelled() => {
                Ok(())
            }
            ended => ended,
        }
    }

    async fn run_node(&self, scope: &Scope) -> Result<(), Failure> {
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
