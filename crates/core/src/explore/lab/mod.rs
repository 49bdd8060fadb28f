//! Runs scripts on copies of the cluster.
//!
//! The `template` makes a kitchen file of a script, without its `secrets` if that is a reproducer. A `copy` runs it,
//! the `record` stores the run, and the `trace` and `output` keep what the rules and findings need. `capacity`
//! decides how many copies run, and measures the load.

pub(super) mod capacity;
pub(super) mod copy;
pub(super) mod output;
pub(super) mod record;
mod secrets;
pub(super) mod template;
pub(super) mod trace;
