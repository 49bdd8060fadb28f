//! Splits one line of a client, in words or as an object, into the parts of an operation.

use std::borrow::Cow;

use crate::syntax::{Map, is_nil, list_items, parse_map, split_word, unquote};

/// The operations of the built-in checks, which may be printed in any letter case.
const OPERATIONS: [&str; 6] = ["add", "read", "write", "cas", "enqueue", "dequeue"];

/// Fields that cannot hold a key or a result.
const IGNORED_FIELDS: [&str; 5] = ["time", "timestamp", "index", "error", "node"];

pub(crate) const NOT_AN_OPERATION: &str =
    "is not `invoke|ok|fail|info PROCESS OPERATION KEY VALUE…`";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    Invoke,
    Ok,
    Fail,
    Info,
}

impl Kind {
    fn parse(word: &str) -> Option<Self> {
        let word = word.strip_prefix(':').unwrap_or(word);
        let kinds = [
            ("invoke", Self::Invoke),
            ("ok", Self::Ok),
            ("fail", Self::Fail),
            ("info", Self::Info),
        ];
        let mut kinds = kinds.into_iter();
        kinds.find_map(|(name, kind)| word.eq_ignore_ascii_case(name).then_some(kind))
    }
}

/// The parts that a line has.
#[derive(Debug, Default)]
pub(crate) struct Line<'a> {
    pub kind: Option<Kind>,
    pub process: Option<Cow<'a, str>>,
    pub name: Option<Cow<'a, str>>,
    pub key: Option<Cow<'a, str>>,
    /// As they are printed. Only a check knows whether a list is one value or several.
    pub values: &'a str,
    pub is_object: bool,
    /// Whether the type may be the level of a log: `INFO`, or `info` beside fields such as `message`.
    pub has_log_level: bool,
    /// Why the line cannot be an operation, as the end of a sentence.
    pub problem: Option<&'static str>,
}

impl<'a> Line<'a> {
    /// `None` if the line neither begins with a type nor is an object with a type or an operation.
    pub fn parse(text: &'a str) -> Option<Self> {
        let text = text.trim_start_matches('\u{FEFF}').trim();
        let mut line = match parse_map(text) {
            Some(map) => Self::from_object(map)?,
            None => Self::from_words(text)?,
        };
        line.name = line.name.map(normalize_name);
        Some(line)
    }

    fn from_words(text: &'a str) -> Option<Self> {
        let (first, mut rest) = split_word(text)?;
        let kind = Kind::parse(&first)?;
        let mut next_word = || {
            let (word, after) = split_word(rest)?;
            rest = after;
            Some(word)
        };
        let (process, name, key) = (next_word(), next_word(), next_word());
        Some(Self {
            kind: Some(kind),
            problem: key.is_none().then_some(NOT_AN_OPERATION),
            process,
            name,
            key,
            values: rest,
            is_object: false,
            has_log_level: kind == Kind::Info && first.starts_with('I'),
        })
    }

    fn from_object(map: Map<'a>) -> Option<Self> {
        let mut line = Self {
            is_object: true,
            ..Self::default()
        };
        let mut has_unknown_field = false;
        for (field, value) in map.entries {
            let text = || unquote(value).unwrap_or(value.into());
            match field.to_ascii_lowercase().as_str() {
                "type" => line.kind = Kind::parse(&text()),
                "process" => line.process = Some(text()),
                "operation" | "op" | "f" => line.name = Some(text()),
                "key" => line.key = Some(text()),
                "value" | "values" | "result" => {
                    if line.values.is_empty() || is_nil(line.values) {
                        line.values = value;
                    }
                }
                other => has_unknown_field |= !IGNORED_FIELDS.contains(&other),
            }
        }
        line.has_log_level = line.kind == Some(Kind::Info) && has_unknown_field;
        line.problem = if map.is_complete {
            line.find_missing_field(has_unknown_field)
        } else {
            Some("is not one complete object")
        };
        let is_broken_operation = !map.is_complete && line.process.is_some();
        (line.kind.is_some() || line.name.is_some() || is_broken_operation).then_some(line)
    }

    /// A key or a result may be left out, unless it could be in a field with an unknown name.
    fn find_missing_field(&self, has_unknown_field: bool) -> Option<&'static str> {
        let name = self.name.clone().map(normalize_name);
        let may_have_result = name.as_deref().is_none_or(has_result);
        // Jepsen puts the key into the value: `[KEY nil]`.
        let has_key_in_value =
            || may_have_result && list_items(self.values).is_some_and(|it| it.len() == 2);
        match self.kind {
            None => Some("has no `type` that is invoke, ok, fail or info"),
            _ if self.process.is_none() => Some("has no `process`"),
            Some(Kind::Invoke) if name.is_none() => Some("has no `operation`"),
            Some(Kind::Invoke) if self.key.is_none() => {
                (has_unknown_field || has_key_in_value()).then_some("has no `key`")
            }
            Some(Kind::Ok) if may_have_result && self.values.is_empty() => {
                has_unknown_field.then_some("has no `value`")
            }
            _ => None,
        }
    }
}

/// Whether the values of the line `ok` are a result, and not a repetition of the request.
pub(crate) fn has_result(name: &str) -> bool {
    matches!(name, "read" | "dequeue")
}

fn normalize_name(name: Cow<'_, str>) -> Cow<'_, str> {
    let word = name.strip_prefix(':').unwrap_or(&name);
    let mut operations = OPERATIONS.into_iter();
    let known = operations.find(|it| word.eq_ignore_ascii_case(it));
    known.map_or(name, Cow::Borrowed)
}
