//! Words and lines as a person reads them.

use std::borrow::Cow;
use std::time::Duration;

use banquet_core::matrix::Form;
pub use banquet_core::verdict::text::{
    AS_EXPECTED, action_title, count_of, doing, is_routine, left_out, named, path, reused,
};
use banquet_sdk::names::is_harmful;
use banquet_system::escapes::{self, Piece};
pub use banquet_system::text::capitalize as capital;

/// Number of letters that are shown of the id of a run.
pub const SHORT: usize = 8;

/// Characters that a terminal accepts, but XML and HTML do not.
pub const NOT_IN_MARKUP: [char; 2] = ['\u{fffe}', '\u{ffff}'];

/// A duration in Test Kitchen's form (lib/kitchen/util.rb): `(1m2.50s)` without the brackets.
pub fn minutes(duration: Duration) -> String {
    let seconds = duration.as_secs_f64();
    let minutes = (seconds / 60.0).floor();
    format!("{minutes:.0}m{:.2}s", seconds - minutes * 60.0)
}

/// Elapsed time for a live view: `7s`, `1m07s`, `1h01m`.
pub fn elapsed(duration: Duration) -> String {
    let seconds = duration.as_secs();
    match seconds {
        0..60 => format!("{seconds}s"),
        60..3600 => format!("{}m{:02}s", seconds / 60, seconds % 60),
        _ => format!("{}h{:02}m", seconds / 3600, seconds % 3600 / 60),
    }
}

/// The note of a converge that has passed its check of idempotence.
pub const UNCHANGED: &str = "changed nothing";

pub const EMPTY_PART: &str =
    "This part of `--partition` is empty: it has no cluster and no instance.";

/// What a member is after an action.
pub fn after(action: &str) -> &str {
    let form = Form::named(action);
    form.and_then(|form| form.done).unwrap_or(action)
}

/// The name of a cluster or instance without its platform, where a run has only one.
pub fn short<'a>(name: &'a str, platforms: &[String]) -> &'a str {
    let [only] = platforms else { return name };
    let suite = name.strip_suffix(&named(only));
    let suite = suite.and_then(|suite| suite.strip_suffix('-'));
    suite.filter(|suite| !suite.is_empty()).unwrap_or(name)
}

/// The name of a member in a place that shows its `cluster` too. In a combination of platforms, that leaves its suite.
pub fn short_member<'a>(name: &'a str, cluster: &str, platforms: &[String]) -> &'a str {
    let suite = name
        .strip_suffix(cluster)
        .and_then(|rest| rest.strip_suffix("-in-"));
    suite.unwrap_or_else(|| short(name, platforms))
}

/// A line of a command's output that cannot harm a terminal: control characters and escape
/// sequences are taken out, of what was overwritten (`10%\r20%`) the last stays. With `colours`,
/// colour sequences stay and are closed at the end.
pub fn safe(line: &str, colours: bool) -> Cow<'_, str> {
    if !has_unsafe_character(line) {
        return Cow::Borrowed(line);
    }
    let line = line.trim_end_matches('\r');
    let line = line.rsplit('\r').next().unwrap_or(line);
    let mut kept = String::with_capacity(line.len());
    let mut coloured = false;
    let mut rest = line;
    loop {
        let (text, escaped) = rest.split_at(rest.find('\u{1b}').unwrap_or(rest.len()));
        if has_unsafe_character(text) {
            kept.extend(text.split(unsafe_character));
        } else {
            kept.push_str(text);
        }
        let Some((_, Piece::Escape(sequence))) = escapes::pieces(escaped).next() else {
            break;
        };
        if colours && is_colour(sequence) {
            coloured = true;
            kept.push_str(sequence);
        }
        rest = &escaped[sequence.len()..];
    }
    if coloured {
        kept.push_str("\u{1b}[0m");
    }
    Cow::Owned(kept)
}

/// Joins `lines`, each [`safe`] and without colours.
pub fn safe_lines<'a>(lines: impl IntoIterator<Item = &'a str>) -> String {
    Vec::from_iter(lines.into_iter().map(|line| safe(line, false))).join("\n")
}

/// `12 passed, 1 failed`: the counts that are not zero.
pub fn nonzero_counts<'a>(counts: impl IntoIterator<Item = (usize, &'a str)>) -> String {
    let counts = counts.into_iter().filter(|(count, _)| *count > 0);
    Vec::from_iter(counts.map(|(count, word)| format!("{count} {word}"))).join(", ")
}

fn has_unsafe_character(text: &str) -> bool {
    !escapes::is_printable_ascii(text) && text.chars().any(unsafe_character)
}

