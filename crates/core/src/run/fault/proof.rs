//! Records what a fault did not do to its member.

use std::time::Duration;

use banquet_system::tasks::join_all;

use crate::run::api::handles::{FaultTarget, Machine};
use crate::run::engine::job::Job;
use crate::run::engine::scope::Scope;
use crate::run::fault::entry::LedgerEntry;
use crate::timeline::Observed;

/// A member under a fault may never answer.
const CONFIRM_LIMIT: Duration = Duration::from_secs(20);

impl FaultTarget<'_> {
    /// Gives the fault's step the warning `fault-ineffective`. `reason` is a clause, and `help` a sentence.
    pub(crate) async fn report_miss(&self, reason: &str, help: &str) {
        self.report_effect(reason, help, true).await;
    }

    /// As [`Self::report_miss`], if the fault may have acted after all.
    pub(crate) async fn report_doubt(&self, reason: &str, help: &str) {
        self.report_effect(reason, help, false).await;
    }

    async fn report_effect(&self, reason: &str, help: &str, is_certain: bool) {
        let Machine { job, member, .. } = self.machine;
        let Some(step) = self.find_step() else {
            return;
        };
        let message = format!("`{}` on {}: {reason}", self.text, member.instance.name);
        let is_known = job.recorder.read(|evidence| {
            evidence.entries.iter().any(|entry| {
                entry.step == step
                    && matches!(&entry.observed, Observed::FaultIneffective { message: known, .. } | Observed::FaultDoubtful { message: known, .. } if *known == message)
            })
        });
        if is_known {
            return;
        }
        // Neither `kitchen step` nor a run that fails later gets the warnings of a verdict.
        let report = self.machine.report();
        if job.task.is_single_step {
            report.warn(format!("{message}. {help}")).await;
        } else {
            report.note(message.clone()).await;
        }
        let help = help.into();
        job.record(&step, Observed::missed_fault(message, help, is_certain));
    }

    /// The step that sets the fault. `None` for one that has failed, that a crashed run has left, or
    /// that was healed while its member was off.
    fn find_step(&self) -> Option<Vec<usize>> {
        let Machine {
            job, member, scope, ..
        } = self.machine;
        let name = &member.instance.name;
        // A fault of the driver is among the deferred ones whenever it is being undone.
        let has_tag = |entry: &LedgerEntry| {
            entry.fault.uses_commands() && !self.tag.is_empty() && entry.tag() == self.tag
        };
        if !self.may_restart || job.ledger.deferred(name).iter().any(has_tag) {
            return None;
        }
        let is_own = |entry: &LedgerEntry| {
            entry.step == self.text && entry.concerns(name) && entry.tag() == self.tag
        };
        let broken = job.ledger.broken().into_iter().find(is_own);
        let recorded = broken.and_then(|it| job.recorder.step_of(&it));
        recorded.or_else(|| (!scope.step.is_empty()).then(|| scope.step.clone()))
    }

    /// Tells workloads that the member, or with `is_process` a program on it, ends without warning.
    pub(crate) fn record_kill(&self, is_process: bool) {
        self.machine.evidence().record(Observed::Killed {
            member: self.machine.instance().name.clone(),
            text: self.text.into(),
            is_process,
        });
    }
}

/// After the last step: asks the faults that this run has left in force whether they still act.
pub(in crate::run) async fn confirm_faults(job: &Job<'_>) {
    let scope = &Scope::new(&job.run.stop.soon);
    let mut faults = job.ledger.in_force();
    faults.retain(|it| it.impact().site().is_some() && job.recorder.step_of(it).is_some());
    join_all(faults.iter().map(|it| confirm(job, it, scope))).await;
}

async fn confirm(job: &Job<'_>, broken: &LedgerEntry, scope: &Scope) {
    let mut running = broken
        .instances()
        .filter(|it| job.ledger.silenced(it).is_none());
    let Some(member) = running.next().and_then(|it| job.members.named(it)) else {
        return;
    };
    let target = FaultTarget::new(Machine::new(job, member, scope), &broken.step, broken.tag());
    let confirming = scope.limit(&broken.step, broken.fault.confirm(&target));
    if !matches!(
        tokio::time::timeout(CONFIRM_LIMIT, confirming).await,
        Ok(Ok(()))
    ) {
        let note = format!(
            "not measured: whether `{}` acted until the end",
            broken.step
        );
        job.note(scope, note).await;
    }
}
