//! Masks the lines of a file that comes from a machine, which can have secrets that the run does not know.

use std::path::Path;
use std::sync::LazyLock;

use aho_corasick::AhoCorasick;

use super::embedded::{self, Syntax};
use super::files::Format;
use super::shapes::KeyBlock;
use super::{MASK, Secrets, names};

/// The search of a line is slow, and a log has many. So only lines with one of these are searched.
const CLUES: [&str; 29] = [
    " -a",
    " -p",
    " -t",
    " -u",
    " -w",
    "://",
    "@tcp(",
    "@unix(",
    "auth",
    "bearer",
    "code=",
    "cookie",
    "cred",
    "curl",
    "hmac",
    "identified",
    "jdbc",
    "jwt",
    "key",
    "mnemonic",
    "pass",
    "pepper",
    "pat=",
    "psk",
    "pw",
    "salt",
    "secret",
    "sig",
    "token",
];
static CLUE_SEARCH: LazyLock<AhoCorasick> = LazyLock::new(|| {
    AhoCorasick::builder()
        .ascii_case_insensitive(true)
        .build(CLUES)
        .expect("a few short patterns fit into an automaton")
});

/// What it finds is hidden only in its own line, so that `token: expired` does not hide that word everywhere.
#[derive(Clone, Debug)]
pub struct FileMasker<'a> {
    secrets: &'a Secrets,
    format: Option<Format>,
    key: KeyBlock,
}

impl<'a> FileMasker<'a> {
    /// The name in `path` selects formats such as that of `.netrc`.
    pub fn new(secrets: &'a Secrets, path: &Path) -> Self {
        Self {
            secrets,
            format: Format::from_path(path),
            key: KeyBlock::default(),
        }
    }

    /// The next line with its secrets replaced, or `None` if it has none.
    pub fn mask_line(&mut self, line: &str) -> Option<String> {
        let mut found = self
            .format
            .map_or_else(Vec::new, |format| format.find_credentials(line));
        if CLUE_SEARCH.is_match(line) {
            found.extend(embedded::find_credentials(line, Syntax::Plain));
            found.extend(embedded::find_setting(line).map(String::from));
        }
        found.extend(self.key.locate(line).map(|span| line[span].to_owned()));
        found.retain(|value| value.len() > 3 && !names::is_known("", value));
        found.sort_by_key(|value| std::cmp::Reverse(value.len()));
        // Known secrets come first, because what was found here can be a part of one.
        let mut masked = self.secrets.mask(line).into_owned();
        for value in found {
            masked = masked.replace(&value, MASK);
        }
        (masked != line).then_some(masked)
    }
}
