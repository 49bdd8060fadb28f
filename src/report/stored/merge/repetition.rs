//! Decides whether a later run can take the place of a failed one.

use banquet_core::run::Failure;
use banquet_core::verdict::{Ended, Part, Subject, Verdict};

use super::search::Candidate;

/// Of runs that are sorted from the newest, those whose failure no later one has repeated.
pub(super) fn list_standing_failures<'a>(runs: &[&'a Candidate]) -> Vec<&'a Candidate> {
    let mut standing = Vec::new();
    let build = |run: &'a Candidate| run.tested.as_ref().and_then(|tested| tested.build.as_ref());
    let mut later: Vec<(&Candidate, Verdict)> = Vec::new();
    for run in runs
        .iter()
        .copied()
        .filter(|run| build(run) == build(runs[0]))
    {
        let Some(verdict) = run.verdict() else {
            continue;
        };
        let mut failed = verdict
            .subjects
            .iter()
            .filter(|subject| has_failed(subject));
        if failed.any(|subject| {
            !later
                .iter()
                .any(|(next, result)| replaces(next, result, run, subject))
        }) {
            standing.push(run);
        }
        later.push((run, verdict));
    }
    standing
}

fn has_failed(subject: &Subject) -> bool {
    subject.result == Ended::Failed
        || (subject.result != Ended::Passed && failed_parts(subject).next().is_some())
}

fn failed_parts(subject: &Subject) -> impl Iterator<Item = &Part> {
    subject
        .parts
        .iter()
        .filter(|part| part.result == Ended::Failed)
}

/// Whether the run `next`, with this `result`, has repeated what failed in the subject `failed` of `run`.
fn replaces(next: &Candidate, result: &Verdict, run: &Candidate, failed: &Subject) -> bool {
    let [before, now] = [run, next].map(|run| run.tested.clone().unwrap_or_default());
    let Some(again) = result
        .subjects
        .iter()
        .find(|subject| subject.name == failed.name)
    else {
        // Other files may not have that subject any more, and an exploration chooses its subjects anew.
        let has_other_files = before.digest != now.digest || before.commit != now.commit;
        return has_other_files || run.is_exploration();
    };
    if before.gate
        && !now.gate
        && failed
            .failure
            .as_ref()
            .is_some_and(Failure::is_gate_refusal)
        && !again.warnings.is_empty()
    {
        return false;
    }
    // A whole test also counts if an edit has moved or removed the step.
    let is_whole = again.command == "test" && next.tested.is_some() && now.partial.is_empty();
    let is_the_same = again.command == failed.command
        && failed.items.iter().all(|item| again.items.contains(item));
    if (is_whole || is_the_same) && matches!(again.result, Ended::Passed | Ended::Failed) {
        return true;
    }
    let has_run = |part: &Part| {
        // A block that has failed by one of its steps may be run in part.
        let has_failed_step = failed_parts(failed)
            .any(|inner| inner.step.len() > part.step.len() && inner.step.starts_with(&part.step));
        (part.block && has_failed_step)
            || again.parts.iter().any(|other| {
                (&other.step, &other.instance, &other.action)
                    == (&part.step, &part.instance, &part.action)
                    && matches!(other.result, Ended::Passed | Ended::Allowed | Ended::Failed)
            })
    };
    failed_parts(failed).next().is_some() && failed_parts(failed).all(has_run)
}
