//! The keys of a member's state that faults write. An action can work on an older copy of the state at
//! the same time, and neither may undo the other's changes.

use banquet_network::links::holders;

/// The member is on again, but its `start` has not run yet, or its peers lack its address.
pub(crate) const START_IS_DUE: &str = "start_is_due";

pub(super) const ALL: [&str; 2] = [holders::STATE_KEY, START_IS_DUE];
