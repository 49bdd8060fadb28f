//! The files of the driver on the workstation: `members` has the directories of networks and machines,
//! and `files` the helpers for locks, links and versioned JSON.

pub mod files;
pub mod members;
