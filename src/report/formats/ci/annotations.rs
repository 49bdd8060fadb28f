//! What failed, beside the line of the file that asked for it: GitHub's annotations.

use banquet_core::matrix::WeakPass;
use banquet_core::run::Place;
use banquet_core::verdict::progress::{Failed, Progress, Subject};
use banquet_sdk::Origin;

use super::{Options, Server};
use crate::report::lines::text::{capital, path, safe, safe_lines};

/// GitHub shows so many errors of a step; the summary of the job has all.
pub(super) const SHOWN: usize = 10;

/// Longest message, in characters: GitHub cuts off at 4096 bytes what it shows.
const LONGEST: usize = 1000;

/// One line for each failure, for GitHub; none for others, which have no such command.
pub fn annotations(progress: &Progress, options: &Options) -> Vec<String> {
    if options.server != Server::Github {
        return Vec::new();
    }
    let failures = progress.subjects.iter().flat_map(|subject| {
        let failures = subject.failures.iter();
        failures.map(move |failed| annotation(subject, failed, options))
    });
    let warnings = progress.subjects.iter().flat_map(|subject| {
        subject
            .weak_passes
            .iter()
            .map(move |warning| warning_annotation(subject, warning, options))
    });
    failures.take(SHOWN).chain(warnings.take(SHOWN)).collect()
}

fn warning_annotation(subject: &Subject, warning: &WeakPass, options: &Options) -> String {
    let place = Place {
        subject: subject.name.clone(),
        instance: None,
        step: warning.step.clone(),
    };
    let title = format!("Weak pass on {} [{}]", subject.name, warning.code);
    let lines = [warning.message.as_str(), &warning.help];
    command("warning", options.places.of(&place), &title, lines)
}

fn annotation(subject: &Subject, failed: &Failed, options: &Options) -> String {
    let lines = failed.failure.message.lines();
    let lines = lines.chain(failed.failure.hints.iter().flat_map(|hint| hint.lines()));
    let origin = options.places.of(&failed.place);
    command("error", origin, &title(subject, failed), lines)
}

pub(super) fn command<'a>(
    name: &str,
    origin: Option<&Origin>,
    title: &str,
    lines: impl IntoIterator<Item = &'a str>,
) -> String {
    let keys = origin.map_or_else(String::new, |origin| {
        let file = property(&origin.file.display().to_string());
        format!("file={file},line={},col={},", origin.line, origin.column)
    });
    let text: String = safe_lines(lines).chars().take(LONGEST).collect();
    let title = property(&safe(title, false));
    format!("::{name} {keys}title={title}::{}", data(&text))
}

/// What failed, of whom.
pub(super) fn title(subject: &Subject, failed: &Failed) -> String {
    let what = match &failed.place.step[..] {
        [] => capital(&failed.what),
        step => format!("Step {}: {}", path(step), failed.what),
    };
    match &failed.place.instance {
        Some(instance) if *instance != subject.name => {
            format!("{what} failed on {instance} ({})", subject.name)
        }
        _ => format!("{what} failed on {}", subject.name),
    }
}

/// The text of a command, as GitHub's `escapeData` writes it.
pub(super) fn data(text: &str) -> String {
    let text = text.replace('%', "%25");
    text.replace('\r', "%0D").replace('\n', "%0A")
}

/// The value of a command's key, as GitHub's `escapeProperty` writes it.
fn property(text: &str) -> String {
    data(text).replace(':', "%3A").replace(',', "%2C")
}
