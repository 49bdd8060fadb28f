//! A `destroy` empties the state even if it does not find the resources, and overwrites the tool's
//! backup. So both are copied first, and the copies stay if resources may remain.

use std::path::PathBuf;

use banquet_sdk::{Error, Result};
use banquet_sdk_tools::tool::{file_name, lookup};
use banquet_system::{files, private};
use serde_json::Value;

use super::Deployment;
use super::calls::show_nothing;
use super::local_workspaces::{BACKUP_FILE, LocalWorkspaces, STATE_FILE, may_have_resources};

pub(super) const LOST_STATE: &str = "warning: the state is empty, although the last apply has left resources. Unless somebody has destroyed them, the state was lost, and they remain";

impl Deployment<'_> {
    /// Fails if the state is gone, as after a full disk, while its backup still has resources.
    pub(super) fn require_state(&self, workspace: &str) -> Result<()> {
        let Some(workspaces) = self.find_state_files(workspace) else {
            return Ok(());
        };
        let backup = workspaces.read(workspace, BACKUP_FILE)?;
        if !workspaces.read(workspace, STATE_FILE)?.is_empty() || !may_have_resources(&backup) {
            return Ok(());
        }
        let directory = lookup::shown(&workspaces.directory(workspace), &self.cx.root);
        let message = format!("the state in {directory} was lost, but its backup has resources");
        Err(Error::machine(message).hint(format!(
            "Copy {BACKUP_FILE} to {STATE_FILE} there, and try again. If the resources are gone, remove the backup."
        )))
    }

    /// An apply would overwrite the backup of a state that has lost its resources.
    pub(super) async fn protect_backup(&mut self) -> Result<()> {
        let Some(workspace) = self.record.workspace.clone() else {
            return Ok(());
        };
        self.require_state(&workspace)?;
        let has_failed = self.record.is_applied && self.record.outputs.is_none();
        if let Some(workspaces) = self.find_state_files(&workspace)
            && (self.record.has_resources || has_failed)
            && !may_have_resources(&workspaces.read(&workspace, STATE_FILE)?)
        {
            self.back_up_state(&workspace).await?;
            if self.record.has_resources {
                self.cx.note(LOST_STATE).await;
            }
        }
        Ok(())
    }

    pub(super) async fn back_up_state(&mut self, workspace: &str) -> Result<()> {
        let Some(workspaces) = self.find_state_files(workspace) else {
            let call = self.new_call(&["state", "pull"])?;
            self.run_installed(&call, None, show_nothing).await?;
            // If the backend does not answer, the `destroy` reports it.
            let Ok(state) = self.transcript.parse_object() else {
                return Ok(());
            };
            return self.store_copy(STATE_FILE, Value::Object(state).to_string().as_bytes());
        };
        let state = workspaces.read(workspace, STATE_FILE)?;
        for path in files::with_extension(&workspaces.directory(workspace), "backup")? {
            let name = file_name(&path);
            let backup = std::fs::read(&path)?;
            // Commands such as `state rm` leave a backup with the time in its name.
            let may_know_more = name != BACKUP_FILE || !may_have_resources(&state);
            self.record.may_have_missed_resources |= may_know_more && may_have_resources(&backup);
            self.store_copy(&name, &backup)?;
        }
        self.store_copy(STATE_FILE, &state)
    }

    /// Moves the copies and the record to a directory that the kitchen never removes.
    pub(super) async fn keep_backups(&self) -> Result<()> {
        let copies = self.backup_directory();
        private::replace(
            &copies.join("record.json"),
            &std::fs::read(self.place.record_file())?,
        )?;
        let kept = self.place.choose_kept_directory(self.cx);
        private::directory(kept.parent().unwrap_or(&kept))?;
        std::fs::rename(copies, &kept)?;
        let note = format!(
            "the variables and any state from before the destroy are kept in {}. Remove that once no resource is left",
            lookup::shown(&kept, &self.cx.root)
        );
        self.cx.note(note).await;
        Ok(())
    }

    /// The workspaces in the module, if this one is among them.
    fn find_state_files(&self, workspace: &str) -> Option<LocalWorkspaces> {
        let workspaces = LocalWorkspaces::in_module(self.cx, &self.record.module);
        workspaces.contains(workspace).then_some(workspaces)
    }

    /// The copy from before a `destroy` that has failed stays too, under a name with its hash.
    fn store_copy(&self, name: &str, state: &[u8]) -> Result<()> {
        if !may_have_resources(state) {
            return Ok(());
        }
        let path = self.backup_directory().join(name);
        if let Some(earlier) = files::if_exists(std::fs::read(&path))? {
            let hash = blake3::hash(&earlier).to_hex();
            std::fs::rename(
                &path,
                path.with_file_name(format!("earlier-{}.tfstate", &hash[..8])),
            )?;
        }
        Ok(private::replace(&path, state)?)
    }

    fn backup_directory(&self) -> PathBuf {
        self.place.directory.join("backups")
    }
}
