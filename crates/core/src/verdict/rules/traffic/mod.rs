//! Decides from the counted packets whether a check has met a fault.
//!
//! `index` arranges the timeline, `dependencies` finds who uses whom, and `reach` follows the packets
//! of one check. `indirect` finds evidence beyond those, and `totals` counts the packets of each fault.

mod dependencies;
mod index;
mod indirect;
mod reach;
mod totals;

pub(super) use index::Measurements;
pub(super) use indirect::{has_tested_shutdown, has_witness, tests_bystander};
pub(super) use reach::{Finding, find_contact};
pub(crate) use totals::count_fault_packets;
