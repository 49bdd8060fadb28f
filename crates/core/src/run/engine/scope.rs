//! Within which limits and where something is done.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use banquet_sdk::{Environment, Error, TestCase, wording};
use banquet_system::cleanup;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use super::hold::gate::HoldGate;
use super::seat::Seat;
use crate::event::{Cause, Failure};
use crate::matrix::TimeLimit;
use crate::run::members::ports::table::Forwarded;
use crate::run::observers::expected_failure::Captured;
use crate::run::observers::line_watcher::LineWatcher;
use crate::run::observers::misread_script;

/// The limits of a piece of work, and its step.
#[derive(Clone, Debug, Default)]
pub(crate) struct Scope {
    /// Path of the step; empty outside steps.
    pub step: Vec<usize>,
    /// When it must have ended.
    pub deadline: Option<Instant>,
    /// The limit that the deadline is of.
    pub limit: Option<TimeLimit>,
    /// Ends it before.
    pub cancel: CancellationToken,
    /// Where it runs beside other steps: says that these have ended.
    pub enough: Option<Enough>,
    /// For a fault beside other steps: signals them that the fault is in force.
    pub in_force: Option<CancellationToken>,
    /// Where it must fail, or is in a block that must: looks at its output.
    pub mistake: Option<LineWatcher>,
    /// Where it must fail, or is in a block that must: keeps its output and its exit code.
    pub captured: Option<Captured>,
    /// Whether the test goes on after a failure, so that nothing may delay it.
    pub may_fail: bool,
    /// Closed while the run holds at a failure.
    pub hold: HoldGate,
    /// For a step that polls: it looks only once, and leaves no evidence.
    pub is_single_probe: bool,
    /// Set in a check: looks at its output for a script that the shell has misread.
    pub misread: Option<LineWatcher>,
    /// Set if it is one member's part of a step with several members.
    pub seat: Option<Seat>,
    /// Set if its command runs on the workstation.
    pub forwarded: Option<Arc<Forwarded>>,
    /// Set if its command can request steps.
    pub step_socket: Option<Arc<Path>>,
}

/// The end of the steps that something runs beside.
#[derive(Clone, Debug, Default)]
pub(crate) struct Enough {
    /// They have ended.
    pub over: CancellationToken,
    /// They have failed.
    pub failed: CancellationToken,
    /// Whether the work leads to a test, and so goes on unless they have failed.
    pub finish: bool,
}

impl Scope {
    pub fn new(cancel: &CancellationToken) -> Self {
        Self {
            cancel: cancel.clone(),
            ..Self::default()
        }
    }

    /// A copy for one check, in which only the output of that check counts for `misread`.
    pub(crate) fn for_check(&self) -> Self {
        Self {
            misread: Some(LineWatcher::new(misread_script::find_script)),
            ..self.clone()
        }
    }

    /// Fails if a shell has misread a script during this check.
    pub(crate) fn check_scripts(&self) -> Result<(), Failure> {
        let script = self.misread.as_ref().and_then(LineWatcher::found);
        script.map(misread_script::failure).map_or(Ok(()), Err)
    }

    /// Points the variables of forwarded ports to the workstation's loopback.
    pub(crate) fn set_port_variables(&self, environment: &mut Environment) {
        if let Some(forwarded) = &self.forwarded {
            forwarded.set_variables(environment);
        }
    }

    /// Whether it is ended because the steps that it runs beside have ended, and by nothing else.
    pub(crate) fn is_cut_off(&self) -> bool {
        let over = |enough: &Enough| enough.over.is_cancelled();
        self.enough.as_ref().is_some_and(over) && !self.cancel.is_cancelled()
    }

    /// Keeps the result of a command for `expect_failure`, with `text` that it did not print itself.
    pub fn capture(&self, exit_code: Option<i32>, text: &str) {
        if let Some(captured) = &self.captured {
            captured.set_exit_code(exit_code);
            if !text.is_empty() {
                captured.add_line(text);
            }
        }
    }

    /// Keeps the message and the exit code of a failed test for `expect_failure`.
    pub(crate) fn capture_case(&self, case: &TestCase) {
        if let Some(message) = &case.message {
            self.capture(case.exit_code, message);
        }
    }

