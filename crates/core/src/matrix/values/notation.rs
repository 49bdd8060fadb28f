//! The warning about one number that YAML 1.1 reads differently than people do.

use std::time::Duration;

use banquet_sdk::values::parse_number;
use banquet_sdk::wording;
use serde_json::Value as Json;

use crate::config::{Node, Problem, Sources, Value};

/// What a number measures.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::matrix) enum Quantity {
    Duration,
    Size,
    Port,
    Number,
}

/// The notation by which YAML has read a number.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::matrix) enum Notation {
    Base60,
    Comma,
    Octal,
}

/// The spelling, value and notation of a number whose value is not the obvious one.
pub(in crate::matrix) fn surprise(
    node: &Node,
    sources: &Sources,
) -> Option<(String, f64, Notation)> {
    let Value::Scalar(value @ Json::Number(number)) = &node.value else {
        return None;
    };
    let (written, number) = (sources.spelling(node.span, value), number.as_f64()?);
    let digits = written.trim_start_matches(['-', '+']);
    let notation = if digits.contains(':') {
        Notation::Base60
    } else if digits.starts_with("0x") || digits.starts_with("0b") {
        return None;
    } else if digits.contains(',') {
        Notation::Comma
    } else if digits.starts_with('0') && !digits.contains(['.', 'e']) {
        Notation::Octal
    } else {
        return None;
    };
    let is_obvious = number == 0.0 || parse_number(&written) == Ok(number);
    (!is_obvious).then_some((written, number, notation))
}

/// A warning if YAML has read the number at `key` in a surprising way.
pub(in crate::matrix) fn warning(
    key: &str,
    node: &Node,
    quantity: Quantity,
    sources: &Sources,
) -> Option<Problem> {
    let (written, number, notation) = surprise(node, sources)?;
    let reading = match (quantity, Duration::try_from_secs_f64(number)) {
        (Quantity::Duration, Ok(length)) if number >= 60.0 => {
            format!("{number} seconds ({})", wording::time(length))
        }
        (Quantity::Duration, _) => format!("{number} seconds"),
        (Quantity::Size, _) => format!("{number} bytes"),
        (Quantity::Port | Quantity::Number, _) => number.to_string(),
    };
    let (label, help) = match notation {
        Notation::Base60 => ("base 60 in YAML", base_60_help(&written, quantity)),
        Notation::Comma => (
            "YAML ignores the comma",
            format!(
                "Write `{number}`, a fraction as `{}`, or several values as a list.",
                written.replacen(',', ".", 1)
            ),
        ),
        Notation::Octal => (
            "octal in YAML",
            format!(
                "Write `{}` or `{number}`, without a leading zero.",
                parse_number(&written).unwrap_or(number)
            ),
        ),
    };
    let problem = Problem::warning(format!("`{written}` in `{key}` is read as {reading}"));
    Some(problem.at(sources, node.span, label).help(help))
}

/// As [`warning`], for a key that is parsed from its spelling, so that `010` is 10.
pub(in crate::matrix) fn spelling_warning(
    key: &str,
    node: &Node,
    sources: &Sources,
) -> Option<Problem> {
    let (written, number, _) = surprise(node, sources)?;
    let decimal = parse_number(&written).ok()?;
    let problem = Problem::warning(format!("`{written}` in `{key}` is read as {decimal}"));
    let problem = problem.at(sources, node.span, format!("elsewhere YAML reads {number}"));
    Some(problem.help(format!("Write `{decimal}`, without a leading zero.")))
}

fn base_60_help(written: &str, quantity: Quantity) -> String {
    let with_units = |units: &[&str]| -> String {
        let parts = written.split(':').zip(units);
        parts
            .map(|(part, unit)| (part.trim_start_matches('0'), unit))
            .filter(|(part, _)| !part.is_empty())
            .flat_map(|(part, unit)| [part, *unit])
            .collect()
    };
    let from_hours = with_units(&["h", "m", "s"]);
    match (quantity, written.matches(':').count()) {
        (Quantity::Duration, 1) => {
            let from_minutes = with_units(&["m", "s"]);
            format!("Write `{from_minutes}` or `{from_hours}`.")
        }
        (Quantity::Duration, _) => format!("Write `{from_hours}`."),
        (Quantity::Port, _) => {
            format!("Write one port, or a mapping in quotes if the key takes one: `'{written}'`.")
        }
        _ => "Write a plain number, or put a text in quotes.".into(),
    }
}
