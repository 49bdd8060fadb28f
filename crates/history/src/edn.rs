//! Reads an operation in EDN, the notation of Jepsen's files.

use std::borrow::Cow;

use clojure_reader::edn::{self, Edn};
use serde_json::Value;

use crate::syntax::{MAX_DEPTH, is_separator};

/// The library compares, prints and drops its values by recursion. This is more than [`MAX_DEPTH`],
/// because fields that no check reads may be deeper.
const MAX_PARSED_DEPTH: usize = 256;

/// The name and the text of a field of an operation.
pub(crate) type Field<'a> = (Cow<'a, str>, Cow<'a, str>);

/// The fields of `text`, with their values in JSON. `None` unless it is one EDN map with a `:type`.
pub(crate) fn parse_fields(text: &str) -> Option<Vec<Field<'static>>> {
    if !text.starts_with(['{', '#']) || !text.contains(":type") || text.contains(":type =>") {
        return None;
    }
    if is_too_deep_to_parse(text) {
        return None;
    }
    let (parsed, rest) = edn::read(text).ok()?;
    let Edn::Map(map) = untagged(&parsed) else {
        return None;
    };
    let fields = map.iter().filter_map(|(name, value)| {
        let Edn::Key(name) = name else { return None };
        let value = to_json(value, 0).map_or_else(|| value.to_string(), |it| it.to_string());
        Some((name.to_string().into(), value.into()))
    });
    let is_operation = rest.trim().is_empty() && map.contains_key(&Edn::Key("type".into()));
    is_operation.then(|| fields.collect())
}

/// Each bracket is a level, and so is each tag in a row such as `#a #b 1`.
fn is_too_deep_to_parse(text: &str) -> bool {
    let is_boundary =
        |character: &char| character.is_whitespace() || ",;\"()[]{}".contains(*character);
    // A value after `#_` is skipped, and does not end a row of tags.
    let may_skip_values = text.contains("#_");
    let mut characters = text.chars().peekable();
    // The depth inside of each open bracket.
    let mut open = Vec::new();
    let mut depth = 0;
    while let Some(character) = characters.next() {
        let mut ends_value = true;
        match character {
            '(' | '[' | '{' => {
                depth += 1;
                open.push(depth);
            }
            ')' | ']' | '}' => depth = open.pop().unwrap_or(1) - 1,
            '"' => {
                while let Some(inner) = characters.next().filter(|inner| *inner != '"') {
                    if inner == '\\' {
                        characters.next();
                    }
                }
            }
            ';' => {
                characters.find(|inner| matches!(inner, '\n' | '\r'));
                ends_value = false;
            }
            '#' if characters.next_if_eq(&'_').is_some() => {}
            _ if is_boundary(&character) => ends_value = false,
            _ => {
                if character == '\\' {
                    characters.next();
                } else if character == '#' {
                    depth += 1;
                    ends_value = false;
                    while characters.next_if(|inner| is_separator(*inner)).is_some() {}
                }
                while characters.next_if(|inner| !is_boundary(inner)).is_some() {}
            }
        }
        if depth > MAX_PARSED_DEPTH {
            return true;
        }
        if ends_value && !may_skip_values {
            depth = open.last().copied().unwrap_or(0);
        }
    }
    false
}

/// The content of a record such as `#jepsen.history.Op{…}`, or of a literal such as `#uuid "…"`.
fn untagged<'a, 'e>(mut value: &'a Edn<'e>) -> &'a Edn<'e> {
    while let Edn::Tagged(_, inner) = value {
        value = inner;
    }
    value
}

/// `None` for a value that JSON cannot express.
pub(crate) fn to_json(value: &Edn<'_>, depth: usize) -> Option<Value> {
    let convert = |inner: &Edn<'_>| (depth < MAX_DEPTH).then(|| to_json(inner, depth + 1))?;
    match untagged(value) {
        Edn::Nil => Some(Value::Null),
        Edn::Bool(flag) => Some((*flag).into()),
        Edn::Int(number) => Some((*number).into()),
        Edn::Double(number) if number.is_finite() => Some(number.0.into()),
        Edn::Key(text) | Edn::Str(text) => Some(text.as_ref().into()),
        Edn::Vector(items) | Edn::List(items) => items.iter().map(convert).collect(),
        Edn::Set(items) => items.iter().map(convert).collect(),
        Edn::Map(map) => map
            .iter()
            .map(|(name, value)| Some((convert(name)?.as_str()?.to_owned(), convert(value)?)))
            .collect(),
        _ => None,
    }
}
