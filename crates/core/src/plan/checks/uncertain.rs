//! Finds out whether a plugin's complaint is about an expression, which has no value before the run.

use std::sync::Arc;

use banquet_sdk::{Context, Error};
use serde_json::Value;

/// Runs `check`, and drops its error if it changes with the text of the expressions in the settings.
pub(in crate::plan) fn ignoring_expressions(
    cx: &Context,
    check: impl Fn(&Context) -> Result<(), Error>,
) -> Result<(), Error> {
    let Err(error) = check(cx) else { return Ok(()) };
    let mut varied = cx.clone();
    Arc::make_mut(&mut varied.section)
        .values
        .values_mut()
        .for_each(vary_expressions);
    let is_certain = varied.section.values == cx.section.values
        || check(&varied).is_err_and(|again| again.message == error.message);
    if is_certain { Err(error) } else { Ok(()) }
}

fn vary_expressions(value: &mut Value) {
    match value {
        Value::String(text) => *text = text.replace("{{", "{{_"),
        Value::Array(list) => list.iter_mut().for_each(vary_expressions),
        Value::Object(map) => map.values_mut().for_each(vary_expressions),
        _ => {}
    }
}
