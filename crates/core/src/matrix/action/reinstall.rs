//! The action `reinstall`.

use super::definition::{Definition, Runner};
use super::form::Form;
use crate::matrix::fields::{Fields, Incomplete};
use crate::matrix::kind::Kind;

/// Its keys are settings of the driver, which the step has.
#[derive(Clone, Debug, PartialEq)]
pub struct Settings;

impl Definition for Settings {
    const FORM: Form = Form {
        meaning: "Installs the member's host again, so that it needs a new converge. Needs the \
                  driver `metal`. Every other key is a setting of the driver, such as `boot`.",
        example: "- {step: reinstall web1, boot: {append: release=2}}\n- converge web1",
        plugins: &[Kind::Driver],
        group: "create",
        never_reused: Some("the driver has no snapshots"),
        ..Form::new("reinstall MEMBERS")
    };

    fn read(_: &str, _: &mut Fields<'_, '_>) -> Result<Self, Incomplete> {
        Ok(Self)
    }

    async fn run<R: Runner>(&self, runner: &R) -> Result<(), R::Error> {
        runner.reinstall().await
    }
}
