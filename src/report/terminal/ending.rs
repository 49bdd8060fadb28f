//! The last words on a run: what failed, how its tests ended, what took longest, what to run again.

use std::fmt::Write;

use banquet_core::matrix::WeakPass;
use banquet_core::run::Failure;
use banquet_core::verdict::progress::{Failed, Progress, Subject};
use banquet_core::verdict::{self, Case, Counts, Ended, OTHERS, Verdict, duration};

use super::summary::{COLUMNS, rows, table};
use crate::report::lines::details::{first_failed_test, quotes_test, repeats_reason};
use crate::report::lines::line::{Level, Line, word};
use crate::report::lines::text::count_of;
use crate::report::lines::text::{capital, minutes, path, safe, short};

/// So many of what took longest are named, if they took a second or more.
const SLOWEST: usize = 3;

/// Number of letters that are shown of the id of a run.
pub const SHORT: usize = 8;

/// Where all that was said can be read.
#[derive(Clone, Copy, Debug)]
pub enum More<'a> {
    /// In the log files of this run.
    Logs,
    /// There too, and the output of the failed step is just above.
    Above,
    /// In its record alone: the log files ended early, or are those of later runs.
    Record {
        program: &'a str,
    },
    Nowhere,
}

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
    for lines in [
        warnings(verdict),
        texts(failures(progress, more)),
        collected_files(verdict),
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

fn find_failing_warning(verdict: &Verdict) -> Option<&WeakPass> {
    let mut warnings = verdict.subjects.iter().flat_map(|subject| {
        let is_cause = subject.failure.as_ref().is_some_and(Failure::is_weak_pass);
        subject.warnings.iter().filter(move |_| is_cause)
    });
    warnings.find(|warning| warning.fails)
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
        _ => Some(words(counts) + &besides(verdict)),
    }
}

/// What failed without a failed test, so that the counts do not contradict the exit code.
fn besides(verdict: &Verdict) -> String {
    let mut failed = Vec::new();
    for subject in &verdict.subjects {
        let cases = subject
            .cases
            .iter()
            .filter(|case| case.result == Ended::Failed);
        let is_absent = is_absent_shard(verdict, subject);
        failed.extend(cases.map(|case| {
            if is_absent {
                subject.name.clone()
            } else {
                name_failed_case(subject, case)
            }
        }));
    }
    failed.dedup();
    if failed.is_empty() || verdict.tests.failed > 0 {
        String::new()
    } else if is_refused_by_gate(verdict) {
        "; the gate FAILED".into()
    } else if let Some(warning) = find_failing_warning(verdict) {
        format!("; the run FAILED on {}", warning.code)
    } else {
        format!("; also failed: {}", failed.join(", "))
    }
}

/// Faults and pauses share one case, whose name does not say which of them has failed.
fn name_failed_case(subject: &verdict::Subject, case: &Case) -> String {
    let innermost = subject
        .parts
        .iter()
        .rfind(|part| part.result == Ended::Failed && case.parts.contains(&part.number));
    match innermost {
        Some(part) if case.name == OTHERS => format!("{} ({})", case.name, part.title),
        _ => case.name.clone(),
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

/// What failed: message, hints, last output, where there is more.
pub fn failures(progress: &Progress, more: More<'_>) -> Vec<Line> {
    let mut lines = Vec::new();
    for subject in &progress.subjects {
        for failed in &subject.failures {
            for text in failure(progress, subject, failed, more) {
                lines.push(word(Level::Error, &failed.place, text));
            }
        }
    }
    lines
}

fn failure(progress: &Progress, subject: &Subject, failed: &Failed, more: More<'_>) -> Vec<String> {
    let mut lines = vec![title(subject, failed)];
    let indented = |text: &str| format!("  {text}").trim_end().to_owned();
    lines.extend(failed.failure.message.lines().map(indented));
    let test = first_failed_test(subject, failed);
    let reason = test.and_then(|it| it.message.as_deref());
    if let Some((test, text)) = test.zip(reason)
        && !quotes_test(&failed.failure.message, &test.name, reason)
    {
        lines.extend(format!("{}: {text}", test.name).lines().map(indented));
    }
    lines.extend(
        failed
            .failure
            .hints
            .iter()
            .flat_map(|it| it.lines())
            .map(indented),
    );
    let tail = progress.last_output(failed);
    if failed.place.step.is_empty() && tail.iter().any(|line| asks_for_terminal(line)) {
        lines.push(indented(NO_TERMINAL));
    }
    let mut tail = tail
        .into_iter()
        .filter(|line| !reason.is_some_and(|it| repeats_reason(line, it)))
        .peekable();
    if tail.peek().is_some() && !matches!(more, More::Above) {
        lines.push("  Last output:".into());
        lines.extend(tail.map(|text| format!("    {}", safe(text, false)).trim_end().to_owned()));
    }
    let log = failed.place.instance.as_ref().unwrap_or(&subject.name);
    lines.extend(match more {
        More::Logs | More::Above => Some(format!(
            "Please see .kitchen/logs/{log}.log for more details"
        )),
        More::Record { program } => Some(format!(
            "Please see `{program} report {:.SHORT$} -f html -o report.html` for more details",
            progress.run.id
        )),
        More::Nowhere => None,
    });
    lines
}

const NO_TERMINAL: &str = "Unlike in Test Kitchen, commands on the instance have no terminal. \
                           `transport: {name: ssh, request_pty: true}` gives them one.";

/// Recognises the complaints of common programs, such as `tty`, `su`, `sudo`, `screen` and `docker`.
fn asks_for_terminal(line: &str) -> bool {
    const COMPLAINTS: [&str; 6] = [
        "not a tty",
        "not a terminal",
        "must have a tty",
        "run from a terminal",
        "connected to a terminal",
        "/dev/tty: no such device",
    ];
    let line = line.to_lowercase();
    COMPLAINTS.iter().any(|it| line.contains(it))
}

fn title(subject: &Subject, failed: &Failed) -> String {
    let step = match &failed.place.step[..] {
        [] => String::new(),
        step => format!(" in step {} of {}", path(step), subject.name),
    };
    let what = capital(&failed.what);
    match &failed.place.instance {
        Some(instance) => format!("{what} failed on instance <{instance}>{step}:"),
        None if step.is_empty() => format!("{what} failed on <{}>:", subject.name),
        None => format!("{what} failed{step}:"),
    }
}
