//! JUnit: one suite for each cluster or instance, and one case for each test that the terminal counts. A failed
//! test is a `failure`, and whatever else went wrong is an `error`. The other steps are in the output of their suite.
//!
//! The form is that of Maven Surefire, which Jenkins, GitLab and GitHub's actions read. A test that passed only
//! when it was tried again has a `flakyFailure`.

use std::collections::HashSet;
use std::io;
use std::path::Path;

use banquet_core::matrix::WeakPass;
use banquet_core::run::{Cause, Failure};
use banquet_core::verdict::{Case, Ended, Kind, Part, Subject, Test, UNTESTED, Verdict};
use quick_junit::{
    NonSuccessKind, Property, Report, TestCase, TestCaseStatus, TestRerun, TestSuite,
};

use super::links::relative_path;
use crate::report::lines::text::EMPTY_PART;
use crate::report::lines::text::{AS_EXPECTED, NOT_IN_MARKUP, action_title, safe_lines};
use crate::report::stored::outputs::Outputs;

/// Bytes of output that are attached to what passed.
const PASSED: usize = 4 << 10;
/// Bytes of output that are attached to all else.
const FAILED: usize = 32 << 10;

/// The report as XML.
pub fn junit(verdict: &Verdict, outputs: &Outputs, link_base: &Path) -> io::Result<String> {
    let mut report = Report::new("kitchen");
    report.set_time(banquet_core::verdict::duration(verdict.seconds));
    let mut selections: Vec<_> = verdict.subjects.iter().map(select_cases).collect();
    // Jenkins fails a build whose report has no case, so a run without tests lists its steps.
    if !selections.iter().flatten().any(|is_case| *is_case) {
        for selection in &mut selections {
            selection.fill(true);
        }
    }
    for (index, (subject, selection)) in verdict.subjects.iter().zip(&selections).enumerate() {
        let mut suite = empty_suite(verdict, subject);
        let mut text = add_cases(&mut suite, subject, selection, index, outputs);
        for file in &subject.files {
            // The form of Jenkins's plugin JUnit Attachments.
            text += &format!(
                "[[ATTACHMENT|{}]]\n",
                clean(&relative_path(file, link_base))
            );
        }
        if !text.is_empty() {
            suite.set_system_out(text);
        }
        report.add_test_suite(suite);
    }
    // A record can end between two subjects, where no case is unfinished.
    if verdict.result == Ended::Unfinished && report.failures + report.errors == 0 {
        report.add_test_suite(suite_of_run("run", unfinished()));
    } else if verdict.subjects.is_empty() && verdict.cause.is_none() {
        // Jenkins fails a build whose report has no case.
        report.add_test_suite(suite_of_run("empty part", skipped(EMPTY_PART)));
    }
    let text = report.to_string().map_err(io::Error::other)?;
    Ok(as_jenkins_takes_it(&text, &report))
}

/// A suite with one case about the run itself.
fn suite_of_run(name: &str, status: TestCaseStatus) -> TestSuite {
    let mut case = TestCase::new(name, status);
    case.set_classname("kitchen");
    let mut suite = TestSuite::new("kitchen");
    suite
        .set_time(std::time::Duration::ZERO)
        .add_test_case(case);
    suite
}

/// Jenkins' schema (tests/schemas/junit-10.xsd) has no attribute `skipped` of `testsuites`, which
/// `quick-junit` writes: each suite has its own.
pub(crate) fn as_jenkins_takes_it(text: &str, report: &Report) -> String {
    let refused = format!(" skipped=\"{}\"", report.skipped);
    text.replacen(&refused, "", 1)
}

/// For each case of `subject`, whether it is a test that ran, or a failure that no test stands for.
fn select_cases(subject: &Subject) -> Vec<bool> {
    let tests = subject.cases.iter().filter(|case| is_failed_test(case));
    let explained: HashSet<_> = tests.flat_map(|case| &case.parts).collect();
    let is_selected = |case: &Case| match case.kind {
        Kind::Test => case.result != Ended::NotRun,
        Kind::Verify if case.parts.iter().any(|part| explained.contains(part)) => {
            matches!(case.result, Ended::Unfinished | Ended::Stopped)
        }
        Kind::Verify | Kind::Phase => case.result >= Ended::Unfinished,
    };
    subject.cases.iter().map(is_selected).collect()
}

