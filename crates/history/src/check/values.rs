//! Gives each value one spelling, so that the checks can compare text.
//!
//! `[1,2]` can be two elements of a set or one value of a register, and `a,b` can be one word. So
//! a result is compared with the values that were written to its key. A result that matches none of
//! them is the store's fault only if it cannot be an unknown notation.

use std::borrow::Cow;
use std::cell::OnceCell;
use std::collections::{HashMap, HashSet};

use crate::history::{Operation, Outcome};
use crate::line::has_result;
use crate::syntax::{is_nil, list_items, parse_map, split_items, unquote};

const NIL: &str = "nil";

/// In a result, these are taken for notation unless a written value has them too.
const NOTATION: [&str; 21] = [
    "[", "]", "(", ")", "{", "}", "<", ">", "\"", "'", "`", ",", ";", ":", "=", "|", " ", "..",
    "…", "“", "‘",
];

type Value<'a> = Cow<'a, str>;

/// What the result of a `read` is.
#[derive(Clone, Copy)]
pub(super) enum Shape {
    Elements,
    Number,
    Single,
}

/// Copies of those operations of one key whose values are not printed in their plain spelling.
///
/// # Errors
/// An operation whose values cannot be read.
pub(super) fn respell<'a>(
    shape: Shape,
    operations: &[&'a Operation],
) -> Result<Vec<Operation>, &'a Operation> {
    let written = Written::collect(operations);
    let mut respelled = Vec::new();
    let (mut malformed_write, mut has_malformed_result) = (None, false);
    for &operation in operations {
        let values = written.values_of(shape, operation).ok_or(operation)?;
        if written.has_malformed && values.iter().any(|it| is_malformed(it)) {
            if has_result(operation.name()) {
                has_malformed_result = true;
            } else if values
                .iter()
                .any(|it| operation.values().any(|word| word == it))
            {
                malformed_write.get_or_insert(operation);
            }
        }
        if !operation.values().eq(values.iter().map(|it| &**it)) {
            respelled.push(operation.with_values(&values));
        }
    }
    // A word such as `[1` is a value only if reads return such words too.
    match malformed_write {
        Some(operation) if !has_malformed_result => Err(operation),
        _ => Ok(respelled),
    }
}

/// The values that the client tried to write to one key.
#[derive(Default)]
struct Written<'a> {
    values: HashSet<Value<'a>>,
    /// The values that have a [`simplify`]d form, by that form.
    by_simple_form: HashMap<String, Value<'a>>,
    /// [`count_punctuation`] of the values that have a comma.
    tuples: HashSet<(usize, usize)>,
    has_malformed: bool,
    /// The part of [`NOTATION`] that no value has.
    notation: OnceCell<Vec<&'static str>>,
}

