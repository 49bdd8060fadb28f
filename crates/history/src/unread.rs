//! Finds operations in the lines that a history did not take. One that is dropped could hide a lost
//! write, or make a correct read look wrong.

use std::borrow::Cow;
use std::collections::{HashMap, HashSet};
use std::hash::{DefaultHasher, Hash, Hasher};

use crate::line::{DEFAULT_KEY, Kind, Line, OPERATIONS};
use crate::syntax::{brief, parse_map, unquote};

/// So many different lines can be copies of operations: two for each operation of a full history.
const MAX_SUSPECTS: usize = 4_000_000;

/// In "ok to read the file", the second word is not a process.
const FILLERS: [&str; 9] = ["-", "a", "an", "and", "for", "now", "the", "to", "will"];

/// A line that is harmless only if it is a copy of a line of the history, as in a debug log.
#[derive(Debug)]
struct Suspect {
    position: usize,
    text: String,
    count: usize,
    /// A client may log only some of its errors.
    is_error: bool,
}

#[derive(Debug, Default)]
pub(crate) struct Unread {
    /// The processes, operations and keys of the history.
    known: [HashSet<String>; 3],
    /// The fingerprint of each line of the history.
    used: Vec<u64>,
    suspects: HashMap<u64, Suspect>,
    /// The first reason that no later line can remove.
    certain: Option<String>,
}

impl Unread {
    /// Remembers a line of the history. `head` is its process, operation and key.
    pub fn note_used(&mut self, line: &Line<'_>, head: [&str; 3]) {
        for (known, word) in self.known.iter_mut().zip(head) {
            if !known.contains(word) {
                known.insert(word.into());
            }
        }
        self.used.push(fingerprint(line));
    }

    pub fn set_reason(&mut self, reason: impl FnOnce() -> String) {
        self.certain.get_or_insert_with(reason);
    }

    /// Looks at a whole line of standard output.
    pub fn note_output(&mut self, text: &str) {
        match Line::parse(text) {
            Some(line) if line.is_of_nemesis() => {}
            Some(line) if line.kind == Some(Kind::Ok) && self.resembles_operation(&line) => {
                self.set_reason(|| format!("the line `{}` has no `invoke` before it", brief(text)));
            }
            _ => self.search(text, text),
        }
    }

    /// Looks at a line of standard error. Logs and traces belong there, so only its start counts.
    pub fn note_error_output(&mut self, text: &str) {
        if let Some(line) = Line::parse(text).filter(|it| self.resembles_operation(it)) {
            self.suspect(&line, text);
        }
    }

    /// Looks for an operation anywhere in `part`, which belongs to the line `text`.
    pub fn search(&mut self, part: &str, text: &str) {
        let object = part.find('{').and_then(|start| Line::parse(&part[start..]));
        let mut lines = object.into_iter().chain(embedded_lines(part));
        if let Some(line) = lines.find(|it| self.resembles_operation(it)) {
            self.suspect(&line, text);
        } else if has_fields_of_operation(part) {
            self.set_reason(|| describe(&brief(text)));
        }
    }

    fn resembles_operation(&self, line: &Line<'_>) -> bool {
        let words = [&line.process, &line.name, &line.key].map(Option::as_deref);
        let [has_process, has_name, has_key] =
            [0, 1, 2].map(|it| words[it].is_some_and(|word| self.known[it].contains(word)));
        let has_name = has_name || words[1].is_some_and(|it| OPERATIONS.contains(&it));
        if line.process.is_none() || line.has_log_level || line.is_of_nemesis() {
            return false;
        }
        if line.is_object {
            return match line.kind {
                Some(Kind::Invoke | Kind::Ok) => true,
                Some(_) => has_name,
                None => has_name && !line.values.is_empty(),
            };
        }
        // These words tell an operation from a sentence such as "fail to read the settings".
        let is_familiar = has_key || has_process;
        let is_numbered = words[0].is_some_and(|it| it.ends_with(|it: char| it.is_ascii_digit()));
        has_name
            && match line.kind {
                Some(Kind::Invoke | Kind::Ok) if is_familiar || is_numbered => true,
                Some(Kind::Invoke | Kind::Ok) => {
                    words[0].is_some_and(|it| !FILLERS.contains(&it)) && line.problem.is_none()
                }
                _ => has_key || (line.key.is_none() && line.problem.is_none()),
            }
    }

