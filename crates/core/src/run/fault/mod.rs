//! Faults: what steps break on purpose. A fault is noted in the [ledger](super::fault::ledger) before it is
//! set, and undone at the end of the run or by the next command.

pub(crate) mod address_book;
mod addresses;
mod busiest;
mod choice;
pub(super) mod command;
mod container_starts;
mod destroyed;
pub(crate) mod entry;
mod flushes;
pub(super) mod holders;
pub(crate) mod ledger;
pub(crate) mod link_effect;
pub(super) mod links;
pub(super) mod power;
pub(super) mod proof;
pub(super) mod recreation;
mod report;
pub(crate) mod requested;
pub(super) mod restarts;
mod rules;
mod set;
pub(super) mod shutdown;
mod sites;
pub(super) mod switch;
mod undo;

pub(super) use choice::groups as choose_groups;
pub(super) use destroyed::{lost, unlink};
pub(super) use links::{cover_new_addresses, relink_all};
pub(super) use power::{
    powered, rejoin_after_reinstall, rejoin_after_update, rejoin_after_upgrade, status,
};
pub(super) use set::set_fault;
pub(super) use sites::{abandon, none_outlives};
pub(super) use undo::{
    nothing_to_heal, undo, undo_all, undo_earlier, undo_faults_of, undo_requested, warn_of_held,
};
