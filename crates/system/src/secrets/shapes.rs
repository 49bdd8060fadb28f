//! Recognises credentials by their form alone, so that output hides those that nobody has configured.

use std::ops::Range;
use std::sync::LazyLock;

use aho_corasick::{AhoCorasick, MatchKind};

use super::addresses;
use super::names::{self, SHORTEST_RANDOM, first_word, is_random};

/// How the tokens of well-known services begin, and the least number of characters after that.
const TOKENS: [(&str, usize); 32] = [
    ("AGE-SECRET-KEY-", 40),
    ("AIza", 35),
    ("AKIA", 16),
    ("ASIA", 16),
    ("SG.", 60),
    ("dckr_pat_", 20),
    ("dop_v1_", 40),
    ("eyJ", 30),
    ("gho_", 20),
    ("ghp_", 20),
    ("ghr_", 20),
    ("ghs_", 20),
    ("ghu_", 20),
    ("github_pat_", 20),
    ("gldt-", 20),
    ("glpat-", 20),
    ("glrt-", 20),
    ("hf_", 30),
    ("hvs.", 20),
    ("npm_", 36),
    ("pypi-", 50),
    ("rk_live_", 16),
    ("shpat_", 30),
    ("sk-", 32),
    ("sk_live_", 16),
    ("sk_test_", 16),
    ("whsec_", 20),
    ("xapp-", 20),
    ("xoxa-", 16),
    ("xoxb-", 16),
    ("xoxp-", 16),
    ("ya29.", 30),
];
/// These also begin ordinary names, such as `npm_config_…`, so the rest must look random.
const COMMON_STARTS: [&str; 4] = ["hf_", "npm_", "pypi-", "sk-"];
const URL_MARK: &str = "://";
const HEADER_MARKS: [&str; 2] = ["uthorization", "UTHORIZATION"];
/// How the names end that `env`, `set -x` or a printed configuration may have.
const NAME_MARKS: [&str; 11] = [
    "PASSWORD",
    "_PASSWORD",
    "SECRET",
    "TOKEN",
    "_KEY",
    "_PASS",
    "_SALT",
    "_key",
    "assword",
    "ecret",
    "oken",
];
const SCHEMES: [&str; 4] = ["apikey ", "basic ", "bearer ", "token "];
/// A shorter value after a name or scheme is probably an ordinary word.
const SHORTEST_VALUE: usize = 8;
/// Keeps the search linear in a line that is full of marks.
const LONGEST_CREDENTIAL: usize = 8192;

/// The patterns begin with those of [`TOKENS`], in their order.
static MARKS: LazyLock<AhoCorasick> = LazyLock::new(|| {
    let starts = TOKENS.iter().map(|(start, _)| *start);
    let marks = starts
        .chain([URL_MARK])
        .chain(HEADER_MARKS)
        .chain(NAME_MARKS);
    AhoCorasick::builder()
        .match_kind(MatchKind::LeftmostFirst)
        .build(marks)
        .expect("a few short patterns fit into an automaton")
});

/// Where `text` has something that is certainly a credential.
pub(super) fn find_spans(text: &str) -> Vec<Range<usize>> {
    let spans = MARKS.find_iter(text).filter_map(|found| {
        let text = &text[..text.floor_char_boundary(found.end() + LONGEST_CREDENTIAL)];
        match &text[found.range()] {
            URL_MARK => addresses::locate_password(text, found.start()),
            mark if HEADER_MARKS.contains(&mark) => locate_in_header(text, found.end()),
            mark if NAME_MARKS.contains(&mark) => locate_after_name(text, found.end()),
            _ => locate_token(text, found.start(), found.pattern().as_usize()),
        }
    });
    spans
        .filter(|span| !names::is_placeholder(&text[span.clone()]))
        .collect()
}

/// Where `text` has tokens of well-known services.
pub(super) fn find_tokens(text: &str) -> impl Iterator<Item = Range<usize>> {
    MARKS
        .find_iter(text)
        .filter_map(|found| locate_token(text, found.start(), found.pattern().as_usize()))
}

/// The value of a header without `Bearer` or a similar word.
pub(super) fn strip_scheme(value: &str) -> &str {
    let rest = SCHEMES.iter().find_map(|scheme| {
        let (start, rest) = value.split_at_checked(scheme.len())?;
        start.eq_ignore_ascii_case(scheme).then_some(rest)
    });
    rest.unwrap_or(value)
}