fn is_failed_test(case: &Case) -> bool {
    case.kind == Kind::Test && case.result == Ended::Failed
}

fn empty_suite(verdict: &Verdict, subject: &Subject) -> TestSuite {
    let mut suite = TestSuite::new(clean(&subject.name));
    suite.set_time(banquet_core::verdict::duration(subject.seconds));
    let started = subject.started.strftime("%Y-%m-%dT%H:%M:%S").to_string();
    suite.extra.insert("timestamp".into(), started.into());
    let members = subject.members.join(" ");
    for (name, value) in [
        ("run", verdict.run.as_str()),
        ("command", &subject.command),
        ("members", &members),
    ] {
        suite.add_property(Property::new(name, clean(value)));
    }
    add_warnings(&mut suite, &subject.warnings);
    if !subject.warnings.is_empty() {
        let lines = subject
            .warnings
            .iter()
            .map(|it| clean(&format!("{it}\n  {}", it.help)) + "\n");
        suite.set_system_err(lines.collect::<String>());
    }
    suite
}

/// Adds the cases in `selection`, and returns the others as text.
fn add_cases(
    suite: &mut TestSuite,
    subject: &Subject,
    selection: &[bool],
    index: usize,
    outputs: &Outputs,
) -> String {
    let mut others = String::new();
    // The failure and the output of a step go to the first of its tests that has failed.
    let mut failed_step = None;
    for (case, is_selected) in subject.cases.iter().zip(selection) {
        let mut printed = match case.test {
            Some(_) => String::new(),
            None => output(subject, case, index, outputs),
        };
        if !is_selected {
            others += &describe_step(subject, case);
            others += &printed;
            failed_step = (case.kind == Kind::Verify).then_some(case);
            continue;
        }
        let mut written = test_case(subject, case);
        if is_failed_test(case)
            && let Some(step) = failed_step.take_if(|step| step.parts == case.parts)
        {
            printed = output(subject, step, index, outputs);
            add_hints(&mut written.status, subject, step);
        }
        if !printed.is_empty() {
            written.set_system_out(printed);
        }
        suite.add_test_case(written);
    }
    others
}

fn add_hints(status: &mut TestCaseStatus, subject: &Subject, step: &Case) {
    let failures = parts_of(subject, step).filter_map(|part| part.failure.as_ref());
    if let TestCaseStatus::NonSuccess {
        description: Some(description),
        ..
    } = status
    {
        let mut text = description.to_string();
        for hint in failures.flat_map(|failure| &failure.hints) {
            text += &format!("\n{}", clean(hint));
        }
        status.set_description(text);
    }
}

/// `converge db: passed in 1.500s`, with the reasons of its result below it.
fn describe_step(subject: &Subject, case: &Case) -> String {
    let mut text = format!("{}: {}", clean(&case.name), case.result.word());
    if case.result != Ended::NotRun {
        text += &format!(" in {:.3}s", case.seconds);
    }
    text += if case.flaky { ", flaky\n" } else { "\n" };
    for part in parts_of(subject, case) {
        let failures = part.retried.iter().chain(&part.failure);
        let reasons = failures.map(|failure| &failure.message).chain(&part.reason);
        for reason in reasons {
            text += &format!("  {}: {}\n", who(part), clean(first(reason, "")));
        }
    }
    text
}

fn parts_of<'a>(subject: &'a Subject, case: &'a Case) -> impl Iterator<Item = &'a Part> {
    case.parts.iter().filter_map(|number| subject.part(*number))
}

/// What was printed in the parts of a case.
fn output(subject: &Subject, case: &Case, index: usize, outputs: &Outputs) -> String {
    let passed = matches!(case.result, Ended::Passed | Ended::Partly | Ended::Skipped);
    let bytes = if passed { PASSED } else { FAILED } / case.parts.len().max(1);
    let mut text = String::new();
    for part in parts_of(subject, case) {
        let Some(output) = outputs.of(index, part.number) else {
            continue;
        };
        if case.parts.len() > 1 {
            text.push_str(&format!("{}:\n", who(part)));
        }
        text.push_str(&output.text(bytes));
    }
    // Tabs are lost on the way through `quick-junit`.
    text.replace('\t', "    ").replace(NOT_IN_MARKUP, "")
}

