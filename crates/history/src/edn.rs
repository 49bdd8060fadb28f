//! Reads an operation in EDN, the notation of Jepsen's files.

use std::borrow::Cow;

use clojure_reader::edn::{self, Edn};
use serde_json::Value;

use crate::syntax::MAX_DEPTH;

/// The name and the text of a field of an operation.
pub(crate) type Field<'a> = (Cow<'a, str>, Cow<'a, str>);

/// The fields of `text`, with their values in JSON. `None` unless it is one EDN map with a `:type`.
pub(crate) fn parse_fields(text: &str) -> Option<Vec<Field<'static>>> {
    if !text.starts_with(['{', '#']) || !text.contains(":type") || text.contains(":type =>") {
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
