//! Masks what only looks like a secret in a line of a member's log.

use banquet_system::{Gather, Secrets};

/// Nobody has asked for these lines, and a member can make secrets that the run does not know.
pub(crate) fn mask_apparent_secrets(line: &str) -> String {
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
