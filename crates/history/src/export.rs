//! Writes a history as Jepsen does, for Elle, Knossos and elle-cli.

use std::collections::HashMap;

use adya::history::{Interner, Mop, ReadValue, Scalar};
use clojure_reader::edn::Edn;

use crate::check::Check;
use crate::edn::to_json;
use crate::history::{History, Operation, Outcome};
use crate::line::{DRAIN, has_result};
use crate::transactions::steps::{Transactions, to_scalar, without_results};

type Value = Edn<'static>;

/// A notation of Jepsen's histories.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ExportFormat {
    /// One map in each line, like `history.edn`.
    Edn,
    /// One array of objects.
    Json,
}

impl ExportFormat {
    pub const ALL: &[Self] = &[Self::Edn, Self::Json];

    /// The usual extension of its files.
    pub fn name(self) -> &'static str {
        match self {
            Self::Edn => "edn",
            Self::Json => "json",
        }
    }
}

pub(crate) fn export_keys(
    check: Check,
    history: &History,
    format: ExportFormat,
) -> Result<String, String> {
    let operations = check.respell(history)?;
    let has_several_keys = operations.windows(2).any(|it| it[0].key() != it[1].key());
    let plain = |text: &str| {
        if text == "nil" {
            Edn::Nil
        } else {
            scalar(&to_scalar(text))
        }
    };
    Ok(write(&operations, format, |index, is_result| {
        let operation = &operations[index];
        let values = operation.values().map(plain);
        let value = match (check, operation.name()) {
            (_, name) if has_result(name) && !is_result => Edn::Nil,
            (_, "cas") => Edn::Vector(values.collect()),
            (Check::Set, "read") | (_, DRAIN) => {
                Edn::Vector(values.filter(|it| *it != Edn::Nil).collect())
            }
            (Check::Counter, "read") if operation.value() == "nil" => Edn::Int(0),
            _ => plain(operation.value()),
        };
        if has_several_keys {
            Edn::Vector(vec![scalar(&to_scalar(operation.key())), value])
        } else {
            value
        }
    }))
}

pub(crate) fn export_transactions(
    history: &History,
    format: ExportFormat,
) -> Result<String, String> {
    let Transactions { all, names } = Transactions::parse(history)?;
    Ok(write(&history.operations, format, |index, is_result| {
        let steps = &all[index].1;
        let steps = if is_result {
            steps
        } else {
            &without_results(steps)
        };
        Edn::Vector(steps.iter().map(|it| step(it, &names)).collect())
    }))
}

fn step(step: &Mop, names: &Interner) -> Value {
    let name = |id: &u32| scalar(names.get(*id));
    let (function, value) = match step {
        Mop::Append { value, .. } => ("append", name(value)),
        Mop::Write { value, .. } => ("w", name(value)),
        Mop::Read { value, .. } => match value {
            ReadValue::Nil => ("r", Edn::Nil),
            ReadValue::Scalar(value) => ("r", name(value)),
            ReadValue::List(list) => ("r", Edn::Vector(list.iter().map(name).collect())),
        },
    };
    Edn::Vector(vec![keyword(function), name(&step.key()), value])
}

fn scalar(scalar: &Scalar) -> Value {
    match scalar {
        Scalar::Int(number) => Edn::Int(*number),
        Scalar::Str(text) => Edn::Str(text.clone().into()),
    }
}

fn keyword(name: &str) -> Value {
    Edn::Key(name.to_owned().into())
}

/// `value` gets the position of an operation, and whether the line is its `ok`.
fn write(
    operations: &[Operation],
    format: ExportFormat,
    value: impl Fn(usize, bool) -> Value,
) -> String {
    let both = |(position, it): (usize, &Operation)| {
        [(it.call, position, false), (it.closed, position, true)]
    };
    let mut order = Vec::from_iter(operations.iter().enumerate().flat_map(both));
    order.sort_unstable();
    let (mut processes, mut numbers, mut time) = (HashMap::new(), 0.., 0);
    let lines = order
        .into_iter()
        .zip(0..)
        .map(|((_, position, is_end), index)| {
            let operation = &operations[position];
            let (kind, at) = match operation.outcome {
                _ if !is_end => ("invoke", operation.times.0),
                Outcome::Ok => ("ok", operation.times.1),
                Outcome::Fail => ("fail", operation.times.1),
                Outcome::Info => ("info", operation.times.1),
            };
            time = at.max(time);
            // Jepsen's processes are numbers, and end with their first `info`.
            let process = *processes
                .entry(operation.process())
                .or_insert_with(|| numbers.next().unwrap_or_default());
            if kind == "info" {
                processes.remove(operation.process());
            }
            let fields = [
                ("index", Edn::Int(index)),
                ("time", Edn::Int((time as i64).saturating_mul(1000))),
                ("type", keyword(kind)),
                ("process", Edn::Int(process)),
                ("f", keyword(operation.name())),
                ("value", value(position, kind == "ok")),
            ];
            Edn::Map(fields.map(|(name, value)| (keyword(name), value)).into())
        });
    match format {
        ExportFormat::Edn => lines.map(|it| it.to_string() + "\n").collect(),
        ExportFormat::Json => {
            let objects = lines.map(|it| to_json(&it, 0).unwrap_or_default().to_string());
            format!("[{}]\n", Vec::from_iter(objects).join(",\n"))
        }
    }
}
