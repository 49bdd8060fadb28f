//! Names of version 0.1.0 that have changed. docs/upgrading.md lists them.

use crate::{Changes, Finding, Links, VerifierKeys};

/// The former name of [`PortStream`](crate::PortStream).
#[deprecated(since = "0.2.0", note = "use `PortStream`")]
pub use crate::transport::PortStream as Dialed;

/// The former name of [`Finding`].
#[deprecated(since = "0.2.0", note = "use `Finding`")]
pub type Fault = Finding;

/// The former name of [`VerifierKeys`].
#[deprecated(since = "0.2.0", note = "use `VerifierKeys`")]
pub type Limit = VerifierKeys;

impl Changes {
    /// The former name of [`Changes::Unchanged`].
    #[deprecated(since = "0.2.0", note = "use `Changes::Unchanged`")]
    #[expect(non_upper_case_globals, reason = "it was a variant")]
    pub const None: Self = Self::Unchanged;

    /// The former name of [`Changes::Changed`]. It cannot be used as a pattern.
    #[deprecated(since = "0.2.0", note = "use `Changes::Changed`")]
    #[expect(non_snake_case, reason = "it was a variant")]
    pub fn Some(changes: Vec<String>) -> Self {
        Self::Changed(changes)
    }
}

impl Links {
    /// The former name of [`Links::is_empty`].
    #[deprecated(since = "0.2.0", note = "use `is_empty`")]
    pub fn are_whole(&self) -> bool {
        self.is_empty()
    }
}
