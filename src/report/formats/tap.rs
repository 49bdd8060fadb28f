//! The Test Anything Protocol, version 13: a line a case, in the order of the run. The `prove` of
//! Debian rejects version 14.

use std::fmt::Write;

use banquet_core::verdict::{Case, Ended, Part, Subject, UNTESTED, Verdict};

use crate::report::lines::text::{AS_EXPECTED, safe, safe_lines};

/// The whole report.
pub fn tap(verdict: &Verdict) -> String {
    let mut points = Vec::new();
    for subject in &verdict.subjects {
        points.extend(subject.cases.iter().map(|case| of_case(subject, case)));
    }
    let mut text = format!("TAP version 13\n1..{}\n", points.len());
    for (number, point) in (1..).zip(&points) {
        point.write(number, &mut text);
    }
    for subject in &verdict.subjects {
        for warning in &subject.warnings {
            let _ = writeln!(
                text,
                "# {}",
                one_line(&format!("{}: {warning}", subject.name))
            );
        }
    }
    if verdict.result == Ended::Unfinished {
        text.push_str("Bail out! The record of the run ends before the run did.\n");
    }
    text
}

/// One line, and what is said about it.
struct Point {
    result: Ended,
    what: String,
    message: String,
    attempts: u32,
    is_expected: bool,
}

/// The line of a case: its class and its name, which are the same in the next run.
fn of_case(subject: &Subject, case: &Case) -> Point {
    let point = |message: Option<&str>, attempts, is_expected| Point {
        result: case.result,
        what: format!("{}: {}", case.class, case.name),
        message: message.unwrap_or_default().to_owned(),
        attempts,
        is_expected,
    };
    if let Some(test) = case.test.and_then(|index| subject.tests.get(index)) {
        let attempts = u32::try_from(test.retried.len() + 1).unwrap_or(u32::MAX);
        return point(test.message.as_deref(), attempts, test.expected_failure);
    }
    if case.parts.is_empty() {
        let failure = subject.failure.as_ref();
        let failure = failure.map(|failure| failure.message.as_str());
        let untested = (case.result == Ended::Skipped).then_some(UNTESTED);
        let reason = subject.reason.as_deref().or(untested);
        return point(failure.or(reason), 1, false);
    }
    let parts = || case.parts.iter().filter_map(|it| subject.part(*it));
    let several = case.parts.len() > 1;
    let message = |part: &Part| {
        let failure = part.failure.as_ref().map(|failure| &failure.message);
        let message = failure.or(part.reason.as_ref())?;
        Some(match (&part.instance, &part.step[..]) {
            (Some(instance), _) if several => format!("{instance}: {message}"),
            (None, [_, ..]) if several => format!("{}: {message}", part.title),
            _ => message.clone(),
        })
    };
    let as_bad = parts().filter(|part| part.result == case.result);
    let messages: Vec<String> = as_bad.filter_map(message).collect();
    // A directive has one line.
    let between = match case.result {
        Ended::Partly | Ended::Skipped | Ended::Allowed => "; ",
        _ => "\n",
    };
    let attempts = parts().map(|part| part.attempts).max().unwrap_or(1);
    let is_expected = parts().any(|part| part.expected_failure);
    point(Some(&messages.join(between)), attempts, is_expected)
}

impl Point {
    fn write(&self, number: usize, text: &mut String) {
        let good = matches!(
            self.result,
            Ended::Passed | Ended::Partly | Ended::Skipped | Ended::NotRun
        );
        let ok = if good { "ok" } else { "not ok" };
        let reason = one_line(&self.message);
        let directive = match self.result {
            Ended::Partly | Ended::Skipped => format!(" # SKIP {reason}"),
            Ended::NotRun => " # SKIP not run".into(),
            Ended::Allowed if self.is_expected => format!(" # TODO {AS_EXPECTED}: {reason}"),
            Ended::Allowed => format!(" # TODO allowed to fail: {reason}"),
            _ => String::new(),
        };
        let what = one_line(&self.what);
        let directive = directive.trim_end();
        let _ = writeln!(text, "{ok} {number} - {what}{directive}");
        let reported = matches!(
            self.result,
            Ended::Failed | Ended::Stopped | Ended::Unfinished
        );
        if !reported && self.attempts < 2 {
            return;
        }
        text.push_str("  ---\n");
        if self.attempts > 1 {
            let flaky = self.result == Ended::Passed;
            let _ = writeln!(text, "  attempts: {}\n  flaky: {flaky}", self.attempts);
        }
        if reported {
            let _ = writeln!(text, "  result: {}", self.result.word());
            write_message(&self.message, text);
        }
        text.push_str("  ...\n");
    }
}

/// Writes a block that Perl's YAMLish can read. It knows `|` only without indicators, and takes the
/// indentation from the first line, which must therefore start with text.
fn write_message(message: &str, text: &mut String) {
    let message = safe_lines(message.lines());
    let message = Some(message.trim()).filter(|it| !it.is_empty());
    text.push_str("  message: |\n");
    for line in message
        .unwrap_or("none")
        .split(['\n', '\u{2028}', '\u{2029}'])
    {
        let _ = writeln!(text, "    {line}");
    }
}

/// On one line, with nothing in it that means anything in TAP.
fn one_line(text: &str) -> String {
    let line = text.lines().next().unwrap_or_default();
    safe(line, false).replace('\\', "\\\\").replace('#', "\\#")
}

#[cfg(test)]
mod tests {
    use std::process::Command;

    use super::*;

    #[banquet_test_kit::needs("prove")]
    #[test]
    fn prove_parses_any_name_and_message() {
        let long = "\"\\#".repeat(30_000);
        let texts = [
            "",
            " \n\t\n",
            "a # SKIP b",
            "a \\# TODO b\\",
            "Bail out! no\nBail out! never",
            "   indented\nless\n\n...\n---\nnot ok 1\n1..1",
            "\u{1b}[31m \u{a0}key: 'value\r\n\"quote\u{2028}- é\u{85}\0",
            &long,
        ];
        let results = [Ended::Passed, Ended::Skipped, Ended::Allowed, Ended::Failed];
        let mut text = format!("TAP version 13\n1..{}\n", texts.len() * results.len());
        let cases = results
            .iter()
            .flat_map(|result| texts.map(|it| (*result, it)));
        for (number, (result, words)) in (1..).zip(cases) {
            let point = Point {
                result,
                what: words.chars().take(3000).collect(),
                message: words.into(),
                attempts: 2,
                is_expected: false,
            };
            point.write(number, &mut text);
        }
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(&file, text).unwrap();
        let mut prove = Command::new("prove");
        let output = prove
            .args(["--norc", "--exec", "cat"])
            .arg(file.path())
            .output()
            .unwrap();
        let summary = String::from_utf8_lossy(&output.stdout);
        assert_eq!(String::from_utf8_lossy(&output.stderr), "");
        assert!(summary.contains("Tests: 32 Failed: 8)"), "{summary}");
        assert!(summary.contains("Failed tests:  25-32"), "{summary}");
        assert!(summary.contains("less 8 skipped"), "{summary}");
        assert!(!summary.contains("Parse errors"), "{summary}");
    }
}
