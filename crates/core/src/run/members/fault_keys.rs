//! The keys of a member's state that faults write. An action can work on an older copy of the state at
//! the same time, and neither may undo the other's changes.

use std::sync::Arc;

use banquet_sdk_tools::links::holders;
use serde_json::{Map, Value};

/// The member is on again, but its `start` has not run yet, or its peers lack its address.
pub(crate) const START_IS_DUE: &str = "start_is_due";

const ALL: [&str; 2] = [holders::STATE_KEY, START_IS_DUE];

/// Gives these keys in `values` the values that they have in `stored`.
pub(super) fn restore(stored: &Map<String, Value>, values: &mut Arc<Map<String, Value>>) {
    for key in ALL {
        if values.get(key) != stored.get(key) {
            copy_key(key, stored, Arc::make_mut(values));
        }
    }
}

/// Changes in `stored` only what differs between `before` and `after`.
pub(super) fn apply_changes(
    before: &Map<String, Value>,
    after: &Map<String, Value>,
    stored: &mut Map<String, Value>,
) {
    for key in before.keys().chain(after.keys()) {
        if before.get(key) != after.get(key) {
            copy_key(key, after, stored);
        }
    }
}

fn copy_key(key: &str, from: &Map<String, Value>, to: &mut Map<String, Value>) {
    match from.get(key) {
        Some(value) => to.insert(key.into(), value.clone()),
        None => to.shift_remove(key),
    };
}
