//! Lines to operations.

use std::borrow::Cow;
use std::collections::{BTreeMap, HashMap};
use std::fmt;
use std::sync::Arc;

use crate::line::{Kind, Line, NOT_AN_OPERATION, has_result};
use crate::syntax::is_nil;

/// The limits of a history, which keep it below one GB of memory.
const OPERATIONS: usize = 2_000_000;
const BYTES: usize = 256 << 20;

/// The key of operations that are printed as objects without one.
const DEFAULT_KEY: &str = "-";

/// How often `ok` is looked at in one line of output.
const MAX_CANDIDATES: usize = 8;

/// Messages leave out longer words, in bytes.
const LONGEST_SHOWN_WORD: usize = 300;

/// What the client knows about the effect of an operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Outcome {
    /// It took effect.
    Ok,
    /// It did not, and never will.
    Fail,
    /// It may take effect at any time after its start. Also an operation without a second line.
    Info,
}

/// A line `invoke`, together with the line that completes it.
#[derive(Clone, Debug)]
pub struct Operation {
    /// `PROCESS OPERATION KEY VALUE…`: of the line `ok` if that has values, otherwise of `invoke`.
    text: Arc<str>,
    /// The offsets in `text` of the operation, the key and the values.
    starts: [u32; 3],
    /// The values in their plain spelling, one in each line, if `text` has another one.
    respelled: Option<Box<str>>,
    pub outcome: Outcome,
    /// The times of its two lines, in the unit of [`History::add`].
    pub times: (u64, u64),
    /// The number of its first line.
    pub(crate) call: usize,
    /// The number of its line `ok`; `usize::MAX` without one.
    pub(crate) end: usize,
}

impl Operation {
    /// Such as `read` or `add`.
    pub fn name(&self) -> &str {
        &self.text[self.starts[0] as usize..self.starts[1] as usize - 1]
    }

    pub(crate) fn key(&self) -> &str {
        &self.text[self.starts[1] as usize..self.starts[2] as usize - 1]
    }

    pub(crate) fn printed_values(&self) -> &str {
        &self.text[self.starts[2] as usize..]
    }

    pub(crate) fn values(&self) -> impl Iterator<Item = &str> {
        let (words, lines) = match &self.respelled {
            Some(lines) => ("", &**lines),
            None => (self.printed_values(), ""),
        };
        words.split_whitespace().chain(lines.split_terminator('\n'))
    }

    /// A copy that is shown in the same way, but has these values.
    pub(crate) fn with_values(&self, values: &[Cow<'_, str>]) -> Self {
        let lines: String = values
            .iter()
            .map(|it| it.replace('\n', "\\n") + "\n")
            .collect();
        Self {
            respelled: Some(lines.into()),
            ..self.clone()
        }
    }

    /// The first value; `nil` without one.
    pub(crate) fn value(&self) -> &str {
        self.values().next().unwrap_or("nil")
    }

    pub(crate) fn is_ok(&self, name: &str) -> bool {
        self.outcome == Outcome::Ok && self.name() == name
    }
}

impl fmt::Display for Operation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let outcome = match self.outcome {
            Outcome::Ok => "ok",
            Outcome::Fail => "fail",
            Outcome::Info => "info",
        };
        write!(f, "{outcome} {}", brief(&self.text))
    }
}

/// The first words. A part of a word could be a part of a secret.
fn brief(text: &str) -> String {
    let mut words = text.split_whitespace();
    let shorten = |word| match str::len(word) {
        0..=LONGEST_SHOWN_WORD => word,
        _ => "…",
    };
    let first: Vec<_> = words.by_ref().take(10).map(shorten).collect();
    first.join(" ") + words.next().map_or("", |_| " …")
}

/// All operations of a workload, in the order of their start.
#[derive(Debug, Default)]
pub struct History {
    pub(crate) operations: Vec<Operation>,
    /// The index of the operation that each process waits for.
    open: HashMap<String, usize>,
    /// For operations that are still open, by index: a line of output that looks like their `ok`.
    unread_results: BTreeMap<usize, String>,
    lines: usize,
    bytes: usize,
}

impl History {
    /// Whether `line` has the form of a line of a history. [`accepts`](Self::accepts) also tells
    /// such a line from a line of a log.
    pub fn takes(line: &str) -> bool {
        Line::parse(line).is_some()
    }

    /// Whether `line` is meant for this history, even if it is broken. Others are ordinary output,
    /// such as `ok`, `fail` and `info` of a process that has no open `invoke`.
    pub fn accepts(&self, line: &str) -> bool {
        let Some(line) = Line::parse(line) else {
            return false;
        };
        if line.kind == Some(Kind::Invoke) {
            return true;
        }
        let Some(process) = &line.process else {
            return line.is_object && line.kind.is_some() && line.name.is_some();
        };
        self.open.get(&**process).is_some_and(|index| {
            !line.has_log_level || line.name.as_deref() == Some(self.operations[*index].name())
        })
    }

