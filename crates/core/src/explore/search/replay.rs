//! Runs the reproducers of earlier findings, which shows whether they are gone.

use tokio::time::Instant;

use super::choice::Assignment;
use super::copy::Task;
use super::state::Search;
use crate::event::Cause;
use crate::explore::model::{Finding, JobEnd, Status, Trace};
use crate::explore::rules::are_related;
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
                None => {
                    self.register.note(format!("The reproducer {path} passes."));
                    let gone = self.take_earlier(path, Status::Gone);
                    return self.register.results.gone.extend(gone);
                }
                Some(failure)
                    if matches!(failure.cause, Cause::Verify | Cause::Converge)
                        && has_fault(&seen.trace) =>
                {
                    self.failed_replays.push(path.into());
                    let note = format!("The reproducer {path} still fails.");
                    return self.register.note(note);
                }
                Some(failure) => failure.clone(),
            },
            JobEnd::Refused(failure) | JobEnd::NotSetUp(failure) => failure,
            JobEnd::Done | JobEnd::Cancelled => return,
        };
        let note = format!("The reproducer {path} has no result: {}", failure.message);
        self.register.note(note);
    }

    /// Whether only the experiment `name` can tell if a reproducer fails for its old reason, or for another bug.
    pub(super) fn explains_replay(&self, name: &str) -> bool {
        let results = self.results();
        results.not_retested.iter().any(|earlier| {
            earlier.shown_by.contains_key(name)
                && self.failed_replays.contains(&earlier.reproducer)
                && !results.list_known().any(|own| has_replaced(own, earlier))
        })
    }

    /// Files the earlier findings whose reproducers have failed, unless their experiments have given a newer diagnosis.
    pub(super) fn conclude_replays(&mut self) {
        for path in std::mem::take(&mut self.failed_replays) {
            let results = self.results();
            let mut earlier = results.not_retested.iter();
            let is_replaced = earlier.any(|earlier| {
                let mut found = results.list_known().chain(&results.unconfirmed);
                earlier.reproducer == path && found.any(|own| has_replaced(own, earlier))
            });
            if !is_replaced && let Some(finding) = self.take_earlier(&path, Status::Known) {
                self.register.file_again(finding);
            }
        }
    }

    fn take_earlier(&mut self, path: &str, status: Status) -> Option<Finding> {
        let earlier = &mut self.register.results.not_retested;
        let position = earlier.iter().position(|own| own.reproducer == path)?;
        Some(Finding {
            status,
            ..earlier.remove(position)
        })
    }
}

/// Whether `new` is the `earlier` finding, or what its experiments show today.
fn has_replaced(new: &Finding, earlier: &Finding) -> bool {
    let mut experiments = new.shown_by.keys();
    new.repeats(earlier)
        || (are_related(&new.rule, &earlier.rule)
            && experiments.any(|name| earlier.shown_by.contains_key(name)))
}

/// A failure before the first fault or workload says nothing about the bug.
fn has_fault(trace: &Trace) -> bool {
    let is_fault = |observed: &Observed| match observed {
        Observed::SpanBegan { class, .. } => *class != FaultClass::Converge,
        other => matches!(other, Observed::Shutdown { .. } | Observed::Upgraded { .. }),
    };
    trace.work_reports().next().is_some() || trace.list_observed().any(is_fault)
}
