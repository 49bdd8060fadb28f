//! The Compose project as one platform has it.

use banquet_sdk_tools::compose::{Outline, Project};

use crate::config::source::Span;

/// The project of one platform, and its services.
pub(super) struct Variant {
    pub platform: String,
    pub project: Project,
    pub outline: Outline,
    /// Where its `compose` is written.
    pub span: Span,
}
