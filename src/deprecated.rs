//! The modules that version 0.1.0 had in this crate. docs/upgrading.md lists what has changed in them.

/// Moved to [`banquet_core::config`].
#[deprecated(since = "0.2.0", note = "use `banquet_core::config`")]
pub mod config {
    pub use banquet_core::config::*;
}

/// Moved to [`banquet_core::leftovers`].
#[deprecated(since = "0.2.0", note = "use `banquet_core::leftovers`")]
pub mod leftovers {
    pub use banquet_core::leftovers::*;
    pub use banquet_core::leftovers::{Class as Standing, Outcome as Fate, remove as sweep};
}

/// Moved to [`banquet_core::matrix`].
#[deprecated(since = "0.2.0", note = "use `banquet_core::matrix`")]
pub mod matrix {
    pub use banquet_core::matrix::*;

    /// The former name of [`actions`](banquet_core::matrix::actions). `ACTIONS` includes the blocks.
    pub mod reference {
        pub use banquet_core::matrix::actions::{ACTIONS, Form};
    }
}

/// Moved to [`banquet_core::plan`].
#[deprecated(since = "0.2.0", note = "use `banquet_core::plan`")]
pub mod plan {
    pub use banquet_core::plan::*;

    /// The first word of a step with this action.
    pub fn word(action: &banquet_core::matrix::Action) -> &'static str {
        action.kind().word()
    }
}

/// Moved to [`banquet_core::run`].
#[deprecated(since = "0.2.0", note = "use `banquet_core::run`")]
pub mod run {
    pub use banquet_core::run::*;
}

/// Moved to [`banquet_core::state`].
#[deprecated(since = "0.2.0", note = "use `banquet_core::state`")]
pub mod state {
    pub use banquet_core::state::*;
}
