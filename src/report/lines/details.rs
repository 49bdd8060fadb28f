//! What the terminal and the pages show below a failure, without repeating its message.

use banquet_core::verdict::progress::{Failed, Subject};
use banquet_sdk::{CaseStatus, TestCase};

/// Stands for a message that is shown elsewhere.
const ELLIPSIS: &str = "…";

/// `message` without the `shown` messages that it quotes. None if nothing else is left.
pub fn remainder<'a>(message: &str, shown: impl IntoIterator<Item = &'a str>) -> Option<String> {
    let shown = shown.into_iter().filter(|it| !it.is_empty());
    let rest = shown.fold(message.to_owned(), |text, it| text.replace(it, ELLIPSIS));
    (rest != ELLIPSIS).then_some(rest)
}

/// The failed test that the failure quotes, or else the first one of the last attempt at its place.
pub fn first_failed_test<'a>(subject: &'a Subject, failed: &Failed) -> Option<&'a TestCase> {
    let tests = subject.tests.iter().filter(|it| it.place == failed.place);
    let last = tests.clone().next_back()?;
    let mut tests = tests.filter(|it| it.case.status == CaseStatus::Failed);
    let quoted = tests.clone().find(|it| {
        quotes_test(
            &failed.failure.message,
            &it.case.name,
            it.case.message.as_deref(),
        )
    });
    let test = quoted.or_else(|| tests.find(|it| (it.part, it.time) == (last.part, last.time)))?;
    Some(&test.case)
}

/// Whether `step` is a converge with `idempotent`, or a block of those.
pub fn checks_idempotence(subject: &Subject, step: &[usize]) -> bool {
    let planned = &subject.planned;
    let start = planned.partition_point(|planned| planned.step.as_slice() < step);
    let mut parts = planned[start..]
        .iter()
        .take_while(|planned| planned.step.starts_with(step))
        .filter(|planned| planned.action != "concurrent")
        .peekable();
    !step.is_empty()
        && parts.peek().is_some()
        && parts.all(|planned| {
            planned.action == "converge" && planned.checks && !planned.expects_failure
        })
}

/// Whether `message` has the name of a test and its reason. Only the beginning of the reason is
/// compared, because two long texts are shortened at different places.
pub fn quotes_test(message: &str, name: &str, reason: Option<&str>) -> bool {
    const COMPARED_BYTES: usize = 2000;
    let reason = reason.unwrap_or_default();
    let beginning = &reason[..reason.floor_char_boundary(COMPARED_BYTES)];
    message.contains(&format!("{name}: {beginning}"))
}

/// Whether a line of output is a line of a test's `reason`, also as a comment of TAP.
pub fn repeats_reason(line: &str, reason: &str) -> bool {
    let line = line.trim_start_matches('#').trim();
    !line.is_empty() && reason.lines().any(|it| it.trim() == line)
}