/// Controls other than the tab, and characters that turn the direction of text.
fn unsafe_character(character: char) -> bool {
    !matches!(character, ' '..='~' | '\t') && is_harmful(character)
}

fn is_colour(sequence: &str) -> bool {
    sequence
        .strip_prefix("\u{1b}[")
        .and_then(|sequence| sequence.strip_suffix('m'))
        .is_some_and(|codes| codes.chars().all(|c| c.is_ascii_digit() || c == ';'))
}

/// As [`wrap`], but a command of `program` stays on one line, so that it can be copied.
pub fn wrap_around_commands(line: &str, program: &str, columns: usize) -> Vec<String> {
    const FIXED_BLANK: &str = "\u{a0}";

    let start = format!("{program} ");
    let mut pieces = Vec::new();
    for (index, piece) in line.split('`').enumerate() {
        let is_quoted = index % 2 == 1;
        pieces.push(match (piece.contains(&start), is_quoted) {
            (true, false) => return vec![line.to_owned()],
            (true, true) => piece.replace(' ', FIXED_BLANK),
            (false, _) => piece.to_owned(),
        });
    }
    wrap(&pieces.join("`"), columns)
        .iter()
        .map(|part| part.replace(FIXED_BLANK, " "))
        .collect()
}

/// Breaks a line at blanks, where a terminal would break it inside of words. The parts keep its indentation.
pub(crate) fn wrap(line: &str, columns: usize) -> Vec<String> {
    let options = textwrap::Options::new(columns)
        .subsequent_indent(&line[..line.len() - line.trim_start().len()])
        .word_separator(textwrap::WordSeparator::AsciiSpace)
        .word_splitter(textwrap::WordSplitter::NoHyphenation)
        .break_words(false);
    let mut parts = Vec::from_iter(textwrap::wrap(line, options).into_iter().map(String::from));
    if parts.len() > 1 {
        parts.retain(|it| !it.trim().is_empty());
    }
    parts
}

/// How lists of runs and commit statuses name a pass.
pub(crate) fn pass_label(warnings: usize, is_flaky: bool) -> &'static str {
    match (warnings, is_flaky) {
        (0, false) => "passed",
        (0, true) => "passed, flaky",
        (_, false) => "passed, weak",
        (_, true) => "passed, flaky, weak",
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn durations_as_test_kitchen_writes_them() {
        for (millis, expected) in [(0, "0m0.00s"), (1_234, "0m1.23s"), (62_500, "1m2.50s")] {
            assert_eq!(minutes(Duration::from_millis(millis)), expected);
        }
    }

    #[test]
    fn elapsed_time_is_short() {
        for (seconds, expected) in [(7, "7s"), (67, "1m07s"), (3_661, "1h01m")] {
            assert_eq!(elapsed(Duration::from_secs(seconds)), expected);
        }
    }

    #[test]
    fn a_name_is_short_where_there_is_one_platform() {
        let one = ["ubuntu-22.04".to_owned()];
        let two = ["x".to_owned(), "y".to_owned()];
        for (name, platforms, expected) in [
            ("web-ubuntu-2204", &one[..], "web"),
            ("ubuntu-2204", &one, "ubuntu-2204"),
            ("other", &one, "other"),
            ("web-x", &two, "web-x"),
        ] {
            assert_eq!(short(name, platforms), expected);
        }
    }

    #[test]
    fn plain_text_is_not_copied() {
        assert!(matches!(safe("a\tb ü 東", false), Cow::Borrowed(_)));
    }

    #[test]
    fn a_terminal_cannot_be_harmed() {
        for (line, expected) in [
            ("\u{1b}[2Jgone", "gone"),
            ("\u{1b}]0;title\u{7}text", "text"),
            ("\u{1b}]8;;http://x\u{1b}\\link", "link"),
            ("\u{1b}[31mred\u{1b}[0m", "red"),
            ("bell\u{7} and \u{8}back", "bell and back"),
            ("10%\r20%\r", "20%"),
            ("turned \u{202e}txet", "turned txet"),
            ("cut off \u{1b}[31", "cut off "),
            ("c1 \u{9b}2J", "c1 2J"),
            ("ü\u{7}\u{1b}[1m\u{1b}[2J\t東\u{202e}\u{1b}", "ü\t東"),
        ] {
            assert_eq!(safe(line, false), expected, "{line:?}");
        }
    }

    #[test]
    fn colours_stay_where_wanted_and_end() {
        assert_eq!(
            safe("\u{1b}[1;31mred\u{1b}[2J", true),
            "\u{1b}[1;31mred\u{1b}[0m"
        );
    }
}
