//! The workspaces of the default backend, which are directories in the module.
//!
//! The tool hashes all providers in each call, which takes seconds with those of large clouds. So these
//! workspaces are created and deleted here, and they can be found without an `init`.

use std::io::ErrorKind;
use std::path::PathBuf;

use banquet_sdk::{Context, Error, Result};
use banquet_system::files;
use serde_json::Value;

use super::place::Place;
use crate::settings::Module;

/// A file in a workspace, with the id of the deployment that has made it.
const OWNER_FILE: &str = "kitchen-owner";
pub(super) const STATE_FILE: &str = "terraform.tfstate";
pub(super) const BACKUP_FILE: &str = "terraform.tfstate.backup";

/// True for a state that is damaged or encrypted.
pub(super) fn may_have_resources(state: &[u8]) -> bool {
    let json: Value = serde_json::from_slice(state).unwrap_or_default();
    !state.is_empty() && !json["resources"].as_array().is_some_and(Vec::is_empty)
}

#[derive(Debug)]
pub(super) struct LocalWorkspaces(PathBuf);

impl LocalWorkspaces {
    pub fn in_module(cx: &Context, module: &Module) -> Self {
        Self(module.path(&cx.root).join("terraform.tfstate.d"))
    }

    pub fn contains(&self, name: &str) -> bool {
        self.0.join(name).is_dir()
    }

    pub fn directory(&self, name: &str) -> PathBuf {
        self.0.join(name)
    }

    /// A missing file is empty.
    pub fn read(&self, name: &str, file: &str) -> Result<Vec<u8>> {
        let content = files::if_exists(std::fs::read(self.directory(name).join(file)))?;
        Ok(content.unwrap_or_default())
    }

    /// The workspace that has the name or the label of `place`.
    pub fn find_own(&self, place: &Place) -> Option<String> {
        let (own, usual) = (place.own_workspace(), place.usual_workspace());
        let owner = std::fs::read_to_string(self.0.join(&usual).join(OWNER_FILE));
        if owner.is_ok_and(|it| it == place.id()) {
            return Some(usual);
        }
        self.contains(&own).then_some(own)
    }

    /// Creates the workspace with the label of `place`. Returns false if it exists already.
    pub fn create(&self, name: &str, place: &Place) -> Result<bool> {
        let directory = self.0.join(name);
        let created = std::fs::create_dir_all(&self.0)
            .and_then(|()| std::fs::create_dir(&directory))
            .and_then(|()| self.label(name, place));
        match created {
            Ok(()) => Ok(true),
            Err(error) if error.kind() == ErrorKind::AlreadyExists && directory.is_dir() => {
                Ok(false)
            }
            Err(error) => {
                Err(Error::from(error).while_doing(format!("create {}", directory.display())))
            }
        }
    }

    pub fn label(&self, name: &str, place: &Place) -> std::io::Result<()> {
        // The state has variables and outputs in clear text.
        banquet_system::private::hide_from_git(&self.directory(name));
        std::fs::write(self.directory(name).join(OWNER_FILE), place.id())
    }

    /// Returns false, and deletes nothing, unless it is certain that the state has no resource.
    pub fn delete_if_empty(&self, name: &str) -> Result<bool> {
        let directory = self.0.join(name);
        let is_empty = !may_have_resources(&self.read(name, STATE_FILE)?);
        if is_empty {
            files::if_exists(std::fs::remove_dir_all(&directory))?;
        }
        Ok(is_empty)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_state_that_is_known_to_be_empty_is_deleted() {
        for (state, is_deleted) in [
            ("", true),
            (r#"{"version": 4, "resources": []}"#, true),
            (r#"{"version": 4, "resources": [{"name": "a"}]}"#, false),
            (r#"{"encrypted_data": "x"}"#, false),
            ("{", false),
        ] {
            let root = tempfile::tempdir().unwrap();
            let workspaces = LocalWorkspaces(root.path().into());
            std::fs::create_dir(root.path().join("w")).unwrap();
            std::fs::write(root.path().join("w/terraform.tfstate"), state).unwrap();
            assert_eq!(
                workspaces.delete_if_empty("w").unwrap(),
                is_deleted,
                "{state}"
            );
            assert_eq!(workspaces.contains("w"), !is_deleted);
        }
    }
}
