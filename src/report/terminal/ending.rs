//! The last words on a run: how its tests ended, what took longest, what to run again.

use std::fmt::Write;

use banquet_core::plan::and_more;
use banquet_core::run::Failure;
use banquet_core::verdict::progress::Progress;
use banquet_core::verdict::text::action_title;
use banquet_core::verdict::{self, Case, Counts, Ended, OTHERS, Verdict, duration};

use super::failures::{self, More};
use super::grid;
use super::summary::{COLUMNS, rows, table};
use crate::report::lines::line::Line;
use crate::report::lines::text::count_of;
use crate::report::lines::text::{SHORT, minutes, safe, short};
use crate::report::platforms::describe_common_platform;

/// So many of what took longest are named, if they took a second or more.
const SLOWEST: usize = 3;

/// The id of a run that was joined from shards. No record of it is stored.
pub const MERGED: &str = "merged";

/// A run that is over, shown again: what it was, the table, the failures, the last words. `program`
/// is how the kitchen was called (`kitchen -C web`).
pub fn whole(progress: &Progress, verdict: &Verdict, program: &str, is_gate: bool) -> String {
    let id: String = verdict.run.chars().take(SHORT).collect();
    let mut text = format!("Run {id} ");
    if let Some(started) = verdict.started {
        let _ = write!(text, "of {} ", started.strftime("%Y-%m-%d %H:%M:%S UTC"));
    }
    let took = minutes(duration(verdict.seconds));
    let _ = write!(text, "{} ({took})", verdict.result.word());
    text.push_str(if verdict.flaky() { ", flaky\n" } else { "\n" });
    let summary = match table(progress, false, COLUMNS) {
        table if table.is_empty() => rows(progress, false, COLUMNS),
        table => table,
    };
    for row in summary {
        text.push_str(&row);
        text.push('\n');
    }
    let more = if verdict.run == MERGED {
        More::Nowhere
    } else {
        More::Record { program }
    };
    let grids = grid::draw_all(verdict, COLUMNS).into_iter();
    for lines in [
        warnings(verdict),
        collected_files(verdict),
        texts(failures::describe(progress, more)),
        grids
            .flat_map(|(title, rows)| [vec![title], rows].concat())
            .collect(),
        last_words(verdict, program, is_gate),
    ] {
        if !lines.is_empty() {
            text.push('\n');
        }
        for line in lines {
            text.push_str(&safe(&line, false));
            text.push('\n');
        }
    }
    text
}

fn collected_files(verdict: &Verdict) -> Vec<String> {
    let files = verdict.subjects.iter().flat_map(|it| &it.files);
    files.map(|path| format!("Stored {path}")).collect()
}

fn texts(lines: Vec<Line>) -> Vec<String> {
    lines.into_iter().map(|line| line.text).collect()
}

fn is_refused_by_gate(verdict: &Verdict) -> bool {
    let mut failures = verdict.subjects.iter().filter_map(|it| it.failure.as_ref());
    failures.any(Failure::is_gate_refusal)
}

/// Each weak pass with its advice.
pub fn warnings(verdict: &Verdict) -> Vec<String> {
    let mut lines = Vec::new();
    for subject in &verdict.subjects {
        let name = if verdict.subjects.len() > 1 {
            format!("{}: ", subject.name)
        } else {
            String::new()
        };
        for warning in &subject.warnings {
            lines.extend([format!("{name}{warning}"), format!("  {}", warning.help)]);
        }
    }
    lines
}

/// What to do with the machines of the first failed test that still has them.
fn kept_machines(verdict: &Verdict, program: &str) -> Vec<String> {
    let is_kept = |(subject, part): &(&verdict::Subject, &verdict::Part)| {
        let is_destroyed = subject.parts.iter().any(|it| {
            it.number > part.number
                && it.step.is_empty()
                && it.action == "destroy"
                && it.started.is_some()
        });
        let was_created =
            !part.step.is_empty() || ["converge", "setup", "verify"].contains(&&*part.action);
        subject.command == "test" && was_created && !is_destroyed
    };
    let Some((subject, part)) = verdict.failed().into_iter().find(is_kept) else {
        return Vec::new();
    };
    let member = part.instance.as_ref().or(subject.members.first());
    let mut lines = Vec::from_iter(member.map(|name| {
        format!(
            "The machines are kept. Look around: {program} login {}",
            shell_words::quote(name)
        )
    }));
    if subject.cluster {
        lines.push(format!(
            "Go on from the failed step: {program} test {} --resume",
            shell_words::quote(&subject.name)
        ));
    }
    lines
}

/// How the tests ended, what took longest, what to run again.
pub fn last_words(verdict: &Verdict, program: &str, is_gate: bool) -> Vec<String> {
    let warnings = Some(verdict.warning_count())
        .filter(|count| *count > 0)
        .map(|count| count_of(count, "warning"));
    let counts = [counted(verdict), warnings].into_iter().flatten();
    let mut lines = Vec::from_iter(
        counts.reduce(|tests, warnings| format!("{}; {warnings}", tests.trim_end_matches('.'))),
    );
    if let Some(reason) = explain_other_failure(verdict) {
        lines[0] += "; the run FAILED";
        lines.push(format!("Reason: {reason}"));
    }
    lines.extend(describe_common_platform(verdict));
    lines.extend(slowest(verdict));
    lines.extend(kept_machines(verdict, program));
    lines.extend(again(verdict, program, is_gate));
    lines
}