/// `create of web1-centos-7`.
fn who(part: &Part) -> String {
    match &part.instance {
        Some(instance) if part.step.is_empty() => {
            format!(
                "{} of {}",
                clean(action_title(&part.title)),
                clean(instance)
            )
        }
        _ => clean(&part.title),
    }
}

fn test_case(subject: &Subject, case: &Case) -> TestCase {
    let parts: Vec<&Part> = parts_of(subject, case).collect();
    let test = case.test.and_then(|index| subject.tests.get(index));
    let mut status = match (test, &parts[..]) {
        (Some(test), _) => of_test(test),
        (None, []) => of_subject(subject, case),
        (None, [part]) if part.result == case.result => of_part(part),
        (None, parts) => of_parts(case, parts),
    };
    if let TestCaseStatus::NonSuccess { kind, .. } = &mut status {
        *kind = if is_failed_test(case) {
            NonSuccessKind::Failure
        } else {
            NonSuccessKind::Error
        };
    }
    let mut written = TestCase::new(clean(&case.name), status);
    let passed = parts.iter().filter(|it| it.result == Ended::Passed);
    if let Some(reused) = passed.filter_map(|it| it.reason.as_deref()).next() {
        written.set_system_out(reused);
    }
    if test.is_none()
        && matches!(parts[..], [part] if part.expected_failure && part.result == Ended::Passed)
    {
        written.set_system_err(AS_EXPECTED);
    }
    written.set_classname(clean(&case.class));
    written.set_time(banquet_core::verdict::duration(case.seconds));
    written
}

/// The subject itself, where no part of it says how it ended.
fn of_subject(subject: &Subject, case: &Case) -> TestCaseStatus {
    match (case.result, &subject.failure) {
        (Ended::Partly | Ended::Skipped | Ended::NotRun, _) => {
            skipped(subject.reason.as_deref().unwrap_or(UNTESTED))
        }
        (Ended::Unfinished, _) => unfinished(),
        (_, Some(failure)) => failed(failure),
        (Ended::Stopped | Ended::Failed, None) => with(NonSuccessKind::Error, "", "unknown"),
        (_, None) => TestCaseStatus::success(),
    }
}

fn of_part(part: &Part) -> TestCaseStatus {
    let mut status = match (part.result, &part.failure) {
        (Ended::Passed, _) => TestCaseStatus::success(),
        (Ended::Allowed, Some(failure)) => allowed(&failure.message, part.expected_failure),
        (Ended::Partly | Ended::Skipped | Ended::Allowed, _) => {
            skipped(part.reason.as_deref().unwrap_or_default())
        }
        (Ended::NotRun, _) => skipped("not run: the run ended before"),
        (Ended::Unfinished, _) => unfinished(),
        (Ended::Stopped | Ended::Failed, Some(failure)) => failed(failure),
        (Ended::Stopped | Ended::Failed, None) => with(NonSuccessKind::Error, "", "unknown"),
    };
    status.add_reruns(part.retried.iter().map(rerun));
    status
}

/// One case of several parts: those that are as bad as the case say who they are, and why.
fn of_parts(case: &Case, parts: &[&Part]) -> TestCaseStatus {
    let bad: Vec<&&Part> = parts.iter().filter(|it| it.result == case.result).collect();
    let named = |part: &Part, failure: &Failure| Failure {
        message: format!("{}: {}", who(part), failure.message),
        ..failure.clone()
    };
    let failures = bad
        .iter()
        .filter_map(|part| Some(named(part, part.failure.as_ref()?)));
    let whole = failures.reduce(|mut all, other| {
        all.cause = all.cause.max(other.cause);
        all.message = format!("{}\n{}", all.message, other.message);
        all.hints.extend(other.hints);
        all
    });
    let first = bad.first().map(|part| of_part(part));
    let mut status = match (case.result, whole) {
        (Ended::Passed, _) => TestCaseStatus::success(),
        (Ended::Stopped | Ended::Failed, Some(failure)) => failed(&failure),
        (Ended::Allowed, Some(failure)) => {
            allowed(&failure.message, bad.iter().all(|it| it.expected_failure))
        }
        (Ended::Partly | Ended::Skipped, _) => skipped(&reasons(&bad)),
        (_, _) => return first.unwrap_or_else(TestCaseStatus::success),
    };
    for part in parts {
        let earlier = part.retried.iter();
        status.add_reruns(earlier.map(|failure| rerun(&named(part, failure))));
    }
    status
}

