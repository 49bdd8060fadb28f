//! The Compose project as one platform has it.

use banquet_sdk_tools::compose::{CopyOptions, Outline, Project};
use serde_json::{Value, json};

use crate::config::source::Span;

/// The project of one platform, and its services.
pub(super) struct Variant {
    pub platform: String,
    pub project: Project,
    pub copy: CopyOptions,
    pub outline: Outline,
    /// Where its `compose` is written.
    pub span: Span,
}

impl Variant {
    /// Its entry in the driver's `projects`.
    pub fn to_setting(&self) -> Value {
        let mut setting = json!(self.project);
        if self.copy != CopyOptions::default() {
            setting["copy"] = json!(self.copy);
        }
        setting
    }
}
