//! Checks and runs the steps that one running step requests, and undoes their faults at its end.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};

use tokio_util::sync::CancellationToken;

use super::protocol::{STEP_SOCKET_VARIABLE, StepReply, StepRequest};
use crate::event::{Cause, EventKind, Failure, Outcome};
use crate::matrix::{Cluster, Step, StepNode, each, read_single_step};
use crate::plan::title::title;
use crate::plan::{Facts, Planner};
use crate::run::engine::cancellation::blame_cancellation;
use crate::run::engine::job::Job;
use crate::run::engine::node::RunNode;
use crate::run::engine::scope::Scope;
use crate::run::fault::entry::describe_fault;
use crate::run::fault::requested::RequestedFaults;
use crate::run::fault::undo_requested;
use crate::run::members::ports::access::refresh_forwards;
use crate::run::mutex::locked;
use crate::run::observers::expected_failure::Captured;
use crate::run::observers::observe::observe;
use crate::verdict::rules::{Timing, Viewpoint};

/// A running `run` step or verify, and the effects of its requests.
pub(super) struct Requester<'a> {
    job: &'a Job<'a>,
    cluster: &'a Cluster,
    scope: &'a Scope,
    began: u64,
    children: AtomicUsize,
    faults: RequestedFaults,
    /// The first failure of a requested step that was not the result of a check.
    failure: Mutex<Option<Failure>>,
}

impl<'a> Requester<'a> {
    pub fn new(job: &'a Job<'a>, cluster: &'a Cluster, scope: &'a Scope) -> Self {
        Self {
            job,
            cluster,
            scope,
            began: job.clock.now(),
            children: AtomicUsize::new(0),
            faults: RequestedFaults::default(),
            failure: Mutex::default(),
        }
    }

    pub async fn execute(&self, request: &StepRequest, cancel: &CancellationToken) -> StepReply {
        if !self.is_own_cluster(&request.cluster) {
            let (own, other) = (&self.cluster.name, &request.cluster);
            let message = format!("this test runs on {own}, and not on `{other}`");
            let hint = format!(
                "Write \"$KITCHEN_CLUSTER\". To work on another cluster, unset {STEP_SOCKET_VARIABLE}."
            );
            return self.refuse_invalid(message, vec![hint]).await;
        }
        let (registry, secrets) = (self.job.registry(), &self.job.run.sink.secrets);
        let config = &self.job.run.kitchen.config;
        let node = match read_single_step(&request.step, self.cluster, config, registry, secrets) {
            Ok(node) => node,
            Err(error) => {
                let problems = &error.problems;
                let messages: Vec<_> = problems
                    .iter()
                    .map(|problem| problem.message.as_str())
                    .collect();
                let hints = problems.iter().filter_map(|problem| problem.help.clone());
                return self
                    .refuse_invalid(messages.join("\n"), hints.collect())
                    .await;
            }
        };
        if let Some(message) = self.find_conflict(&node) {
            let hint = "Make it a step of the multisuite.".into();
            return self.refuse_invalid(message, vec![hint]).await;
        }
        match self.find_obstacle(&node) {
            Some(failure) => self.refuse(failure).await,
            None => self.run(&node, cancel).await,
        }
    }

    /// Undoes the requested faults, and returns the final result of the requesting step.
    pub async fn finish(&self, result: Result<(), Failure>) -> Result<(), Failure> {
        if self.children.load(Ordering::Relaxed) == 0 {
            return result;
        }
        // A verify outside of steps is not observed by anything else.
        if self.scope.step.is_empty() {
            let check = (Viewpoint::default(), Timing::Once);
            observe(self.job, self.scope, check, self.began, &result);
        }
        // A test that goes on without its fault proves nothing, whether it passes or fails.
        let failure = locked(&self.failure).take();
        if let Some(failure) = failure.as_ref().or(result.as_ref().err()) {
            self.hold_at(failure).await;
        }
        let undone = undo_requested(self.job, &self.faults, self.scope).await;
        let failures = [failure, undone.err()].into_iter().flatten();
        let failures = failures.map(|failure| failure.with_verdict(false));
        let failure = failures.chain(result.err()).reduce(Failure::or_worse);
        failure.map_or(Ok(()), Err)
    }

    /// Looks for a signal first. After the hold, the one that has ended it would pass for the cause.
    async fn hold_at(&self, failure: &Failure) {
        if self.scope.hold.is_armed() {
            self.scope.prepare_hold(failure);
            let blamed = blame_cancellation(self.job, self.scope, Err(failure.clone())).await;
            self.scope.hold_at(blamed.as_ref().err().unwrap_or(failure));
        }
    }

    pub async fn refuse_invalid(&self, message: String, hints: Vec<String>) -> StepReply {
        let failure = Failure::new(Cause::Config, message).with_hints(hints);
        StepReply {
            is_invalid: true,
            ..self.refuse(failure).await
        }
    }

