//! Runs the reproducers of earlier findings, which shows whether they are gone.

use tokio::time::Instant;

use super::choice::Assignment;
use super::copy::Task;
use super::state::Search;
use crate::event::Cause;
use crate::explore::model::{Finding, JobEnd, Status, Trace};
use crate::timeline::Observed;
use crate::timeline::traffic::FaultClass;

impl Search<'_> {
    pub(super) fn choose_replay(&mut self, now: Instant) -> Option<Assignment> {
        if self.has_enough() || now >= self.deadline {
            return None;
        }
        let number = self.find_free()?;
        let mut earlier = self.results().not_retested.iter();
        let path = earlier
            .find(|finding| self.is_due(finding))?
            .reproducer
            .clone();
        self.replayed.insert(path.clone());
        self.register.note(format!("Running the reproducer {path}"));
        self.assign(number, Task::Replay(path.clone()), &path, Vec::new())
    }

    /// With `--since`, the reproducers come first. Otherwise the search tells whether a finding may be gone.
    fn is_due(&self, earlier: &Finding) -> bool {
        let results = self.results();
        let has_shown =
            |known: &Finding| known.repeats(earlier) || known.reproducer == earlier.reproducer;
        let tried = earlier
            .shown_by
            .keys()
            .filter(|name| results.find_trial(name).is_some());
        let has_passed = tried
            .map(|name| results.has_passed(name, &earlier.rule))
            .min();
        // The pass of a reproducer that has never failed would mean nothing.
        let can_fail = earlier.runs == 0 || earlier.failed_runs > 0;
        let stack = self.stack;
        let is_allowed = stack.foreign_members.is_empty()
            || earlier.members.iter().all(|own| stack.is_chosen(own));
        (stack.since.is_some() || has_passed == Some(true))
            && can_fail
            && is_allowed
            && !self.replayed.contains(&earlier.reproducer)
            && !results.list_known().any(has_shown)
    }

    pub(super) fn finish_replay(&mut self, path: &str, end: JobEnd) {
        let failure = match end {
            JobEnd::Ran(seen) => match seen.trace.failure() {
                None => return self.conclude_replay(path, Status::Gone),
                Some(failure)
                    if matches!(failure.cause, Cause::Verify | Cause::Converge)
                        && has_fault(&seen.trace) =>
                {
                    return self.conclude_replay(path, Status::Known);
                }
                Some(failure) => failure.clone(),
            },
            JobEnd::Refused(failure) | JobEnd::NotSetUp(failure) => failure,
            JobEnd::Done | JobEnd::Cancelled => return,
        };
        let note = format!("The reproducer {path} has no result: {}", failure.message);
        self.register.note(note);
    }

    fn conclude_replay(&mut self, path: &str, status: Status) {
        let register = &mut self.register;
        let earlier = &mut register.results.not_retested;
        let Some(position) = earlier.iter().position(|own| own.reproducer == path) else {
            return;
        };
        let finding = Finding {
            status,
            ..earlier.remove(position)
        };
        if status == Status::Gone {
            register.note(format!("The reproducer {path} passes."));
            register.results.gone.push(finding);
        } else {
            register.note(format!("The reproducer {path} still fails."));
            register.file_again(finding);
        }
    }
}

/// A failure before the first fault says nothing about the bug.
fn has_fault(trace: &Trace) -> bool {
    let is_fault = |observed: &Observed| match observed {
        Observed::SpanBegan { class, .. } => *class != FaultClass::Converge,
        other => matches!(other, Observed::Shutdown { .. } | Observed::Upgraded { .. }),
    };
    trace.sweep().is_some() || trace.list_observed().any(is_fault)
}
