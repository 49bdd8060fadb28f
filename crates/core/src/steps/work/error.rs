//! Why a step with `write` and `read` fails, and the text of that failure.

use crate::step::*;
use crate::timeline::sequence::Diagram;
use crate::timeline::work::{Problem, Sweep};

const SHOWN_PIECES: usize = 5;

pub(crate) enum WorkError {
    Problem(Problem),
    /// The step could not go on for another reason.
    Failure(Failure),
}

impl From<Failure> for WorkError {
    fn from(failure: Failure) -> Self {
        Self::Failure(failure)
    }
}

impl From<Problem> for WorkError {
    fn from(problem: Problem) -> Self {
        Self::Problem(problem)
    }
}

impl From<WorkError> for Failure {
    fn from(error: WorkError) -> Self {
        match error {
            WorkError::Problem(problem) => describe_problem(&problem),
            WorkError::Failure(failure) => failure,
        }
    }
}

pub(super) fn describe_problem(problem: &Problem) -> Failure {
    let rule = problem.kind.rule();
    let summary = &problem.summary;
    let mut message = match rule {
        Some(rule) => format!("{summary} (rule `{rule}`)"),
        None => format!("the check is undecided: {summary}"),
    };
    for piece in problem.pieces.iter().take(SHOWN_PIECES) {
        message += &format!("\n  {piece}");
    }
    Failure::new(Cause::Verify, message)
        .with_verdict(rule.is_some())
        .hint(problem.advice())
}

pub(super) fn add_culprit(mut failure: Failure, sweep: Option<&Sweep>) -> Failure {
    if let Some(sweep) = sweep
        && let Some(point) = sweep.culprit
    {
        let diagram = Diagram::new(sweep).to_lines().join("\n");
        failure.message = format!(
            "after {}, {}\n{diagram}",
            sweep.describe(point),
            failure.message
        );
    }
    failure
}