    /// Looks at a line of ordinary output for the `ok` of an open operation, behind other text or
    /// with another process. Unless a proper line follows, the check is then undecided.
    pub fn note_output(&mut self, line: &str) {
        let is_ok = |pair: &[u8]| pair.eq_ignore_ascii_case(b"ok ");
        let windows = line.as_bytes().windows(3).enumerate();
        let starts = windows.filter_map(|(at, window)| is_ok(window).then_some(at));
        for start in starts.take(MAX_CANDIDATES) {
            let Some(result) = Line::parse(&line[start..]) else {
                continue;
            };
            for (process, index) in &self.open {
                let operation = &self.operations[*index];
                let has_same_values =
                    !result.values.is_empty() && result.values == operation.printed_values();
                if result.name.as_deref() == Some(operation.name())
                    && result.key.as_deref() == Some(operation.key())
                    && (has_same_values || result.process.as_deref() == Some(process))
                {
                    self.unread_results.insert(*index, brief(line));
                }
            }
        }
    }

    /// Why no check can decide: an acknowledged write that was not read would hide its own loss.
    pub(crate) fn find_unread_result(&self) -> Option<String> {
        let (index, line) = self.unread_results.first_key_value()?;
        Some(format!(
            "`invoke {}` has no result, and the line `{line}` cannot be read as one",
            brief(&self.operations[*index].text)
        ))
    }

    /// The operations that have no second line yet, in any order.
    pub fn open_operations(&self) -> impl Iterator<Item = &Operation> {
        self.open.values().map(|index| &self.operations[*index])
    }

    pub fn is_empty(&self) -> bool {
        self.operations.is_empty()
    }

    /// Takes `invoke|ok|fail|info PROCESS OPERATION KEY VALUE…` or an object with these fields, and
    /// returns the operation that it completes.
    ///
    /// # Errors
    /// A sentence about a line that does not fit, or about a history over its limits.
    pub fn add(&mut self, line: &str, at: u64) -> Result<Option<&Operation>, String> {
        self.lines += 1;
        self.bytes += line.len();
        if self.operations.len() > OPERATIONS || self.bytes > BYTES {
            return Err(format!(
                "the history has more than {OPERATIONS} operations or {} MiB",
                BYTES >> 20
            ));
        }
        let number = self.lines;
        let wrong = |why: &str| format!("line {number} of the history, `{}`, {why}", brief(line));
        let parsed = Line::parse(line).unwrap_or_default();
        let (Some(kind), Some(process), None) = (parsed.kind, &parsed.process, parsed.problem)
        else {
            return Err(wrong(parsed.problem.unwrap_or(NOT_AN_OPERATION)));
        };
        let (name, key) = (parsed.name.as_deref(), parsed.key.as_deref());
        if kind == Kind::Invoke {
            if self.open.contains_key(&**process) {
                return Err(wrong(
                    "comes before the last operation of this process has ended",
                ));
            }
            self.open.insert(process.to_string(), self.operations.len());
            let head = [
                &**process,
                name.unwrap_or_default(),
                key.unwrap_or(DEFAULT_KEY),
            ];
            let mut length = 0;
            self.operations.push(Operation {
                text: [head[0], head[1], head[2], parsed.values].join(" ").into(),
                starts: head.map(|word| {
                    length += word.len() as u32 + 1;
                    length
                }),
                respelled: None,
                outcome: Outcome::Info,
                times: (at, at),
                call: number,
                end: usize::MAX,
            });
            return Ok(None);
        }
        let begun = self
            .open
            .remove(&**process)
            .inspect(|index| drop(self.unread_results.remove(index)))
            .map(|index| &mut self.operations[index]);
        let operation = begun
            .filter(|it| name.is_none_or(|name| it.name() == name))
            .filter(|it| key.is_none_or(|key| it.key() == key))
            .ok_or_else(|| wrong("has no `invoke` of the same operation and key before it"))?;
        operation.times.1 = at;
        if kind == Kind::Ok {
            (operation.outcome, operation.end) = (Outcome::Ok, number);
            let has_values = !parsed.values.is_empty() && !is_nil(parsed.values);
            if has_values || has_result(operation.name()) {
                let head = &operation.text[..operation.starts[2] as usize];
                operation.text = [head, parsed.values].concat().into();
            }
        } else if kind == Kind::Fail {
            operation.outcome = Outcome::Fail;
        }
        Ok(Some(operation))
    }
}
