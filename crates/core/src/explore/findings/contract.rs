//! Keeps a mistake in `--write` or `--read` from becoming a finding.

use crate::event::{Cause, Failure};
use crate::explore::experiments::writer::Writer;
use crate::explore::lab::copy::Lab;
use crate::explore::lab::trace::Trace;
use crate::explore::shared::Shared;
use crate::timeline::work::{Problem, ProblemKind};
use crate::verdict::text::count_of;

/// The writes by which a control exceeds the suspected size of a page.
const MARGIN: usize = 20;

/// For a `problem` that no fault has caused.
pub(in crate::explore) fn refuse_commands(problem: &Problem) -> Failure {
    let summary = &problem.summary;
    let message = match problem.kind.rule() {
        Some(rule) => {
            format!("even without a fault, {summary} (rule `{rule}`)")
        }
        None => format!("`--write` and `--read` are not usable: {summary}"),
    };
    Failure::new(Cause::Config, message)
        .with_hints(problem.pieces.first().map(ToString::to_string))
        .hint(problem.advice())
}

/// Fails if the run of `trace` has failed because a `--read` returns only a page.
///
/// A full first page looks like a worker that takes no more jobs. So new machines get as many writes without a fault.
pub(in crate::explore) async fn rule_out_page(
    shared: &Shared<'_>,
    lab: &Lab<'_>,
    writer: &Writer<'_>,
    trace: &Trace,
) -> Result<(), Failure> {
    if let Some(problem) = trace
        .work_problem()
        .filter(|problem| problem.kind == ProblemKind::Paged)
    {
        return Err(refuse_commands(problem));
    }
    let Some((read, lines)) = find_stalled_read(trace) else {
        return Ok(());
    };
    let size = shared.read_sizes.borrow()[read];
    if size.most > lines {
        return Ok(());
    }
    let length = count_of(lines, "line");
    shared.note(format!(
        "`--read` stays at {length}. Testing on new machines whether it can print more."
    ));
    let control = [writer.work_control(lines.saturating_sub(size.first) + MARGIN)];
    let history = lab.history.take();
    let seen = lab
        .run_on_new_machines(writer, "more writes", &control)
        .await?;
    lab.history.replace(history);
    if find_stalled_read(&seen.trace) != Some((read, lines)) {
        return Ok(());
    }
    let mut results = shared.results.borrow_mut();
    results.unconfirmed.clear();
    results.findings.retain(|finding| finding.confirmed);
    Err(refuse_page(lines))
}

pub(in crate::explore) fn refuse_page(lines: usize) -> Failure {
    refuse_commands(&Problem::stalled_read("`read`", &count_of(lines, "line")))
}

/// Its position, and its lines.
pub(in crate::explore) fn find_stalled_read(trace: &Trace) -> Option<(usize, usize)> {
    let report = trace.failed_work()?;
    let read = report.stalled_read?;
    Some((read, *report.most_lines.get(read)?))
}
