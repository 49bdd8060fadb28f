//! The door of the library: converts between the released types, which cannot grow, and the typed steps.
//!
//! `door` has the released functions that take steps. They convert with `tree`, and call the layers. The
//! other files give each step, fault and block its released form.

mod actions;
mod carrier;
pub(crate) mod door;
pub(crate) mod evidence;
mod faults;
mod kinds;
mod mutation;
mod narrowed;
mod power;
pub(crate) mod stored;
#[cfg(test)]
mod tests;
pub(crate) mod tree;

pub(crate) use carrier::CARRIER;
pub use kinds::ACTIONS;

pub use crate::steps::blocks::chaos::schedule::{Strike, schedule};
pub use crate::steps::blocks::chaos::shrink::Suspect;
pub use crate::steps::checks::heartbeat::asker_main;