    fn suspect(&mut self, line: &Line<'_>, text: &str) {
        let position = self.suspects.len();
        if position >= MAX_SUSPECTS {
            return self.set_reason(|| describe(&brief(text)));
        }
        let entry = self.suspects.entry(fingerprint(line));
        let suspect = entry.or_insert_with(|| Suspect {
            position,
            text: brief(text),
            count: 0,
            is_error: is_error(line),
        });
        suspect.count += 1;
    }

    /// Why no check can decide.
    pub fn reason(&self) -> Option<String> {
        let mut originals: HashMap<u64, usize> = HashMap::new();
        for used in self.used.iter().filter(|it| self.suspects.contains_key(it)) {
            *originals.entry(*used).or_default() += 1;
        }
        // A counter has many equal lines. A log copies each of them equally often.
        let dropped = self.suspects.iter().filter(|(fingerprint, suspect)| {
            let originals = originals.get(fingerprint);
            !originals.is_some_and(|it| suspect.is_error || suspect.count.is_multiple_of(*it))
        });
        let first = dropped.map(|(_, it)| it).min_by_key(|it| it.position);
        first
            .map(|it| describe(&it.text))
            .or_else(|| self.certain.clone())
    }
}

fn describe(line: &str) -> String {
    format!(
        "`{line}` looks like an operation, but is not in the history: each must be `TYPE PROCESS OPERATION KEY VALUE…` or an object, with nothing before it, on standard output"
    )
}

fn is_error(line: &Line<'_>) -> bool {
    matches!(line.kind, Some(Kind::Fail | Kind::Info))
}

fn fingerprint(line: &Line<'_>) -> u64 {
    let values = if is_error(line) {
        ""
    } else {
        line.values.trim_end()
    };
    let key = line.key.as_deref().unwrap_or(DEFAULT_KEY);
    let mut hasher = DefaultHasher::new();
    (line.kind, &line.process, &line.name, key, values).hash(&mut hasher);
    hasher.finish()
}

/// Whether `text` could be an `ok` that was cut off, or that lacks its process.
pub(crate) fn begins_like_result(text: &str) -> bool {
    let first = text
        .split(|it: char| !it.is_alphabetic())
        .find(|it| !it.is_empty());
    first.is_some_and(|it| it.eq_ignore_ascii_case("ok"))
        || Line::parse(text).is_some_and(|it| it.kind == Some(Kind::Ok))
        || parse_map(text.trim()).is_some_and(|it| !it.is_complete)
}

/// The field `process` of an object that is not a line of a log.
pub(crate) fn named_process(text: &str) -> Option<Cow<'_, str>> {
    let fields = parse_map(text.trim())?.entries;
    let is_log = fields
        .iter()
        .any(|it| ["level", "message", "msg"].contains(&&*it.0));
    let (_, process) = fields.into_iter().find(|it| it.0 == "process" && !is_log)?;
    Some(unquote(process).unwrap_or(process.into()))
}

/// Reads the rest of `text` as an operation after each word that ends with a type, such as `ok`.
fn embedded_lines(text: &str) -> impl Iterator<Item = Line<'_>> {
    let mut rest = text;
    let words = std::iter::from_fn(move || {
        let (word, after) = rest.trim_start().split_once(char::is_whitespace)?;
        rest = after;
        Some((word, after))
    });
    words.filter_map(|(word, after)| {
        let word = word.trim_end_matches(|it: char| it.is_ascii_punctuation());
        let kind = Kind::NAMES.into_iter().find_map(|(name, kind)| {
            let end = word.get(word.len().checked_sub(name.len())?..)?;
            let is_english = word.ends_with("ook");
            (end.eq_ignore_ascii_case(name) && !is_english).then_some(kind)
        })?;
        Some(Line {
            kind: Some(kind),
            has_log_level: word.ends_with("INFO"),
            ..Line::after_type(after)
        })
    })
}

/// Whether `text` has the words of an operation in some other notation, such as `type=ok process=1`
/// or `ok,1,add`.
fn has_fields_of_operation(text: &str) -> bool {
    let words = text.split(|it: char| !it.is_alphanumeric());
    let words = Vec::from_iter(words.filter(|it| !it.is_empty()));
    let is_certain_type = |word: &str| matches!(word, "invoke" | "ok");
    let is_number = |word: &str| word.parse::<u64>().is_ok();
    let has_type = words
        .windows(2)
        .any(|it| it[0] == "type" && is_certain_type(it[1]));
    let is_row = matches!(words[..], [a, b, name, ..] if OPERATIONS.contains(&name)
        && ((is_certain_type(a) && is_number(b)) || (is_number(a) && is_certain_type(b))));
    is_row || (has_type && words.contains(&"process"))
}
