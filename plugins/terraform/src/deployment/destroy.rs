//! Removes members, or all resources and then the workspace and the deployment's files.

use banquet_sdk::{ErrorKind, Result};
use banquet_sdk_tools::files;

use super::Deployment;
use super::calls::{WORKSPACE_VARIABLE, show_nothing};
use super::record::{Inputs, Running};
use crate::members;
use crate::settings::Options;
use crate::tool::journal::show_progress;
use crate::variables::Variables;

/// The settings of the configuration, if it still has valid ones for the deployment.
#[derive(Clone, Debug)]
pub(crate) struct Current {
    pub options: Options,
    pub variables: Variables,
}

impl Deployment<'_> {
    /// Removes the machines of `suites`, and with the last one everything.
    pub async fn remove_members(
        &mut self,
        suites: &[String],
        current: Option<Current>,
    ) -> Result<()> {
        let mut remaining = self.record.applied.suites.clone();
        remaining.retain(|it| !suites.contains(it));
        let lives = |suite: &String| self.cx.peers.suite(suite).is_some();
        // After a failed creation, an apply for the others would try to create them again.
        let is_unused = self.record.outputs.is_none() && !remaining.iter().any(lives);
        if !self.place.is_shared || remaining.is_empty() || is_unused {
            return self.destroy(current).await;
        }
        if remaining != self.record.applied.suites || self.record.outputs.is_none() {
            let variables = self.adopt_settings(current.as_ref());
            self.initialize(false).await?;
            self.change_members(Inputs {
                variables,
                suites: remaining,
            })
            .await?;
        }
        members::require_absent(&self.record, suites)
    }

    /// The record and the tool's state stay unless all of it succeeds.
    pub async fn destroy(&mut self, current: Option<Current>) -> Result<()> {
        if let Some(workspace) = self.record.workspace.clone() {
            let variables = self.adopt_settings(current.as_ref());
            self.initialize(false).await?;
            if self.record.is_applied {
                self.destroy_resources(variables, current).await?;
                self.delete_workspace(&workspace).await?;
            } else if let Err(error) = self.delete_workspace(&workspace).await {
                // Somebody may have applied by hand.
                if !error.message.contains("not empty") {
                    return Err(error);
                }
                self.destroy_resources(current.map_or(variables, |it| it.variables), None)
                    .await?;
                self.delete_workspace(&workspace).await?;
            }
        }
        self.warn_of_untracked().await;
        files::remove_if_exists(&self.place.record_file())?;
        Ok(std::fs::remove_dir_all(&self.place.directory)?)
    }

    /// Takes the current options, and returns the variables of the last apply. With another region or
    /// account, the tool would not find the resources, and would forget them.
    fn adopt_settings(&mut self, current: Option<&Current>) -> Variables {
        let mut variables = self.record.applied.variables.clone();
        if let Some(current) = current {
            self.record.module.options.clone_from(&current.options);
            variables.renew_credentials(&current.variables);
        }
        variables
    }

    async fn destroy_resources(
        &mut self,
        applied: Variables,
        current: Option<Current>,
    ) -> Result<()> {
        let other = current.map(|it| it.variables).filter(|it| *it != applied);
        let result = match (self.call_destroy(applied).await, other) {
            (Err(error), Some(current)) if error.kind == ErrorKind::Config => {
                let note =
                    "the module refuses the variables of the last apply; trying the current ones";
                self.cx.note(note).await;
                self.call_destroy(current).await
            }
            (Err(error), Some(_)) => {
                Err(error.hint("It has used the variables of the last apply."))
            }
            (result, _) => result,
        };
        result.map_err(|error| {
            let list = self.command_by_hand("state list");
            error.hint(format!(
                "The state is kept for another `kitchen destroy`. `{list}` shows what remains."
            ))
        })
    }

    async fn call_destroy(&mut self, variables: Variables) -> Result<()> {
        let suites = self.record.applied.suites.clone();
        let words = ["destroy", "-auto-approve", "-refresh=true"];
        let mut call = self
            .module_call(&words, &Inputs { variables, suites })
            .await?;
        // Before 0.14, outputs of destroyed resources are errors without it.
        call.environment
            .push(("TF_WARN_OUTPUT_ERRORS".into(), Some("true".into())));
        let had_resources = self.record.has_resources;
        let ended = self
            .run_installed(&call, Some(Running::Destroy), show_progress)
            .await?;
        if !self
            .require_success(ended, ErrorKind::Machine)?
            .found_resources()
            && had_resources
        {
            let warning = "warning: the state is empty, although the last apply has left resources. Unless somebody has destroyed them, the state was lost, and they remain";
            self.cx.note(warning).await;
        }
        Ok(())
    }

    /// Without `-force`, the tool refuses a workspace that still has resources.
    async fn delete_workspace(&mut self, name: &str) -> Result<()> {
        if let Some(workspaces) = self.local_workspaces()
            && workspaces.delete_if_empty(name)?
        {
            return Ok(());
        }
        let lock = format!("-lock={}", self.record.module.options.lock);
        let mut call = self.new_call(&["workspace", "delete", "-no-color", &lock, name])?;
        // The tool does not delete the current workspace. It does not open the one named here.
        call.environment
            .push((WORKSPACE_VARIABLE.into(), Some("default".into())));
        let ended = self.run_installed(&call, None, show_nothing).await?;
        if ended.has_failed_with("doesn't exist") {
            return Ok(());
        }
        self.require_success(ended, ErrorKind::Machine).map(drop)
    }

    async fn warn_of_untracked(&self) {
        if self.record.untracked.is_empty() {
            return;
        }
        let warning = "warning: an apply was interrupted or killed while it created these resources. They are not in its state, so they may remain. Look for them at the provider:";
        self.cx.note(warning).await;
        for resource in &self.record.untracked {
            let id = resource.id.as_ref().map(|id| format!(" (id {id})"));
            self.cx
                .note(format!("  {}{}", resource.address, id.unwrap_or_default()))
                .await;
        }
    }
}
