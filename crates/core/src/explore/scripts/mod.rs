//! Puts the steps of a scenario and of the rules into one script, for the search or for a reproducer.
//!
//! The `writer` has the setup and the faults, and `stages` the moves of an upgrade. With `--write`, `writers` adds those.
//! `cures` has the steps of a diagnosis.

mod cures;
pub(super) mod stages;
pub(super) mod writer;
mod writers;
