//! The interface of an action that is defined in one file.

use std::collections::BTreeMap;
use std::sync::Arc;

use banquet_sdk::{Connection, async_trait};

use super::form::Form;
use crate::matrix::fields::{Fields, Incomplete};

/// Implemented by the `Settings` of an action's file: what one step of the action has read.
///
/// The `Debug` text of the settings is part of the hashes that `--reuse` stores.
pub(crate) trait Definition: Sized {
    /// If it has `plugins`, the action's word is followed by members.
    const FORM: Form;

    /// Reads a step. `operand` is the text after the action's word.
    fn read(operand: &str, fields: &mut Fields<'_, '_>) -> Result<Self, Incomplete>;

    /// Follows the step's line in its title.
    fn title_detail(&self) -> String {
        String::new()
    }

    /// The texts that can have expressions. They are checked before any machine is created.
    fn expression_texts(&self) -> Vec<&str> {
        Vec::new()
    }

    /// Does one attempt for one member. The future is dropped if the step's time is over.
    fn run<R: Runner>(&self, runner: &R) -> impl Future<Output = Result<(), R::Error>> + Send;
}

/// The services of a run for an action. They act on the step's member.
#[async_trait]
pub(crate) trait Runner: Sync {
    type Error: From<banquet_sdk::Error> + Send;

    /// Runs a command as an `exec` step does, with the expressions in it and in the variables.
    #[allow(dead_code, reason = "only the example in CONTRIBUTING.md calls it")]
    async fn exec(
        &self,
        command: &str,
        variables: &BTreeMap<String, String>,
    ) -> Result<(), Self::Error>;

    /// The connection to the member, with the step's settings of the transport.
    async fn connect(&self) -> Result<Arc<dyn Connection>, Self::Error>;

    /// Copies a file or directory to the files of the run, and links it in the reports.
    async fn collect(&self, connection: &dyn Connection, path: &str) -> Result<(), Self::Error>;

    /// Waits for a person's answer to `question`, and fails if it is a refusal.
    async fn ask_for_approval(&self, question: &str) -> Result<(), Self::Error>;

    /// Installs the member's host again, with the step's settings of the driver.
    async fn reinstall(&self) -> Result<(), Self::Error>;
}
