//! Masks what only looks like a secret in a line of a member's log.

use std::sync::LazyLock;

use banquet_system::{Gather, Secrets};
use regex::Regex;

/// Nobody has asked for these lines, and a member can make secrets that the run does not know.
pub(crate) fn mask_apparent_secrets(line: &str) -> String {
    // Most lines of a large log end here.
    static HINTS: LazyLock<Regex> = LazyLock::new(|| {
        let words = "auth|cookie|cred|dsn|key|pass|pat|pwd|salt|secret|token|webhook";
        Regex::new(&format!("(?i-u){words}|://")).expect("a valid pattern")
    });
    if !HINTS.is_match(line) {
        return line.into();
    }
    let mut found = Gather::default();
    for word in line
        .replace(['"', '\''], "")
        .replace(": ", "=")
        .split([' ', ',', '{', '}'])
    {
        found.variable("", word);
        for (name, value) in word.split('=').zip(word.split('=').skip(1)) {
            found.variable(name, value);
        }
    }
    Secrets::of(found).mask(line).into_owned()
}
