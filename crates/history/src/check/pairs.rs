//! Jepsen's operations have no field for a key. Tests of several keys use `[KEY VALUE]` as the value.

use std::borrow::Cow;

use crate::history::{Operation, Outcome};
use crate::line::{DEFAULT_KEY, has_result};
use crate::syntax::{is_nil, list_items, unquote};

/// Moves the keys out of the values, if a read or a `cas` shows that they are there.
///
/// # Errors
/// A sentence about an operation that has no such pair.
pub(crate) fn split_keys(operations: &[Operation]) -> Result<Cow<'_, [Operation]>, String> {
    if !operations.iter().any(has_key_in_value) {
        return Ok(operations.into());
    }
    let split = |operation: &Operation| {
        let (key, value) = split_pair(operation.printed_values())?;
        let is_same_key = split_pair(requested_values(operation))?.0 == key;
        (is_same_key && operation.key() == DEFAULT_KEY).then(|| operation.with_key(&key, value))
    };
    let refuse = |it| format!("the values have the form `[KEY VALUE]`, but not that of `{it}`");
    operations
        .iter()
        .map(|it| split(it).ok_or_else(|| refuse(it)))
        .collect()
}

fn requested_values(operation: &Operation) -> &str {
    match operation.request() {
        Some(request) => request,
        None if operation.outcome == Outcome::Ok && has_result(operation.name()) => "",
        None => operation.printed_values(),
    }
}

fn has_key_in_value(operation: &Operation) -> bool {
    let (name, request) = (operation.name(), requested_values(operation));
    operation.key() == DEFAULT_KEY
        && split_pair(request).is_some_and(|(key, value)| match name {
            "cas" => split_pair(value).is_some() && !is_nil(&key) && list_items(&key).is_none(),
            _ => has_result(name) && is_nil(value),
        })
}

fn split_pair(text: &str) -> Option<(Cow<'_, str>, &str)> {
    let [key, value] = list_items(text)?.try_into().ok()?;
    Some((unquote(key).unwrap_or(key.into()), value))
}
