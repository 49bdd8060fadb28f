//! `apply` and `plan`: for a converge, and to add or remove members.

use banquet_sdk::{Changes, Error, ErrorKind, Result};
use serde_json::{Map, Value};

use super::Deployment;
use super::calls::show_nothing;
use super::record::{Inputs, Running, to_changes};
use crate::members;
use crate::tool::journal::show_progress;
use crate::variables::Variables;

/// The exit code of `plan -detailed-exitcode` for a plan that is not empty. A wrapper may hide it.
const HAS_CHANGES: i32 = 2;
const REFRESH: &str = "-refresh=true";

impl Deployment<'_> {
    /// Applies the module to the present members, with these variables.
    pub async fn converge(&mut self, variables: Variables) -> Result<Changes> {
        self.update_modules().await?;
        let inputs = self.present_inputs(variables).await;
        self.apply(inputs, REFRESH).await
    }

    /// Reads the resources again, and changes only the state and the outputs.
    pub async fn refresh(&mut self, current: Variables) -> Result<Changes> {
        let mut inputs = self.record.applied.clone();
        inputs.variables = self.restore_variables(Some(current)).await;
        self.apply(inputs, "-refresh-only").await
    }

    /// The changes that [`Self::converge`] would make.
    pub async fn plan(&mut self, variables: Variables) -> Result<Changes> {
        let inputs = self.present_inputs(variables).await;
        let call = self
            .module_call(&["plan", "-detailed-exitcode"], &inputs)
            .await?;
        let ended = self.run_installed(&call, None, show_progress).await?;
        let has_changes = ended.exit_code == HAS_CHANGES || ended.journal.has_changes();
        if ended.journal.conclusion.is_none() || !has_changes {
            let journal = self.require_success(ended, ErrorKind::Action)?;
            if journal.conclusion.is_none() {
                let error = Error::machine(format!("{} printed no plan", call.title()));
                return Err(
                    error.hint("If the program is a wrapper, it must pass on the tool's output.")
                );
            }
            return Ok(Changes::Unchanged);
        }
        let mut changes = ended.journal.changes;
        if changes.is_empty() {
            changes.push("the resources in the plan above".into());
        }
        Ok(Changes::Changed(changes))
    }

    async fn present_inputs(&self, variables: Variables) -> Inputs {
        let variables = self.complete_variables(variables).await;
        let suites = if self.place.is_shared {
            self.record.applied.suites.clone()
        } else {
            vec![self.cx.identity.suite.clone()]
        };
        Inputs { variables, suites }
    }

    /// Creates the machines of `suites`. Existing members keep the variables of their last apply.
    pub async fn add_members(&mut self, suites: &[String], current: Variables) -> Result<()> {
        let mut inputs = self.record.applied.clone();
        let is_complete = self.record.outputs.is_some() && members::are_listed(&self.record);
        let missing = suites
            .iter()
            .filter(|it| !self.record.applied.suites.contains(it));
        inputs.suites.extend(missing.cloned());
        if is_complete && inputs == self.record.applied {
            return Ok(());
        }
        if is_complete {
            inputs.variables = self.restore_variables(Some(current)).await;
            return self.change_members(inputs).await;
        }
        // The user may have corrected a variable since the failure.
        inputs.variables.driver = current.driver;
        if !self.record.is_applied {
            inputs.variables.provisioner = current.provisioner;
        }
        inputs.variables = self.complete_variables(inputs.variables).await;
        self.apply(inputs, REFRESH).await.map(drop)
    }

    /// Applies the module with another list of suites, and warns if that changes other members.
    pub(super) async fn change_members(&mut self, inputs: Inputs) -> Result<()> {
        let before = self.record.clone();
        // A refresh would find members that a fault has switched off, and the apply would repair them.
        let is_complete = before.outputs.is_some();
        self.apply(
            inputs,
            if is_complete {
                "-refresh=false"
            } else {
                REFRESH
            },
        )
        .await?;
        let changed = members::list_changed(&before, &self.record);
        if !changed.is_empty() {
            let warning = format!(
                "warning: this has also changed the machine of {}. In the module, use `for_each` and not `count`",
                changed.join(", ")
            );
            self.cx.note(warning).await;
        }
        Ok(())
    }

    async fn apply(&mut self, inputs: Inputs, refresh_option: &str) -> Result<Changes> {
        self.protect_backup().await?;
        let call = self
            .module_call(&["apply", "-auto-approve", refresh_option], &inputs)
            .await?;
        let ended = self
            .run_installed(&call, Some(Running::Apply(inputs.into())), show_progress)
            .await?;
        let journal = self.require_success(ended, ErrorKind::Action)?;
        self.record.outputs = Some(match journal.outputs {
            Some(outputs) => outputs,
            None => self.read_outputs().await?,
        });
        self.save()?;
        Ok(if journal.is_json {
            to_changes(journal.changes)
        } else {
            Changes::Unknown
        })
    }

    async fn read_outputs(&mut self) -> Result<Map<String, Value>> {
        let call = self.new_call(&["output", "-json", "-no-color"])?;
        let ended = self.run_installed(&call, None, show_nothing).await?;
        // Version 0.11 fails if there are none.
        if ended.has_failed_with("no outputs") {
            return Ok(Map::new());
        }
        self.require_success(ended, ErrorKind::Machine)?;
        self.transcript
            .parse_object()
            .map_err(|error| Error::machine(format!("read the JSON of {}: {error}", call.title())))
    }
}
