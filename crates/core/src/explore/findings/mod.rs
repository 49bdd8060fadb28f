//! From a broken rule to a finding.
//!
//! `judge` applies the rules to a run, and `describe` makes a suspicion of each breach. The `register` drops
//! those that `merge` explains by a known finding, and keeps the others until a copy is free. The
//! `confirmation` then tries their `variants` on new machines, and adds the `caveats`. `unrepeated` files what no
//! variant has shown again. `contract` first rules out a mistake in `--read`.

pub(super) mod caveats;
pub(super) mod confirmation;
pub(super) mod contract;
pub(super) mod describe;
pub(super) mod judge;
pub(super) mod merge;
pub(super) mod register;
pub(super) mod unrepeated;
mod variants;
