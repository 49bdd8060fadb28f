//! Reads the steps of transactions, such as `[["append", "x", 1], ["r", "y", [1, 2]]]`.

use std::collections::HashMap;

use adya::history::{Id, Interner, Mop, Op, OpType, ReadValue, Scalar};

use crate::history::{History, Operation, Outcome};
use crate::line::TRANSACTION;
use crate::syntax::{is_nil, list_items, unquote};

const USAGE: &str =
    "`txn [[append KEY VALUE] [r KEY LIST]…]` with the same steps in `invoke` and `ok`";

pub(crate) struct Transactions<'a> {
    /// In the order of their start. Only the reads of acknowledged ones have results.
    pub all: Vec<(&'a Operation, Vec<Mop>)>,
    pub names: Interner,
}

impl<'a> Transactions<'a> {
    /// # Errors
    /// A sentence about an operation that is not a transaction.
    pub fn parse(history: &'a History) -> Result<Self, String> {
        history.find_unread_operation().map_or(Ok(()), Err)?;
        let (mut all, mut names) = (Vec::new(), Interner::default());
        for operation in &history.operations {
            let steps = parse_operation(operation, &mut names);
            all.push((
                operation,
                steps.ok_or_else(|| format!("it knows {USAGE}, but not `{operation}`"))?,
            ));
        }
        Ok(Self { all, names })
    }

    fn steps(&self) -> impl Iterator<Item = (&'a Operation, &Mop)> {
        self.all
            .iter()
            .flat_map(|(operation, steps)| steps.iter().map(|step| (*operation, step)))
    }

    /// The key and the value of each append, whatever its outcome.
    pub fn appends(&self) -> impl Iterator<Item = (&'a Operation, Id, Id)> {
        self.steps().filter_map(|(operation, step)| match step {
            Mop::Append { key, value } => Some((operation, *key, *value)),
            _ => None,
        })
    }

    /// The key and the result of each acknowledged read of a list.
    pub fn reads(&self) -> impl Iterator<Item = (&'a Operation, Id, &[Id])> {
        self.steps().filter_map(|(operation, step)| match step {
            _ if operation.outcome != Outcome::Ok => None,
            Mop::Read {
                key,
                value: ReadValue::List(list),
            } => Some((operation, *key, &list[..])),
            Mop::Read {
                key,
                value: ReadValue::Nil,
            } => Some((operation, *key, &[][..])),
            _ => None,
        })
    }

    /// A transaction that writes or reads a single value instead of a list.
    pub fn find_register_step(&self) -> Option<&'a Operation> {
        let is_of_register = |step: &Mop| {
            matches!(
                step,
                Mop::Write { .. }
                    | Mop::Read {
                        value: ReadValue::Scalar(_),
                        ..
                    }
            )
        };
        Some(self.steps().find(|(_, step)| is_of_register(step))?.0)
    }

    /// The checker's form, in which both lines of a transaction have its position in `all` as their index.
    /// The checker would ignore a transaction without a second line, so each of those ends with `info`.
    pub fn to_checker(&self) -> adya::History {
        let (mut lines, mut processes) = (Vec::new(), HashMap::new());
        for ((operation, steps), index) in self.all.iter().zip(0..) {
            let next = processes.len() as i64;
            let process = Some(*processes.entry(operation.process()).or_insert(next));
            let line = |kind, value| Op {
                index,
                kind,
                process,
                value,
                time: None,
            };
            let end = match operation.outcome {
                Outcome::Ok => OpType::Ok,
                Outcome::Fail => OpType::Fail,
                Outcome::Info => OpType::Info,
            };
            lines.push((operation.call, line(OpType::Invoke, without_results(steps))));
            lines.push((operation.closed, line(end, steps.clone())));
        }
        lines.sort_by_key(|(number, _)| *number);
        adya::History::from_ops(
            lines.into_iter().map(|(_, it)| it).collect(),
            self.names.clone(),
        )
    }
}

pub(crate) fn without_results(steps: &[Mop]) -> Vec<Mop> {
    let request = |step: &Mop| match step {
        Mop::Read { key, .. } => Mop::Read {
            key: *key,
            value: ReadValue::Nil,
        },
        write => write.clone(),
    };
    steps.iter().map(request).collect()
}

fn parse_operation(operation: &Operation, names: &mut Interner) -> Option<Vec<Mop>> {
    if operation.name() != TRANSACTION {
        return None;
    }
    let steps = parse_steps(operation.printed_values(), names)?;
    if operation.outcome != Outcome::Ok {
        return Some(without_results(&steps));
    }
    let is_complete = match operation.request() {
        Some(request) => without_results(&parse_steps(request, names)?) == without_results(&steps),
        // Otherwise an `ok` without steps would say that every read was empty.
        None => !steps.iter().any(|it| matches!(it, Mop::Read { .. })),
    };
    is_complete.then_some(steps)
}

fn parse_steps(text: &str, names: &mut Interner) -> Option<Vec<Mop>> {
    list_items(text)?
        .into_iter()
        .map(|it| parse_step(it, names))
        .collect()
}

fn parse_step(text: &str, names: &mut Interner) -> Option<Mop> {
    let [function, key, value] = list_items(text)?.try_into().ok()?;
    let mut intern = |text: &str| Some(names.intern(parse_scalar(text)?));
    let key = intern(key)?;
    Some(match function.trim_matches([':', '"', '\'']) {
        "append" => Mop::Append {
            key,
            value: intern(value)?,
        },
        "w" => Mop::Write {
            key,
            value: intern(value)?,
        },
        "r" | "read" => {
            let value = match list_items(value) {
                Some(items) => {
                    ReadValue::List(items.into_iter().map(intern).collect::<Option<_>>()?)
                }
                None if is_nil(value) => ReadValue::Nil,
                None => ReadValue::Scalar(intern(value)?),
            };
            Mop::Read { key, value }
        }
        _ => return None,
    })
}

/// `None` for anything but a quoted text or a plain word, such as a list that was shortened by `...`.
fn parse_scalar(text: &str) -> Option<Scalar> {
    let word = text.strip_prefix(':').unwrap_or(text);
    let is_plain = word
        .chars()
        .all(|it| it.is_alphanumeric() || "-_/:".contains(it))
        && !is_nil(word);
    Some(to_scalar(
        &unquote(text).or_else(|| is_plain.then_some(word.into()))?,
    ))
}

/// Databases return numbers as text too, so `"5"` is 5. `007` stays text.
pub(crate) fn to_scalar(text: &str) -> Scalar {
    let number = text.parse().ok().filter(|it: &i64| it.to_string() == text);
    number.map_or_else(|| Scalar::Str(text.into()), Scalar::Int)
}
