//! Finds obstacles and gaps in a task before anything runs. `check` calls most of the others.

pub(super) mod approvals;
pub(super) mod check;
pub(super) mod expressions;
pub(super) mod gaps;
pub(super) mod hosts;
pub(super) mod living;
pub(super) mod maker;
pub(super) mod negations;
pub(super) mod networks;
pub(super) mod screening;
pub(super) mod snapshot;
pub(super) mod uncertain;
pub(super) mod workstation;
