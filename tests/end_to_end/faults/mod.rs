//! Faults, and the heartbeats that watch them.

pub(crate) mod addresses;
pub(crate) mod effects;
pub(crate) mod from_tests;
pub(crate) mod heartbeat;
pub(crate) mod holders;
pub(crate) mod left_in_force;
pub(crate) mod links;
pub(crate) mod over_ssh;
pub(crate) mod power;
pub(crate) mod resilience;
pub(crate) mod single_step;
pub(crate) mod stock_kernel;
pub(crate) mod undoing;
