//! Faults: what steps break on purpose. A fault is noted in the [ledger](super::fault::ledger) before it is
//! set, and undone at the end of the run or by the next command.

pub(crate) mod address_book;
mod addresses;
mod chaos;
mod choice;
mod command;
mod destroyed;
mod disk;
pub(crate) mod ledger;
mod links;
mod power;
mod report;
pub(crate) mod requested;
mod rules;
mod set;
mod undo;

pub(super) use chaos::chaos;
pub(super) use choice::groups as choose_groups;
pub(super) use command::{abandon, none_outlives};
pub(super) use destroyed::{lost, unlink};
pub(super) use links::{cover_new_addresses, relink_all};
pub(super) use power::{powered, rejoin_after_reinstall, rejoin_after_update, status};
pub(super) use set::fault_step;
pub(super) use undo::{
    heal_step, nothing_to_heal, undo_all, undo_earlier, undo_faults_of, undo_requested,
    warn_of_held,
};