    /// Lets `expect_failure` see a message that was not part of the step's own output.
    pub(crate) fn record_failure_text(&self, text: &str) {
        self.capture(None, text);
        if let Some(mistake) = &self.mistake {
            text.lines().for_each(|line| mistake.inspect_line(line));
        }
    }

    /// Lets the other members of the step start their batch without this one.
    pub(crate) fn leave_batch(&self) {
        if let Some(seat) = &self.seat {
            seat.leave();
        }
    }

    /// Lets the steps begin that wait for a fault beside them.
    pub(crate) fn fault_is_set(&self) {
        if let Some(in_force) = &self.in_force {
            in_force.cancel();
        }
    }

    /// Lets a run with `--hold` wait at `failure`, unless the test would go on after it.
    pub(crate) fn hold_at(&self, failure: &Failure) {
        if !self.may_fail {
            self.hold.close(&self.step, failure, true);
        }
    }

    /// Like [`Self::hold_at`], but the hold itself waits until the step has explained the failure.
    pub(crate) fn prepare_hold(&self, failure: &Failure) {
        if !self.may_fail {
            self.hold.close(&self.step, failure, false);
        }
    }

    /// Waits while the run holds, unless the work is cancelled.
    pub(crate) async fn pass_hold(&self) {
        if self.hold.closed_at().is_some() {
            // Boxed, because every running step has room for this future.
            Box::pin(self.cancel.run_until_cancelled(self.hold.pass())).await;
        }
    }

    /// The same, ending after `limit` at the latest.
    pub(crate) fn within(&self, limit: Option<&TimeLimit>) -> Self {
        let mut inner = self.clone();
        if let Some(extension) = inner.hold.take_extension() {
            inner.deadline = inner.deadline.map(|deadline| deadline + extension);
        }
        if let Some(limit) = limit {
            let deadline = Instant::now() + limit.length;
            if inner.deadline.is_none_or(|outer| deadline < outer) {
                inner.deadline = Some(deadline);
                inner.limit = Some(limit.clone());
            }
        }
        inner
    }

    /// The same, for a step within.
    pub fn at(&self, index: usize) -> Self {
        let mut inner = self.clone();
        inner.step.push(index);
        inner
    }

    /// The same, in step `step`.
    pub(crate) fn at_step(self, step: &[usize]) -> Self {
        Self {
            step: step.to_vec(),
            ..self
        }
    }

    /// Runs `work` within the limits.
    pub async fn limit<T>(
        &self,
        what: &str,
        work: impl Future<Output = Result<T, Failure>>,
    ) -> Result<T, Failure> {
        let started = Instant::now();
        let expired = async {
            match self.deadline {
                Some(deadline) => self.hold.sleep_until(deadline).await,
                None => std::future::pending().await,
            }
        };
        let failure = tokio::select! {
            biased;
            () = self.cancel.cancelled() => Failure::interrupted(),
            () = expired => {
                self.expired(what, started.elapsed())
            }
            ended = work => return ended,
        };
        // The dropped work may still be ending what it had begun on a machine.
        cleanup::settled().await;
        Err(failure)
    }

    /// `what` was ended by the limit, `elapsed` after its begin: it may be the limit of something
    /// around it.
    fn expired(&self, what: &str, elapsed: Duration) -> Failure {
        let Some(limit) = &self.limit else {
            let error = Error::timeout(what, elapsed);
            return Failure::of(Cause::Timeout, error);
        };
        let (length, from) = (wording::time(limit.length), &limit.from);
        let message = if elapsed >= limit.length.mul_f64(0.9) {
            format!("{what} took longer than {length} ({from})")
        } else {
            format!(
                "{what} had not ended after {length} ({from}), of which it had {}",
                wording::time(elapsed)
            )
        };
        Failure::new(Cause::Timeout, message)
    }
}

/// Waits, as work that can be limited.
pub(crate) async fn sleep(duration: Duration) -> Result<(), Failure> {
    tokio::time::sleep(duration).await;
    Ok(())
}
