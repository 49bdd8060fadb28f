//! Chooses the work of each command and option.

pub(super) mod cluster;
pub(super) mod in_force;
pub(super) mod instance;
pub(super) mod mutation;
mod resume;
pub(super) mod shrink;
pub(super) mod single_step;
pub(super) mod strays;
pub(super) mod verify;
