//! The Compose project as one platform has it.

use std::path::Path;

use banquet_stack::compose::{CopyOptions, Outline, Project, ProjectRelease};
use banquet_stack::release::find_release;
use serde_json::{Value, json};

use crate::config::source::Span;

/// The project of one platform, and its services.
pub(super) struct Variant {
    pub platform: String,
    pub project: Project,
    pub copy: CopyOptions,
    /// It has the services of all `releases`.
    pub outline: Outline,
    /// The entries of its setting `releases`.
    pub releases: Vec<Value>,
    /// Where its `compose` is written.
    pub span: Span,
}

impl Variant {
    /// Adds the release with these `words`, and the services that only it has.
    pub fn add_release(&mut self, words: &[String], root: &Path) -> banquet_sdk::Result<()> {
        let release = ProjectRelease::new(find_release(words, root)?, &self.project, root)?;
        let outline = release.read_outline(&self.project, root).map_err(|error| {
            error.while_doing(format!("read the release `{}`", release.release.name()))
        })?;
        let members: Vec<&str> = outline.members().map(|(_, member)| member).collect();
        let mut entry = json!(release);
        entry["members"] = json!(members);
        self.releases.push(entry);
        self.outline.add_missing(outline);
        Ok(())
    }

    /// Its entry in the driver's `projects`.
    pub fn to_setting(&self) -> Value {
        let mut setting = json!(self.project);
        if self.copy != CopyOptions::default() {
            setting["copy"] = json!(self.copy);
        }
        if !self.releases.is_empty() {
            setting["releases"] = json!(self.releases);
        }
        setting
    }
}
