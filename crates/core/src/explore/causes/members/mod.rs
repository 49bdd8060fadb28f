//! Causes in the way that a member starts, stops and keeps its files.

pub(super) mod data_outside_volume;
pub(super) mod dead_thread;
pub(super) mod endless_shutdown;
pub(super) mod exit_with_server;
pub(super) mod gives_up_at_start;
pub(super) mod ignored_signal;
pub(super) mod stale_lock;
pub(super) mod torn_file;
