//! The words that releases had for failures. Users quote them in `expect_failure`, so they must still match.

use std::sync::LazyLock;

use regex::Regex;

/// A pattern of today's message, and its text in e52765d.
const REWORDED: [(&str, &str); 2] = [
    (r"were lost, but the limit is (\d+)", "were lost, $1 may be"),
    (
        r"(answers took longer than \S+) \(p99\), but the limit is ([^\s;]+)",
        "$1, $2 may be",
    ),
];

static PATTERNS: LazyLock<Vec<(Regex, &str)>> = LazyLock::new(|| {
    let compile = |(pattern, former)| (Regex::new(pattern).expect("a constant pattern"), former);
    REWORDED.map(compile).into()
});

/// The output of a failed step, as an earlier release has worded it.
pub(crate) fn restore_former_wording(output: &str) -> String {
    let mut text = output.to_owned();
    for (pattern, former) in PATTERNS.iter() {
        text = pattern.replace_all(&text, *former).into_owned();
    }
    text
}
