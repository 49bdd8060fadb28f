//! Lines to operations.

use std::borrow::Cow;
use std::collections::{BTreeMap, HashMap};
use std::fmt;
use std::sync::Arc;

use crate::line::{DEFAULT_KEY, Kind, Line, NOT_AN_OPERATION, TRANSACTION, has_result};
use crate::syntax::{brief, is_nil};
use crate::unread::{Unread, begins_like_result, named_process};

/// The limits of a history, which keep it below one GB of memory.
const OPERATIONS: usize = 2_000_000;
const BYTES: usize = 256 << 20;

const NOT_UTF8: &str = "has bytes that are not UTF-8, or U+FFFD in their place, so different values could look the same. Let the client print UTF-8";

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
    /// The values of the line `invoke`, if it has some and `text` has those of `ok`.
    request: Option<Box<str>>,
    pub outcome: Outcome,
    /// Whether it failed because of another operation.
    is_conflict: bool,
    /// The times of its two lines, in the unit of [`History::add`].
    pub times: (u64, u64),
    /// The number of its first line.
    pub(crate) call: usize,
    /// The number of its line `ok`; `usize::MAX` without one.
    pub(crate) end: usize,
    /// The number of its second line, of any type; `usize::MAX` without one.
    pub(crate) closed: usize,
}

impl Operation {
    fn begin(head: [&str; 3], values: &str, at: u64, number: usize) -> Self {
        let (text, starts) = join(head, values);
        Self {
            text,
            starts,
            respelled: None,
            request: None,
            outcome: Outcome::Info,
            is_conflict: false,
            times: (at, at),
            call: number,
            end: usize::MAX,
            closed: usize::MAX,
        }
    }

    fn complete(&mut self, text: &str, line: &Line<'_>, at: u64, number: usize) {
        (self.times.1, self.closed) = (at, number);
        if line.kind == Some(Kind::Fail) {
            self.outcome = Outcome::Fail;
            self.is_conflict =
                self.name() == "cas" || (self.name() == TRANSACTION && text.contains("conflict"));
        }
        if line.kind != Some(Kind::Ok) {
            return;
        }
        (self.outcome, self.end) = (Outcome::Ok, number);
        if line.has_values() || has_result(self.name()) {
            let (head, request) = self.text.split_at(self.starts[2] as usize);
            let is_needed = self.key() == DEFAULT_KEY || self.name() == TRANSACTION;
            self.request =
                (is_needed && !request.is_empty() && !is_nil(request)).then(|| request.into());
            self.text = [head, &line.values].concat().into();
        }
    }

    /// Such as `read` or `add`.
    pub fn name(&self) -> &str {
        &self.text[self.starts[0] as usize..self.starts[1] as usize - 1]
    }

    /// Whether it succeeded or met a conflict, which a healthy store reports too.
    pub fn is_answered(&self) -> bool {
        self.outcome == Outcome::Ok || self.is_conflict
    }

    /// Whether the store counts as available. Clients print `fail` for an empty queue too.
    pub fn shows_availability(&self) -> bool {
        self.is_answered() || (self.outcome == Outcome::Fail && self.name() == "dequeue")
    }

    pub(crate) fn process(&self) -> &str {
        &self.text[..self.starts[0] as usize - 1]
    }

    /// The values of the line `invoke`, if the line `ok` has replaced them.
    pub(crate) fn request(&self) -> Option<&str> {
        self.request.as_deref()
    }

    /// A copy for another key, with other printed values.
    pub(crate) fn with_key(&self, key: &str, values: &str) -> Self {
        let (text, starts) = join([self.process(), self.name(), key], values);
        Self {
            text,
            starts,
            ..self.clone()
        }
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

/// The text of an operation, and the offsets after each word of `head`.
fn join(head: [&str; 3], values: &str) -> (Arc<str>, [u32; 3]) {
    let mut length = 0;
    let starts = head.map(|word| {
        length += word.len() as u32 + 1;
        length
    });
    ([head[0], head[1], head[2], values].join(" ").into(), starts)
}

impl fmt::Display for Operation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let outcome = match self.outcome {
            Outcome::Ok => "ok",
            Outcome::Fail => "fail",
            Outcome::Info => "info",
        };
        if (self.name(), self.key()) == (TRANSACTION, DEFAULT_KEY) {
            let (process, steps) = (
                brief(self.process()),
                self.printed_values().replace(", ", ","),
            );
            return write!(f, "{outcome} {process} {TRANSACTION} {}", brief(&steps));
        }
        write!(f, "{outcome} {}", brief(&self.text))
    }
}