    async fn refuse(&self, mut failure: Failure) -> StepReply {
        let place = self.job.place_of_subject(self.scope);
        let message = format!("`kitchen step` was refused: {}", failure.message);
        self.job.send(EventKind::Warned { place, message }).await;
        self.job.run.sink.mask_failure(&mut failure);
        StepReply {
            failure: Some(failure),
            ..StepReply::default()
        }
    }

    fn is_own_cluster(&self, name: &str) -> bool {
        let own = self.cluster;
        let selects_own = || {
            let selection = self.job.run.kitchen.matrix.select(Some(name));
            selection.is_ok_and(|it| it.clusters.iter().any(|it| it.name == own.name))
        };
        name == own.name || name == own.multisuite || selects_own()
    }

    /// Why `node` cannot run beside the requesting step.
    fn find_conflict(&self, node: &StepNode) -> Option<String> {
        let is_busy = |step: &Step| {
            let member = self.job.of_step(step);
            member.is_ok_and(|member| member.busy.try_lock().is_err())
        };
        let mut conflict = None;
        each(node, &mut |step| {
            let reason = match step.form() {
                form if form.stops_all_members => "it stops all members",
                // It would wait for the running action, which may be waiting for this request.
                form if form.has_hooks() && is_busy(step) => {
                    "another action is running on that member"
                }
                _ => return,
            };
            conflict = Some(format!(
                "`{}` cannot run inside a test: {reason}",
                step.text
            ));
        });
        conflict
    }

    /// Applies the checks of a plan, such as whether the driver supports a fault.
    fn find_obstacle(&self, node: &StepNode) -> Option<Failure> {
        let kitchen = self.job.run.kitchen;
        let planner = Planner {
            project: &kitchen.project,
            matrix: &kitchen.matrix,
            registry: &kitchen.registry,
            facts: &Facts::default(),
        };
        let obstacles = planner.single_step(self.cluster, node.clone()).obstacles;
        let first = obstacles.into_iter().next()?;
        Some(Failure::new(Cause::Config, first.message).with_hints(first.hints))
    }

    async fn run(&self, node: &StepNode, cancel: &CancellationToken) -> StepReply {
        let output = Captured::default();
        let mut scope = Scope::new(cancel).at_step(&self.next_path());
        // The test that asks decides what a failure means.
        scope.may_fail = true;
        scope.captured = Some(output.clone());
        let mut failure = self.run_in(node, &scope).await.err();
        if let Some(failure) = &mut failure {
            let is_check_result = failure.cause == Cause::Verify && node.checks();
            if !is_check_result && failure.cause != Cause::Interrupted {
                let failure = failure.clone().prefixed("`kitchen step`");
                locked(&self.failure).get_or_insert(failure);
            }
            self.job.run.sink.mask_failure(failure);
        }
        let ids = self.faults.ids();
        let in_force = self.job.ledger.in_force();
        let in_force = in_force.iter().filter(|fault| ids.contains(&fault.id));
        StepReply {
            title: self.mask(&title(node)),
            output: self.mask(&output.text()),
            in_force: in_force
                .map(|fault| self.mask(&describe_fault(fault)))
                .collect(),
            failure,
            is_invalid: false,
        }
    }

    async fn run_in(&self, node: &StepNode, scope: &Scope) -> Result<(), Failure> {
        // `--reuse` assumes that a verify changes nothing.
        if node.has(&|step| !step.form().is_read_only) {
            self.job.marks().touch()?;
        }
        // Reports show the child's failure as allowed: the result of its parent decides.
        let child = allow_failure(node.clone());
        let outcome = self.faults.track(self.job.node(&child, scope)).await;
        scope
            .cancel
            .run_until_cancelled(Box::pin(refresh_forwards(self.job)))
            .await;
        match outcome {
            Outcome::Allowed(_) if node.options().allow_failure => Ok(()),
            Outcome::Allowed(failure) | Outcome::Failed(failure) => Err(failure),
            Outcome::Skipped(_) => Err(Failure::interrupted()),
            Outcome::Passed | Outcome::Partly(_) | Outcome::Reused(_) => Ok(()),
        }
    }

    /// The children of a verify outside of steps are numbered 0.1, 0.2 and so on.
    fn next_path(&self) -> Vec<usize> {
        let number = self.children.fetch_add(1, Ordering::Relaxed) + 1;
        match &self.scope.step[..] {
            [] => vec![0, number],
            parent => [parent, &[number]].concat(),
        }
    }

    fn mask(&self, text: &str) -> String {
        self.job.run.sink.secrets.mask(text).into_owned()
    }
}

fn allow_failure(mut node: StepNode) -> StepNode {
    match &mut node {
        StepNode::Step(step) => Arc::make_mut(step).options.allow_failure = true,
        StepNode::Block(block) => Arc::make_mut(block).options.allow_failure = true,
    }
    node
}
