//! Removes members, or all resources and then the workspace and the deployment's files.

use banquet_sdk::{Error, ErrorKind, Result};
use banquet_system::files;

use super::Deployment;
use super::backups::LOST_STATE;
use super::calls::{WORKSPACE_VARIABLE, show_nothing};
use super::record::{Inputs, Running};
use crate::settings::Options;
use crate::tool::journal::show_progress;
use crate::variables::Variables;
use crate::{members, sources};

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
            let configured = self.adopt_options(current);
            let variables = self.restore_variables(configured).await;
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
            let configured = self.adopt_options(current);
            self.initialize(false).await?;
            self.require_state(&workspace)?;
            if self.record.is_applied {
                self.destroy_resources(&workspace, configured).await?;
                self.delete_workspace(&workspace).await?;
            } else if let Err(error) = self.delete_workspace(&workspace).await {
                // Somebody may have applied by hand.
                if !error.message.contains("not empty") {
                    return Err(error);
                }
                self.destroy_resources(&workspace, configured).await?;
                self.delete_workspace(&workspace).await?;
            }
        }
        self.warn_of_untracked().await;
        if self.record.may_have_missed_resources || !self.record.untracked.is_empty() {
            self.keep_backups().await?;
        }
        files::remove_if_exists(&self.place.record_file())?;
        Ok(std::fs::remove_dir_all(&self.place.directory)?)
    }

    /// Takes the current options, and returns the current variables.
    fn adopt_options(&mut self, current: Option<Current>) -> Option<Variables> {
        let current = current?;
        self.record.module.options = current.options;
        Some(current.variables)
    }

    async fn destroy_resources(
        &mut self,
        workspace: &str,
        configured: Option<Variables>,
    ) -> Result<()> {
        self.require_module()?;
        self.back_up_state(workspace).await?;
        let current = self.read_current_variables(configured.clone());
        // The workspace may have only the resources of an apply by hand.
        let mut variables = if self.record.applied == Inputs::default() {
            current.clone()
        } else {
            self.restore_variables(configured).await
        };
        let mut result = self.call_destroy(variables.clone()).await;
        if result
            .as_ref()
            .is_err_and(|error| error.kind == ErrorKind::Config)
        {
            let names = variables.follow_module(&current).join(", ");
            if !names.is_empty() {
                let note = format!(
                    "the module refuses the variables of the last apply; trying the current ones for {names}"
                );
                self.cx.note(note).await;
                result = self.call_destroy(variables.clone()).await;
            }
        }
        if variables != current {
            let hint = "It has used the variables of the last apply. To use the current value of one, list it in `renewed_variables` of the driver.";
            result = result.map_err(|error| error.hint(hint));
        }
        result.map_err(|error| {
            let list = self.command_by_hand("state list");
            error.hint(format!(
                "The state is kept for another `kitchen destroy`. `{list}` shows what remains."
            ))
        })
    }

    /// Without its files, the tool would use the default region and account of each provider.
    fn require_module(&self) -> Result<()> {
        let module = &self.record.module;
        let had_files = self.record.applied.variables.declarations().is_complete;
        if had_files
            && sources::configuration_files(&module.path(&self.cx.root))
                .next()
                .is_none()
        {
            let error = Error::unsupported(format!(
                "the module's files in {} are missing",
                module.name()
            ));
            return Err(
                error.hint("Restore them: the tool needs the module to destroy its resources.")
            );
        }
        Ok(())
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
        let journal = self.require_success(ended, ErrorKind::Machine)?;
        let vanished = journal.list_vanished();
        if !vanished.is_empty() {
            let warning = format!(
                "warning: the provider did not find {}. Either that was deleted already, or the credentials now lead to another account",
                vanished.join(", ")
            );
            self.cx.note(warning).await;
        }
        if had_resources && !journal.found_resources() {
            self.cx.note(LOST_STATE).await;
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
