//! Watches a cluster while its steps run, and writes the tracks of members and traffic to the timeline.
//!
//! The engine calls `checkpoints`, and at the end `conclusion` or `cause`. The `sampler` reads the
//! drivers' monitors, and `readiness` asks `ready`. `members` and `traffic` turn the readings into
//! changes and counts, with the owners of the `addresses`, and `units` adds what `systemd` reports.
//! Only the verdict decides what they mean.

mod addresses;
pub(crate) mod cause;
pub(crate) mod checkpoints;
pub(crate) mod conclusion;
mod members;
mod polls;
mod readiness;
mod sampler;
pub(crate) mod state;
mod systemd;
mod traffic;
pub(crate) mod units;