/// All operations of a workload, in the order of their start.
#[derive(Debug, Default)]
pub struct History {
    pub(crate) operations: Vec<Operation>,
    /// The index of the operation that each process waits for.
    open: HashMap<String, usize>,
    /// For operations that are still open, by index: a line of output that looks like their `ok`.
    unread_results: BTreeMap<usize, String>,
    /// The last output that looks like an `ok` of an unknown process, and the number of lines before it.
    nameless_result: Option<(usize, String)>,
    pub(crate) unread: Unread,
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
        Line::parse(line).is_some_and(|line| self.accepts_parsed(&line))
    }

    pub(crate) fn accepts_parsed(&self, line: &Line<'_>) -> bool {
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

    /// Looks at a line of ordinary output for an operation, such as one behind other text or a result
    /// without an `invoke`. Unless it is a copy of a proper line, the check is then undecided.
    pub(crate) fn note_output(&mut self, line: &str) {
        self.unread.note_output(line);
        // These lines matter only if an operation never gets a proper result.
        if begins_like_result(line) {
            self.nameless_result = Some((self.lines, brief(line)));
        }
        let words = Vec::from_iter(line.split_whitespace().take(3));
        let named = words.windows(2).find_map(|pair| {
            self.open
                .get(pair[0])
                .filter(|index| self.operations[**index].name() == pair[1])
        });
        if let Some(index) = named.or_else(|| self.open.get(&*named_process(line)?)) {
            self.unread_results.insert(*index, brief(line));
        }
    }

    /// The end of a sentence about a pass: `; 2 more have no result`, or nothing.
    pub fn describe_open_operations(&self) -> String {
        match self.open.len() {
            0 => String::new(),
            1 => "; 1 more has no result".into(),
            count => format!("; {count} more have no result"),
        }
    }

    /// Why no check can decide, if some output looks like an operation that this history lacks.
    pub fn find_unread_operation(&self) -> Option<String> {
        self.unread.reason().or_else(|| self.find_unread_result())
    }

    fn find_unread_result(&self) -> Option<String> {
        let (index, line) = self.unread_results.first_key_value().or_else(|| {
            let ((before, line), first) = self
                .nameless_result
                .as_ref()
                .zip(self.open.values().min())?;
            (self.operations[*first].call <= *before).then_some((first, line))
        })?;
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
        let parsed = Line::parse(line).unwrap_or_default();
        self.add_parsed(line, &parsed, at, None)
    }

    /// Messages name `file_line`, or else count only the lines of the history.
    pub(crate) fn add_parsed(
        &mut self,
        line: &str,
        parsed: &Line<'_>,
        at: u64,
        file_line: Option<usize>,
    ) -> Result<Option<&Operation>, String> {
        self.lines += 1;
        self.bytes += line.len();
        if self.operations.len() > OPERATIONS || self.bytes > BYTES {
            return Err(format!(
                "the history has more than {OPERATIONS} operations or {} MiB",
                BYTES >> 20
            ));
        }
        let number = file_line.unwrap_or(self.lines);
        let wrong = |why: &str| format!("line {number} of the history, `{}`, {why}", brief(line));
        let (Some(kind), Some(process), None) = (parsed.kind, &parsed.process, parsed.problem)
        else {
            return Err(wrong(parsed.problem.unwrap_or(NOT_AN_OPERATION)));
        };
        let (name, key) = (parsed.name.as_deref(), parsed.key.as_deref());
        let head = [
            &**process,
            name.unwrap_or_default(),
            key.unwrap_or(DEFAULT_KEY),
        ];
        // After `fail` and `info`, the rest of the line is only a reason.
        let mut compared = head.into_iter().chain([&*parsed.values]);
        if matches!(kind, Kind::Invoke | Kind::Ok)
            && compared.any(|text| text.contains(char::REPLACEMENT_CHARACTER))
        {
            return Err(wrong(NOT_UTF8));
        }
        self.unread.note_used(parsed, head);
        // No check reads these values, so the line of another thread could hide in them.
        if !parsed.is_object && kind != Kind::Ok {
            self.unread.search(&parsed.values, line);
        }
        if kind == Kind::Invoke {
            if self.open.contains_key(&**process) {
                return Err(wrong(
                    "comes before the last operation of this process has ended",
                ));
            }
            self.open.insert(process.to_string(), self.operations.len());
            self.operations
                .push(Operation::begin(head, &parsed.values, at, self.lines));
            return Ok(None);
        }
        let begun = self
            .open
            .remove(&**process)
            .inspect(|index| drop(self.unread_results.remove(index)))
            .map(|index| &mut self.operations[index]);
        // In `fail 1 txn conflict`, the last word is a reason.
        let has_reason = |it: &Operation| {
            kind != Kind::Ok && (it.name(), it.key()) == (TRANSACTION, DEFAULT_KEY)
        };
        let operation = begun
            .filter(|it| name.is_none_or(|name| it.name() == name))
            .filter(|it| key.is_none_or(|key| it.key() == key) || has_reason(it))
            .ok_or_else(|| wrong("has no `invoke` of the same operation and key before it"))?;
        operation.complete(line, parsed, at, self.lines);
        Ok(Some(operation))
    }
}
