//! Sets and undoes faults for a step.

use std::sync::OnceLock;
use std::time::Duration;

use super::handles::StepContext;
use super::traits::Fault;
use crate::event::Failure;
use crate::run::engine::scope::{Scope, sleep};
use crate::run::fault::entry::LedgerEntry;
use crate::run::fault::requested::RequestedFaults;
use crate::run::fault::{set_fault, undo};
use crate::run::members::member::Member;
use crate::run::observers::clock::micros;
use crate::timeline::Period;

#[derive(Clone, Copy)]
pub(crate) struct FaultService<'a>(pub(super) StepContext<'a>);

impl FaultService<'_> {
    /// Sets `fault` under the name `text`. With `lasts`, it returns when the fault is undone, even if
    /// the step is cancelled meanwhile.
    pub async fn set(
        self,
        text: &str,
        fault: &dyn Fault,
        groups: &[Vec<&Member>],
        lasts: Option<Duration>,
    ) -> Result<(), Failure> {
        let StepContext { job, scope, .. } = self.0;
        let late_failure = OnceLock::new();
        scope.pass_hold().await;
        let ids = scope
            .limit(
                text,
                set_fault(job, text, fault, groups, &late_failure, scope),
            )
            .await?;
        let result = late_failure.into_inner().map_or(Ok(()), Err);
        scope.fault_is_set();
        let Some(lasts) = lasts else {
            job.recorder.add_untimed_faults(&scope.step, &ids);
            return result;
        };
        let due = job.clock.now().saturating_add(micros(lasts));
        let waited = scope.limit(text, sleep(lasts)).await;
        if waited.is_ok() {
            // The service is not to blame for the time by which the kitchen prolongs a fault.
            job.stalls.report_delay(Period::new(due, job.clock.now()));
        }
        let result = result.and(waited);
        if let Err(failure) = &result {
            scope.hold_at(failure);
        }
        scope.hold.pass().await;
        let unlimited = Scope::new(&job.run.stop.now).at_step(&scope.step);
        undo(job, &ids, &unlimited).await.and(result)
    }

    /// For a step that disturbs the cluster without the ledger: tells the checks and the steps beside it that it acts.
    pub(crate) fn announce(self) {
        let StepContext { job, step, scope } = self.0;
        job.ledger.begins(&step.text);
        scope.fault_is_set();
    }

    /// Whether the step comes from `kitchen step`, and not from the file.
    pub(crate) fn is_requested(self) -> bool {
        self.0.job.task.is_single_step || RequestedFaults::current().is_some()
    }

    /// Whether a signal has caused the fault, although it may be stored as one of power.
    pub(crate) fn is_crash(self, fault: &LedgerEntry) -> bool {
        self.0.job.services.is_crash(fault.id)
    }

    /// Undoes the selected faults. A running test can undo only those that it has requested.
    pub(crate) async fn undo(
        self,
        is_selected: impl Fn(&LedgerEntry) -> bool,
    ) -> Result<(), Failure> {
        let StepContext { job, step, scope } = self.0;
        scope.pass_hold().await;
        let requested = RequestedFaults::current().map(|faults| faults.ids());
        let selected = job.ledger.broken().into_iter().filter(is_selected);
        let mut ids = Vec::from_iter(selected.map(|it| it.id));
        ids.retain(|id| requested.as_ref().is_none_or(|own| own.contains(id)));
        scope.limit(&step.text, undo(job, &ids, scope)).await
    }
}