fn locate_token(text: &str, at: usize, index: usize) -> Option<Range<usize>> {
    let (start, least) = *TOKENS.get(index)?;
    if !is_word_start(&text[..at]) {
        return None;
    }
    let has_dots = start.ends_with('.') || start == "eyJ";
    let rest = take_while(
        &text[at + start.len()..],
        if has_dots { "_-." } else { "_-" },
    );
    let rest = rest.trim_end_matches('.');
    let fits = match start {
        // A JSON web token has three parts. Other JSON in base64 begins in the same way.
        "eyJ" => rest.matches('.').count() >= 2,
        "AKIA" | "ASIA" => rest.len() == least && !rest.contains(char::is_lowercase),
        _ if COMMON_STARTS.contains(&start) => rest.split(['_', '-']).any(is_random),
        _ => true,
    };
    (fits && rest.len() >= least).then(|| at..at + start.len() + rest.len())
}

/// The `m` that ends a colour is not a part of a word.
fn is_word_start(before: &str) -> bool {
    let is_after_colour = before.strip_suffix('m').is_some_and(|rest| {
        rest.trim_end_matches(|letter: char| letter.is_ascii_digit() || letter == ';')
            .ends_with("\u{1b}[")
    });
    is_after_colour || !before.ends_with(|letter: char| letter.is_ascii_alphanumeric())
}

fn take_while<'a>(text: &'a str, signs: &str) -> &'a str {
    let end = text.find(|letter: char| !letter.is_ascii_alphanumeric() && !signs.contains(letter));
    &text[..end.unwrap_or(text.len())]
}

fn locate_in_header(text: &str, after_name: usize) -> Option<Range<usize>> {
    let value = text[after_name..].trim_start_matches([':', '=', '>', ' ', '"', '\'', '\\', '[']);
    let rest = strip_scheme(value);
    let token = take_while(rest, "_-.+/=~");
    let start = text.len() - rest.len();
    let is_word = token
        .chars()
        .all(|letter| letter.is_ascii_lowercase() || letter == '.');
    let is_token = rest.len() < value.len() && token.len() >= SHORTEST_VALUE && !is_word;
    is_token.then(|| start..start + token.len())
}

/// Only after `NAME=` can a value be any word. Messages have `token: expired`, so other values need a digit.
fn locate_after_name(text: &str, after_name: usize) -> Option<Range<usize>> {
    let (before, after) = text.split_at(after_name);
    let sign = after.trim_start_matches(['"', '\'', ' ']);
    let rest = sign.strip_prefix([':', '='])?;
    let is_in_name = |letter: char| letter.is_ascii_alphabetic() || letter == '_';
    let name = &before[before.trim_end_matches(is_in_name).len()..];
    let is_variable = after.starts_with('=') && !name.contains(char::is_lowercase);
    let rest = if is_variable {
        rest
    } else {
        rest.trim_start_matches(' ')
    };
    // In JSON, a backslash may begin the end of the line or of the value.
    let value = first_word(rest).split('\\').next()?;
    let start = text.len() - rest.len() + usize::from(rest.starts_with(['"', '\'']));
    let is_made_up = || {
        value.contains(|letter: char| letter.is_ascii_digit())
            && value.contains(char::is_alphabetic)
    };
    let is_secret = value.len() >= SHORTEST_VALUE
        && (is_variable || is_made_up())
        && names::is_credential(name, value);
    is_secret.then(|| start..start + value.len())
}

/// Follows the lines of one text, to recognise those of a private key.
#[derive(Clone, Debug, Default)]
pub(super) struct KeyBlock {
    is_open: bool,
}

impl KeyBlock {
    /// Where the next line has a part of a key. A log may put a prefix before it.
    pub fn locate(&mut self, line: &str) -> Option<Range<usize>> {
        if names::is_private_key(line) {
            let start = line.find("PRIVATE KEY")?;
            let start = start + line[start..].find("-----")? + "-----".len();
            let end = line[start..].find("-----END");
            self.is_open = end.is_none();
            return end.map(|length| start..start + length);
        }
        if !self.is_open {
            return None;
        }
        let line = line.trim_end();
        let is_base64 = |letter: char| letter.is_ascii_alphanumeric() || "+/=".contains(letter);
        let start = line.trim_end_matches(is_base64).len();
        let is_body = start < line.len()
            && (line.len() - start >= SHORTEST_RANDOM || line.ends_with('=') || start == 0);
        // An encrypted key begins with headers and an empty line.
        self.is_open = is_body || line.is_empty() || line.contains("Proc-Type:");
        is_body.then_some(start..line.len())
    }
}