/// Why each of several parts was skipped, or what was left out of it.
fn reasons(parts: &[&&Part]) -> String {
    let reason = |part: &&&Part| Some(format!("{}: {}", who(part), part.reason.as_deref()?));
    let reasons: Vec<String> = parts.iter().filter_map(reason).collect();
    reasons.join("; ")
}

fn of_test(test: &Test) -> TestCaseStatus {
    let message = test.message.as_deref().unwrap_or_default();
    let kind = Cause::Verify.word();
    let mut status = match test.result {
        Ended::Passed => TestCaseStatus::success(),
        Ended::Allowed => allowed(message, test.expected_failure),
        Ended::Partly | Ended::Skipped | Ended::NotRun => skipped(message),
        Ended::Failed | Ended::Stopped | Ended::Unfinished => {
            with(NonSuccessKind::Failure, &clean(message), kind)
        }
    };
    let reruns = test
        .retried
        .iter()
        .map(|it| rerun_with(Cause::Verify, &clean(it)));
    status.add_reruns(reruns);
    status
}

pub fn failed(failure: &Failure) -> TestCaseStatus {
    with(kind(failure.cause), &text(failure), failure.cause.word())
}

fn rerun(failure: &Failure) -> TestRerun {
    rerun_with(failure.cause, &text(failure))
}

fn rerun_with(cause: Cause, text: &str) -> TestRerun {
    let mut rerun = TestRerun::new(kind(cause));
    rerun.set_message(first(text, cause.word()));
    rerun.set_type(cause.word()).set_description(text);
    rerun
}

/// What a test said no to is a failure; what kept a test from being asked is an error.
fn kind(cause: Cause) -> NonSuccessKind {
    match cause {
        Cause::Verify | Cause::Converge => NonSuccessKind::Failure,
        _ => NonSuccessKind::Error,
    }
}

fn text(failure: &Failure) -> String {
    let mut text = clean(&failure.message);
    for hint in &failure.hints {
        text.push('\n');
        text.push_str(&clean(hint));
    }
    text
}

/// The first line is the message. The text is never empty: GitLab shows only the text, and without
/// one it prints the attributes as a Ruby hash.
pub(crate) fn with(kind: NonSuccessKind, text: &str, kind_of: &str) -> TestCaseStatus {
    let mut status = TestCaseStatus::non_success(kind);
    status.set_message(first(text, kind_of)).set_type(kind_of);
    status.set_description(non_blank(text, kind_of));
    status
}

fn non_blank<'a>(text: &'a str, otherwise: &'a str) -> &'a str {
    if text.trim().is_empty() {
        otherwise
    } else {
        text
    }
}

fn first<'a>(text: &'a str, otherwise: &'a str) -> &'a str {
    text.lines().next().unwrap_or(otherwise)
}

pub(crate) fn skipped(message: &str) -> TestCaseStatus {
    let mut status = TestCaseStatus::skipped();
    let text = clean(message);
    status.set_message(first(&text, ""));
    status.set_description(non_blank(&text, "skipped"));
    status
}

fn allowed(message: &str, is_expected: bool) -> TestCaseStatus {
    let how = if is_expected {
        AS_EXPECTED
    } else {
        "failed, which is allowed here"
    };
    skipped(&format!("{how}: {message}"))
}

fn unfinished() -> TestCaseStatus {
    let message = "unfinished: the record of the run ends here";
    with(NonSuccessKind::Error, message, Cause::Interrupted.word())
}

pub fn add_warnings(suite: &mut TestSuite, warnings: &[WeakPass]) {
    for warning in warnings {
        suite.add_property(Property::new(
            format!("warning.{}", clean(&warning.code)),
            clean(&warning.message),
        ));
    }
}

/// Without what a terminal would obey and what XML does not have; lines stay.
pub(crate) fn clean(text: &str) -> String {
    safe_lines(text.lines()).replace(NOT_IN_MARKUP, "")
}