/// `12 tests: 9 passed (1 flaky), 1 failed, 2 skipped; 3 not run`; none where no command was to
/// test anything.
fn counted(verdict: &Verdict) -> Option<String> {
    let counts = verdict.tests;
    let tests = |it: &verdict::Subject| matches!(it.command.as_str(), "test" | "verify");
    match counts.ran() + counts.not_run {
        0 => {
            let asked = verdict.subjects.iter().any(tests);
            asked.then(|| "No tests ran.".into())
        }
        _ => Some(words(counts)),
    }
}

/// Why the run has failed if no test has, so that the counts do not contradict the exit code.
fn explain_other_failure(verdict: &Verdict) -> Option<String> {
    if verdict.tests.failed > 0 || verdict.tests.ran() + verdict.tests.not_run == 0 {
        return None;
    }
    let mut reasons = Vec::new();
    for subject in &verdict.subjects {
        let cases = subject.cases.iter();
        for case in cases.filter(|case| case.result == Ended::Failed) {
            reasons.push(explain_failed_case(verdict, subject, case));
        }
    }
    reasons.dedup();
    let first = reasons.first()?;
    Some(format!("{first}{}", and_more(reasons.len() - 1)))
}

fn explain_failed_case(verdict: &Verdict, subject: &verdict::Subject, case: &Case) -> String {
    if is_absent_shard(verdict, subject) {
        return subject.name.clone();
    }
    // Faults and pauses share one case, whose name does not say which of them has failed.
    let parts = case.parts.iter().filter_map(|number| subject.part(*number));
    let innermost = parts.rev().find(|part| part.result == Ended::Failed);
    let first_line = |failure: &Failure| failure.message.lines().next().unwrap_or_default().into();
    match (&subject.failure, subject.warnings.first(), innermost) {
        (Some(failure), Some(warning), _) if failure.is_gate_refusal() => {
            format!("a gate fails on this warning: {}", warning.message)
        }
        (Some(failure), ..) if failure.is_weak_pass() => first_line(failure),
        (.., Some(part)) => format!("`{}` failed", action_title(&part.title)),
        (Some(failure), ..) => first_line(failure),
        (None, ..) => format!("`{}` failed", case.name),
    }
}

/// Whether `subject` stands for a record that `--merge` has not found. Its name may be a path.
fn is_absent_shard(verdict: &Verdict, subject: &verdict::Subject) -> bool {
    verdict.run == MERGED && subject.members.is_empty()
}

fn words(counts: Counts) -> String {
    let Counts {
        passed,
        failed,
        skipped,
        flaky,
        not_run,
    } = counts;
    if counts.ran() == 0 {
        return format!("No tests ran; {not_run} not run");
    }
    let mut text = format!("{}: {passed} passed", count_of(counts.ran(), "test"));
    if flaky > 0 {
        let _ = write!(text, " ({flaky} flaky)");
    }
    let _ = write!(text, ", {failed} failed, {skipped} skipped");
    if not_run > 0 {
        let _ = write!(text, "; {not_run} not run");
    }
    text
}

fn slowest(verdict: &Verdict) -> Option<String> {
    let cases = verdict.subjects.iter().flat_map(|subject| {
        let cases = subject.cases.iter();
        cases.map(move |case| (subject, case))
    });
    let mut cases: Vec<(&verdict::Subject, &Case)> = cases
        .filter(|(_, case)| case.seconds >= 1.0 && case.test.is_none() && case.name != OTHERS)
        .filter(|(_, case)| !case.parts.is_empty())
        .collect();
    cases.sort_by(|a, b| b.1.seconds.total_cmp(&a.1.seconds));
    let several = verdict.subjects.len() > 1;
    let named = |(subject, case): &(&verdict::Subject, &Case)| {
        let took = minutes(duration(case.seconds));
        let what = match case.parts[..] {
            [part] => subject.part(part).map_or("", |part| &part.title),
            _ => &case.name,
        };
        if several {
            format!("{} {what} {took}", short(&subject.name, &verdict.platforms))
        } else {
            format!("{what} {took}")
        }
    };
    let slowest: Vec<String> = cases.iter().take(SLOWEST).map(named).collect();
    (!slowest.is_empty()).then(|| format!("Slowest: {}", slowest.join(", ")))
}

/// The command that does again what did not pass.
fn again(verdict: &Verdict, program: &str, is_gate: bool) -> Option<String> {
    let bad = verdict.subjects.iter();
    let bad: Vec<&verdict::Subject> = bad
        .filter(|subject| subject.result >= Ended::Unfinished && !is_absent_shard(verdict, subject))
        .collect();
    // These also need the name of a snapshot, the step, or a check.
    let first = bad
        .first()
        .filter(|it| !["snapshot", "restore", "step", "explore"].contains(&&*it.command))?;
    let names: Vec<_> = bad
        .iter()
        .map(|subject| shell_words::quote(&subject.name))
        .collect();
    Some(format!(
        "Run again: {program} {} {}{}",
        first.command,
        names.join(" "),
        // Older records do not say whether they are of a gate.
        if is_gate || is_refused_by_gate(verdict) {
            " --gate"
        } else {
            ""
        }
    ))
}
