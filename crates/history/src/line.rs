//! Splits one line of a client, in words or as an object, into the parts of an operation.

use std::borrow::Cow;

use crate::edn::{self, Field};
use crate::syntax::{
    is_nested_too_deeply, is_nil, list_items, object_start, parse_map, split_word, unquote,
};

/// The operations of the built-in checks, which may be printed in any letter case.
pub(crate) const OPERATIONS: [&str; 8] = [
    "add",
    "read",
    "write",
    "cas",
    "enqueue",
    "dequeue",
    DRAIN,
    TRANSACTION,
];

/// Takes all values of a queue.
pub(crate) const DRAIN: &str = "drain";

/// Its keys are in its value.
pub(crate) const TRANSACTION: &str = "txn";

/// The key of operations that are printed without one.
pub(crate) const DEFAULT_KEY: &str = "-";

/// Fields that cannot hold a key or a result.
const IGNORED_FIELDS: [&str; 6] = [
    "timestamp",
    "error",
    "node",
    "op-index",
    "exception",
    "final?",
];

pub(crate) const NOT_AN_OPERATION: &str =
    "is not `invoke|ok|fail|info PROCESS OPERATION KEY VALUE…`";

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Kind {
    Invoke,
    Ok,
    Fail,
    Info,
}

impl Kind {
    pub const NAMES: [(&str, Self); 4] = [
        ("invoke", Self::Invoke),
        ("ok", Self::Ok),
        ("fail", Self::Fail),
        ("info", Self::Info),
    ];

    fn parse(word: &str) -> Option<Self> {
        let word = word.strip_prefix(':').unwrap_or(word);
        let mut kinds = Self::NAMES.into_iter();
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
    pub values: Cow<'a, str>,
    /// The microseconds of an operation that Jepsen has recorded.
    pub time: Option<u64>,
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
        if let Some(fields) = edn::parse_fields(text) {
            return Self::from_object(fields, true);
        }
        let Some(map) = object_start(text).and_then(parse_map) else {
            return Self::from_words(text);
        };
        let fields = map
            .entries
            .into_iter()
            .map(|(name, value)| (name, value.into()));
        let mut line = Self::from_object(fields, map.is_complete)?;
        if !map.is_complete && is_nested_too_deeply(text) {
            line.problem = Some("has brackets that are nested more than 32 deep");
        }
        Some(line)
    }

    fn from_words(text: &'a str) -> Option<Self> {
        let (first, rest) = split_word(text)?;
        let kind = Kind::parse(&first)?;
        Some(Self {
            kind: Some(kind),
            has_log_level: kind == Kind::Info && first.starts_with('I'),
            ..Self::after_type(rest)
        })
    }

    /// Reads `PROCESS OPERATION KEY VALUE…`.
    pub fn after_type(mut rest: &'a str) -> Self {
        let next_word = |rest: &mut &'a str| {
            let (word, after) = split_word(rest)?;
            *rest = after;
            Some(word)
        };
        let process = next_word(&mut rest);
        let name = next_word(&mut rest).map(normalize_name);
        let is_keyless = name.as_deref() == Some(TRANSACTION)
            && (rest.is_empty() || rest.starts_with(['[', '(']));
        let key = if is_keyless {
            None
        } else {
            next_word(&mut rest)
        };
        Self {
            problem: (key.is_none() && !is_keyless).then_some(NOT_AN_OPERATION),
            process,
            name,
            key,
            values: rest.into(),
            ..Self::default()
        }
    }

    fn from_object(fields: impl IntoIterator<Item = Field<'a>>, is_complete: bool) -> Option<Self> {
        let mut line = Self {
            is_object: true,
            ..Self::default()
        };
        let (mut has_unknown_field, mut has_index, mut has_f) = (false, false, false);
        for (field, value) in fields {
            let text = || match &value {
                Cow::Borrowed(value) => unquote(value).unwrap_or(Cow::Borrowed(*value)),
                Cow::Owned(value) => unquote(value).as_deref().unwrap_or(value).to_owned().into(),
            };
            has_f |= field == "f";
            match field.to_ascii_lowercase().as_str() {
                "type" => line.kind = Kind::parse(&text()),
                "process" => line.process = Some(text()),
                "operation" | "op" | "f" => line.name = Some(normalize_name(text())),
                "key" => line.key = Some(text()),
                "value" | "values" | "result" => {
                    if !line.has_values() {
                        line.values = value;
                    }
                }
                "time" => line.time = value.parse().ok().map(|nanos: u64| nanos / 1000),
                "index" => has_index = true,
                other => has_unknown_field |= !IGNORED_FIELDS.contains(&other),
            }
        }
        // Jepsen's checks read only `f` and `value`, so tests add any other field as a remark.
        let is_from_jepsen = has_index && has_f && !line.values.is_empty();
        line.time = line.time.filter(|_| is_from_jepsen);
        line.fill_in_transaction();
        line.has_log_level = line.kind == Some(Kind::Info) && has_unknown_field;
        line.problem = if is_complete {
            line.find_missing_field(has_unknown_field && !is_from_jepsen)
        } else {
            Some("is not one complete object")
        };
        let is_broken_operation = !is_complete && line.process.is_some();
        (line.kind.is_some() || line.name.is_some() || is_broken_operation).then_some(line)
    }

    pub fn has_values(&self) -> bool {
        !self.values.is_empty() && !is_nil(&self.values)
    }

    /// Whether Jepsen has recorded a fault in this line.
    pub fn is_of_nemesis(&self) -> bool {
        self.kind == Some(Kind::Info)
            && matches!(self.process.as_deref(), Some("nemesis" | ":nemesis"))
    }

    /// Elle accepts transactions without `f`, and those of a single process without `process`.
    fn fill_in_transaction(&mut self) {
        let first_function = || {
            let step = list_items(list_items(&self.values)?.first()?)?;
            (step.len() == 3).then(|| step[0].trim_matches([':', '"', '\'']))
        };
        if self.kind.is_some()
            && self.name.is_none()
            && matches!(first_function(), Some("append" | "r" | "w"))
        {
            self.name = (self.kind == Some(Kind::Invoke)).then_some(TRANSACTION.into());
            self.process.get_or_insert("0".into());
        }
    }

    /// A key or a result may be left out, unless it could be in a field with an unknown name.
    fn find_missing_field(&self, has_unknown_field: bool) -> Option<&'static str> {
        let name = self.name.as_deref();
        let may_have_result = name.is_none_or(has_result) && name != Some(DRAIN);
        // `[KEY nil]` is a read of Jepsen. Any other pair could also be its result.
        let has_key_in_value = || {
            may_have_result
                && list_items(&self.values).is_some_and(|it| it.len() == 2 && !is_nil(it[1]))
        };
        match self.kind {
            None => Some("has no `type` that is invoke, ok, fail or info"),
            _ if self.process.is_none() => Some("has no `process`"),
            Some(Kind::Invoke) if name.is_none() => Some("has no `operation`"),
            Some(Kind::Invoke) if self.key.is_none() && name != Some(TRANSACTION) => {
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
    matches!(name, "read" | "dequeue" | DRAIN)
}

fn normalize_name(name: Cow<'_, str>) -> Cow<'_, str> {
    let word = name.strip_prefix(':').unwrap_or(&name);
    let mut operations = OPERATIONS.into_iter();
    let known = operations.find(|it| word.eq_ignore_ascii_case(it));
    known.map_or(name, Cow::Borrowed)
}
