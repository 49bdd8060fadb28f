//! Lengths of time in the configuration. The parser is in [`banquet_sdk::values`].

use std::time::Duration;

use banquet_sdk::values::parse_duration;
use serde_json::Value as Json;

use crate::config::{Node, Value};

/// The length of time that a value is: text such as `1m30s`, or seconds.
pub fn of(node: &Node) -> Option<Duration> {
    match &node.value {
        Value::Scalar(Json::String(text)) => parse(text),
        Value::Scalar(Json::Number(number)) => parse(&number.to_string()),
        _ => None,
    }
}

/// As [`parse_duration`], without the reason of a refusal.
pub fn parse(text: &str) -> Option<Duration> {
    parse_duration(text).ok()
}
