//! Keeps a mistake in `--write` or `--read` from becoming a finding.

use crate::event::{Cause, Failure};
use crate::timeline::work::Problem;
use crate::verdict::text::count_of;

/// For a `problem` that no fault has caused.
pub(crate) fn refuse_commands(problem: &Problem) -> Failure {
    let summary = &problem.summary;
    let message = match problem.kind.rule() {
        Some(rule) => format!("even without a fault, {summary} (rule `{rule}`)"),
        None => format!("`--write` and `--read` are not usable: {summary}"),
    };
    Failure::new(Cause::Config, message)
        .with_hints(problem.pieces.first().map(ToString::to_string))
        .hint(problem.advice())
}

pub(crate) fn describe_page(lines: usize) -> Problem {
    Problem::stalled_read("`read`", &count_of(lines, "line"))
}
