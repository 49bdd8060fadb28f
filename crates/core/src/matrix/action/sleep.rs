//! The action `sleep`.

use std::time::Duration;

use banquet_sdk::values::{ParseError, parse_duration};

use super::definition::{Definition, Runner};
use super::form::Form;
use crate::matrix::fields::{Fields, Incomplete, incomplete};

pub type Settings = Duration;

impl Definition for Settings {
    const FORM: Form = Form {
        meaning: "Pauses for `500ms`, `2s` or `1m30s`. If you can name a condition, `wait` is \
                  faster and more reliable.",
        example: "- sleep 2s",
        group: "wait",
        is_read_only: true,
        timeout_fails_test: true,
        ..Form::new("sleep LENGTH")
    };

    fn read(length: &str, _: &mut Fields<'_, '_>) -> Result<Self, Incomplete> {
        let parsed = parse_duration(length);
        if let Some(length) = parsed.as_ref().ok().filter(|it| !it.is_zero()) {
            return Ok(*length);
        }
        let reason = parsed.as_ref().err().and_then(ParseError::reason);
        Err(incomplete(
            format!("`{length}` is not a length of time above 0"),
            reason.unwrap_or("write a length such as `sleep 2s`, `sleep 500ms`, `sleep 1m30s`"),
        ))
    }

    async fn run<R: Runner>(&self, _: &R) -> Result<(), R::Error> {
        tokio::time::sleep(*self).await;
        Ok(())
    }
}
