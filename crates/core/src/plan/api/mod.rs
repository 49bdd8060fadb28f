//! The interface between the planner and the steps: the traits that it asks, and its services.

pub(super) mod abilities;
pub(super) mod describe;
pub(super) mod fault;
pub(super) mod requirements;
