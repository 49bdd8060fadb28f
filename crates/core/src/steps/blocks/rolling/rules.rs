//! The value of a `rolling` block, and its pace.

use serde::Serialize;

use crate::matrix::Window;

#[derive(Serialize)]
pub(crate) struct Rolling {
    /// The number of children that undo a turn. They follow the turns, the last one first.
    pub back_count: usize,
    pub rules: Rollout,
}

/// The block of a turn has the name of its suite.
#[derive(Clone, Debug, Default, Serialize)]
pub(crate) struct Rollout {
    /// So many turns run at once.
    pub max_unavailable: usize,
    /// So many turns must pass before the others begin.
    pub canary: usize,
    /// So many members outside of a turn must be `ready` when a turn begins.
    pub min_in_service: usize,
    /// When a turn may begin. None: at any time.
    pub window: Option<Window>,
}
