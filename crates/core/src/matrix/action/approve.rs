//! The action `approve`.

use super::definition::{Definition, Runner};
use super::form::Form;
use crate::matrix::fields::{Fields, Incomplete};

/// The question for the person. It may be empty.
pub type Settings = String;

impl Definition for Settings {
    const FORM: Form = Form {
        meaning: "Waits until a person approves, on the terminal or through `kitchen serve`, for \
                  one hour unless it has a `timeout`. A refusal fails the step.",
        example: "- approve upgrade the database?",
        group: "wait",
        is_read_only: true,
        timeout_fails_test: true,
        never_reused: Some("each run needs its own approval"),
        ..Form::new("approve [QUESTION]")
    };

    fn read(question: &str, _: &mut Fields<'_, '_>) -> Result<Self, Incomplete> {
        Ok(question.into())
    }

    async fn run<R: Runner>(&self, runner: &R) -> Result<(), R::Error> {
        runner.ask_for_approval(self).await
    }
}
