//! From a run to a finding. Nothing here touches a machine or a file.
//!
//! `judge` applies the rules to a run, and `describe` makes a finding of each breach, with the words of `symptoms` and
//! its `caveats`. `gathering` has the facts for its diagnosis, and `identity` compares it with `accept` and with earlier
//! runs. The `register` files it, unless `merge` explains it by a known one. `contract` has the errors for a mistake in
//! `--read`. `coverage` draws the conclusions from all experiments, and `upgrade` those for a deployment.

pub(super) mod caveats;
pub(super) mod contract;
pub(super) mod coverage;
pub(super) mod describe;
mod gathering;
mod identity;
pub(super) mod judge;
pub(super) mod merge;
pub(super) mod register;
mod symptoms;
pub(super) mod upgrade;
