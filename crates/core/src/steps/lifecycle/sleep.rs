//! `sleep`.

use std::time::Duration;

use banquet_sdk::values::{ParseError, parse_duration};

use crate::step::*;

#[derive(Serialize)]
pub(crate) struct Sleep {
    pub length: Duration,
}

impl Declare for Sleep {
    const FORM: Form = Form {
        meaning: "Pauses for `500ms`, `2s` or `1m30s`. If you can name a condition, `wait` is \
                  faster and more reliable.",
        example: "- sleep 2s",
        group: "wait",
        is_read_only: true,
        timeout_fails_test: true,
        ..Form::new("sleep DURATION")
    };

    fn read(_: &mut Fields<'_, '_>, draft: &mut Draft<'_>) -> Result<Self, Incomplete> {
        let length = draft.operand;
        let parsed = parse_duration(length);
        if let Some(length) = parsed.as_ref().ok().filter(|it| !it.is_zero()) {
            return Ok(Self { length: *length });
        }
        Err(match parsed.as_ref().err().and_then(ParseError::reason) {
            Some(reason) => incomplete(format!("`{length}` is not a valid duration"), reason),
            None => incomplete(
                format!("`{length}` is not a duration above 0"),
                "write a length such as `sleep 2s`, `sleep 500ms`, `sleep 1m30s`",
            ),
        })
    }
}

impl Describe for Sleep {}

#[async_trait]
impl Execute for Sleep {
    async fn run(&self, _: StepContext<'_>) -> Result<(), Failure> {
        sleep(self.length).await
    }
}

#[cfg(test)]
mod tests {
    use crate::steps::tests::assert_refused;

    #[test]
    fn zero_is_refused() {
        assert_refused("sleep 0s", "not a duration above 0");
    }

    #[test]
    fn too_long_a_sleep_is_not_called_zero() {
        assert_refused("sleep 9999999999999s", "not a valid duration");
    }
}
