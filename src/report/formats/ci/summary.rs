//! The summary of a job: a table of what was tested, in Markdown, in which no text of a machine is
//! markup.

use std::fmt::Write as _;
use std::fs::OpenOptions;
use std::io::{self, Write};
use std::path::Path;
use std::time::Duration;

use super::annotations::title;
use crate::report::lines::text::{minutes, nonzero_counts, safe};
use crate::report::platforms::describe_common_platform;

use banquet_core::run::Outcome;
use banquet_core::verdict::progress::{Progress, Subject};
use banquet_core::verdict::{Counts, Verdict};
use banquet_system::Secrets;

/// Bytes of a summary file. GitHub refuses one of more than a mebibyte as a whole.
const LARGEST: u64 = 1_000_000;

/// Characters of the details of a failure that are kept.
const LONGEST: usize = 6000;

/// Appends the table to `file`, as far as there is room.
pub fn append(progress: &Progress, file: &Path, secrets: &Secrets) -> io::Result<()> {
    append_lines(file, &lines(progress, secrets))
}

/// Appends as many of `lines` as GitHub accepts.
pub(super) fn append_lines(file: &Path, lines: &[String]) -> io::Result<()> {
    let mut file = OpenOptions::new().create(true).append(true).open(file)?;
    let room = LARGEST.saturating_sub(file.metadata()?.len());
    let room = usize::try_from(room).unwrap_or(usize::MAX);
    file.write_all(fit(lines, room).as_bytes())
}

/// The table and the failures.
pub(super) fn lines(progress: &Progress, secrets: &Secrets) -> Vec<String> {
    let failed = progress.cause().is_some();
    let took = progress.run.took.unwrap_or_default();
    let mut lines = vec![
        format!(
            "### kitchen: {} ({})",
            if failed { "failed" } else { "passed" },
            minutes(took)
        ),
        String::new(),
        "| | Result | Tests | Time |".into(),
        "| --- | --- | --- | --- |".into(),
    ];
    let verdict = Verdict::of(progress);
    for (subject, judged) in progress.subjects.iter().zip(&verdict.subjects) {
        lines.push(row(subject, Counts::of(judged.cases.iter())));
    }
    lines.push(String::new());
    if let Some(sentence) = describe_common_platform(&verdict) {
        lines.extend([clean(&secrets.mask(&sentence)), String::new()]);
    }
    for subject in &progress.subjects {
        for failed in &subject.failures {
            let failure = &failed.failure;
            let details = format!("{}\n{}", failure.message, failure.hints.join("\n"));
            lines.push(item(&title(subject, failed), &details, secrets));
        }
        for warning in &subject.weak_passes {
            let title = format!("⚠ {}: {warning}", subject.name);
            lines.push(item(&title, &warning.help, secrets));
        }
    }
    lines.push(String::new());
    lines
}

/// The first of `lines` that fit into `room` bytes.
pub(super) fn fit(lines: &[String], room: usize) -> String {
    let mut text = String::new();
    for line in lines {
        if text.len() + line.len() >= room {
            break;
        }
        text.push_str(line);
        text.push('\n');
    }
    text
}

fn row(subject: &Subject, counts: Counts) -> String {
    let (result, took) = match &subject.ended {
        Some((Outcome::Passed | Outcome::Reused(_), took)) => ("✅ passed", *took),
        Some((Outcome::Allowed(_), took)) => ("✅ allowed to fail", *took),
        Some((Outcome::Partly(_), took)) => ("⚠ passed in part", *took),
        Some((Outcome::Failed(_), took)) => ("❌ failed", *took),
        Some((Outcome::Skipped(_), took)) => ("⏭ skipped", *took),
        None => ("❌ not ended", Duration::ZERO),
    };
    let name = clean(&subject.name);
    let tests = nonzero_counts([
        (counts.passed, "passed"),
        (counts.failed, "failed"),
        (counts.skipped, "skipped"),
    ]);
    format!("| {name} | {result} | {tests} | {} |", minutes(took))
}

/// An item of a list. Secrets are masked first, because the masker would not know them escaped or shortened.
pub(super) fn item(title: &str, details: &str, secrets: &Secrets) -> String {
    let details: String = secrets.mask(details).chars().take(LONGEST).collect();
    let lines: Vec<String> = details.lines().map(clean).collect();
    let title = clean(&secrets.mask(title));
    format!("- **{}**<br>{}", title.trim(), lines.join("<br>"))
}

/// The text with nothing in it that Markdown or HTML would read: every sign is written by its
/// number, line ends are blanks.
pub(super) fn clean(text: &str) -> String {
    let mut cleaned = String::with_capacity(text.len());
    for character in safe(&text.replace(['\n', '\r'], " "), false).chars() {
        let plain = character.is_alphanumeric() || matches!(character, ' ' | ',' | '-');
        if plain || !character.is_ascii() {
            cleaned.push(character);
        } else {
            let _ = write!(cleaned, "&#{};", u32::from(character));
        }
    }
    cleaned
}
