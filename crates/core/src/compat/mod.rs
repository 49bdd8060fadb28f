//! Converts between the steps and the released types, which cannot grow.
//!
//! A plan holds released values, because programs may edit it. The layers get a step from them with
//! `Step::form`, `Step::behavior`, `Shape::behavior` and `Broken::decode`. Released functions take no
//! table of steps, so this module is their one way up to `steps`.

mod actions;
mod carrier;
mod failures;
mod faults;
mod kinds;
mod narrowed;
mod phases;
mod power;
mod stored;
#[cfg(test)]
mod tests;
mod wording;

pub(crate) use carrier::CARRIER;
pub(crate) use failures::{FailureKind, GATE_REFUSAL, STALLED, exit_code_of, has_run};
pub use kinds::ACTIONS;
pub(crate) use phases::*;
pub(crate) use wording::restore_former_wording;

pub use crate::steps::blocks::chaos::schedule::{Strike, schedule};
pub use crate::steps::blocks::chaos::shrink::Suspect;
pub use crate::steps::checks::heartbeat::asker_main;
