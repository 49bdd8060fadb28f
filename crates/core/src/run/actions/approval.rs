//! Asks the run's approver, and records the question and the answer.

use std::sync::atomic::Ordering;

use crate::event::{Cause, EventKind, Failure};
use crate::run::engine::job::Job;
use crate::run::engine::scope::Scope;
use crate::run::events::sink::Printed;

pub(super) async fn ask(job: &Job<'_>, question: &str, scope: &Scope) -> Result<(), Failure> {
    let Some(approver) = &job.run.control.approver else {
        let mut failure = Failure::new(Cause::Config, "this run has no way to ask for an approval");
        failure
            .hints
            .push("Run it on a terminal, or with `--approve`.".into());
        return Err(failure);
    };
    let approval = job.run.approval_count.fetch_add(1, Ordering::Relaxed) + 1;
    let place = job.place_of_subject(scope);
    job.send(EventKind::ApprovalRequested {
        place: place.clone(),
        approval,
        question: question.into(),
    })
    .await;

    let prompt = format!("{}: {question}", place.subject);
    let prompt = job
        .run
        .sink
        .secrets
        .mask(prompt.trim_end_matches([':', ' ']))
        .into_owned();
    let output = Printed::new(&job.run.sink, place.clone(), scope);
    let decision = approver.ask(approval, &prompt, &output).await;
    let result = if decision.approved {
        Ok(())
    } else {
        Err(Failure::new(Cause::Verify, decision.to_string()))
    };
    job.send(EventKind::ApprovalDecided {
        place,
        approval,
        decision,
    })
    .await;
    result
}