impl<'a> Written<'a> {
    fn collect(operations: &[&'a Operation]) -> Self {
        let mut written = Self::default();
        for operation in operations.iter().filter(|it| !has_result(it.name())) {
            let text = operation.printed_values();
            let text = match operation.name() {
                "cas" => split_pair(text).map(|[_, new]| new),
                _ => Some(text),
            };
            written.has_malformed |= operation.values().any(is_malformed);
            if let Some(value) = text.and_then(parse_argument) {
                if let Some(simple) = simplify(&value) {
                    written.by_simple_form.insert(simple, value.clone());
                }
                if value.contains(',') {
                    written.tuples.insert(count_punctuation(&value));
                }
                written.values.insert(value);
            }
        }
        written
    }

    fn values_of(&self, shape: Shape, operation: &'a Operation) -> Option<Vec<Value<'a>>> {
        let (name, text) = (operation.name(), operation.printed_values());
        if text.is_empty() || (has_result(name) && operation.outcome != Outcome::Ok) {
            return Some(Vec::new());
        }
        Some(match (shape, name) {
            (Shape::Elements, "read") | (_, "drain") => self.parse_elements(text)?,
            (Shape::Number, "add" | "read") => vec![parse_number(text)?],
            (_, "read" | "dequeue") => vec![self.parse_result(text)?],
            (_, "cas") => {
                let [old, new] = split_pair(text)?;
                let old = self.parse_result(old).or_else(|| parse_argument(old))?;
                vec![old, parse_argument(new)?]
            }
            (_, "add" | "write" | "enqueue") => vec![parse_argument(text)?],
            _ => operation.values().map(Cow::Borrowed).collect(),
        })
    }

    /// The elements that a read of a set returned.
    fn parse_elements(&self, text: &'a str) -> Option<Vec<Value<'a>>> {
        let is_written = |word: &str| self.values.contains(word) && !is_nil(word);
        if text.split_whitespace().all(is_written) {
            return Some(text.split_whitespace().map(Cow::Borrowed).collect());
        }
        let has_lists = !self.tuples.is_empty();
        if has_lists && let Some(value) = self.find(text) {
            return Some(vec![value]);
        }
        let is_one_value = |word: &str| {
            let counts = count_punctuation(word);
            self.values.contains(word) || (!word.ends_with(',') && self.tuples.contains(&counts))
        };
        if has_lists && !text.contains(", ") && text.split_whitespace().all(is_one_value) {
            let words = text.split_whitespace();
            return words.map(|it| self.parse_result(it)).collect();
        }
        let mut items = list_items(text).or_else(|| split_items(text))?;
        // Such as `frozenset({1, 2})`, or a row whose only column is a list.
        while !has_lists
            && let [only] = items[..]
            && let Some(inner) = list_items(only)
        {
            items = inner;
        }
        let parse = |item: &'a str| {
            let value = self.parse_result(item)?;
            // It may be a part of a written value, which was split by mistake.
            let is_ambiguous =
                has_lists && value != NIL && !value.contains(',') && !self.values.contains(&value);
            (!is_ambiguous).then_some(value)
        };
        items.into_iter().map(parse).collect()
    }

    /// One value that the store returned.
    fn parse_result(&self, text: &'a str) -> Option<Value<'a>> {
        if let Some(value) = self.find(text) {
            return Some(value);
        }
        let value = parse_argument(text)?;
        if means_nothing(&value) {
            return Some(NIL.into());
        }
        (!self.notation().iter().any(|it| value.contains(it))).then_some(value)
    }

    /// The written value that `text` spells, or nil.
    fn find(&self, text: &'a str) -> Option<Value<'a>> {
        if self.values.contains(text) && !is_nil(text) {
            return Some(text.into());
        }
        let value = parse_argument(text)?;
        if value == NIL || self.values.contains(&value) {
            return Some(value);
        }
        let simple = simplify(&value).map_or(value, Cow::Owned);
        let found = self.values.get(&simple);
        found.or_else(|| self.by_simple_form.get(&*simple)).cloned()
    }

    fn notation(&self) -> &[&'static str] {
        self.notation.get_or_init(|| {
            let is_unused = |mark: &&str| !self.values.iter().any(|it| it.contains(mark));
            NOTATION.into_iter().filter(is_unused).collect()
        })
    }
}

/// One value. A single word that follows no notation stands for itself.
fn parse_argument(text: &str) -> Option<Value<'_>> {
    let value = match split_items(text).as_deref() {
        Some(&[item]) => parse_item(item),
        _ if text.is_empty() || text.contains(char::is_whitespace) => return None,
        _ => text.into(),
    };
    Some(value)
}

/// Drops quotes and the brackets around a single value, and spells lists and maps in one way.
fn parse_item(item: &str) -> Value<'_> {
    if is_nil(item) {
        return NIL.into();
    }
    if let Some(text) = unquote(item) {
        return text;
    }
    if let Some(map) = parse_map(item).filter(|it| it.is_complete && !it.entries.is_empty()) {
        let entries = map.entries.iter();
        let mut entries: Vec<_> = entries
            .map(|(name, value)| format!("{name}:{}", parse_item(value)))
            .collect();
        entries.sort_unstable();
        return format!("{{{}}}", entries.join(",")).into();
    }
    match list_items(item).as_deref() {
        None => item.into(),
        Some(&[only]) => parse_item(only),
        Some(items) => {
            let items: Vec<_> = items.iter().copied().map(parse_item).collect();
            format!("[{}]", items.join(",")).into()
        }
    }
}

fn parse_number(text: &str) -> Option<Value<'_>> {
    let value = parse_argument(text)?;
    if means_nothing(&value) {
        return Some(NIL.into());
    }
    Some(simplify(&value).map_or(value, Cow::Owned))
}

/// The commas and the opening brackets, which tell one tuple from a list of tuples.
fn count_punctuation(text: &str) -> (usize, usize) {
    let brackets = text.matches(['[', '(', '{']).count();
    (text.matches(',').count(), brackets)
}

/// The old and the new value of a `cas`.
fn split_pair(text: &str) -> Option<[&str; 2]> {
    let items = list_items(text).or_else(|| split_items(text));
    let pair = items.and_then(|items| <[&str; 2]>::try_from(items).ok());
    pair.or_else(|| {
        let words = Vec::from_iter(text.split_whitespace());
        // The words of `[1,2 ,3]` are not a pair.
        words.try_into().ok().filter(|_| list_items(text).is_none())
    })
}

/// Another spelling of the same value: `5` for `5.0` and `5n`, `true` for `True`, `a` for `:a`.
fn simplify(value: &str) -> Option<String> {
    /// Above this, a float does not stand for one integer.
    const MAX_EXACT: f64 = (1_u64 << 53) as f64;
    if let Some(name) = value.strip_prefix(':') {
        return Some(name.into());
    }
    if matches!(value, "True" | "False") {
        return Some(value.to_lowercase());
    }
    if is_nil(value) {
        return (value != NIL).then(|| NIL.into());
    }
    if let Some(digits) = value.strip_suffix(['n', 'N']) {
        return digits.parse::<i128>().ok().map(|it| it.to_string());
    }
    let number: f64 = value.parse().ok().filter(|_| value.contains(['.', '+']))?;
    (number.fract() == 0.0 && number.abs() < MAX_EXACT).then(|| number.to_string())
}

/// Whether a result that nobody wrote says that there is no value.
fn means_nothing(value: &str) -> bool {
    let spellings = ["", "[]", NIL, "none", "null"];
    spellings.iter().any(|it| value.eq_ignore_ascii_case(it))
}

/// Whether `word` opens a bracket or a quote that it does not close.
fn is_malformed(word: &str) -> bool {
    word.starts_with(['[', '(', '{', '"', '\'']) && split_items(word).is_none()
}
