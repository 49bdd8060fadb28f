//! Causes that an upgrade shows.

pub(super) mod exit_with_open_requests;
pub(super) mod incompatible_data;
pub(super) mod interrupted_migration;
pub(super) mod lost_volume;
pub(super) mod start_before_migration;
