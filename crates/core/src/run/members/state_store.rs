//! Stores the checkpoints of the copies of a member's state.

use std::sync::{Arc, Mutex, MutexGuard};

use banquet_sdk::{State, StateStore};
use banquet_system::Secrets;
use serde_json::{Map, Value};

use super::fault_keys;
use crate::run::events::secrets::learn_state;
use crate::run::mutex::locked;
use crate::state::{Error, Maker, StateFile};

/// Puts each checkpoint on disk, then before the eyes of all who only read.
pub(super) struct Store {
    pub file: StateFile,
    /// What a driver notes may be a secret from then on.
    pub secrets: Secrets,
    /// Noted in every state that does not say who made its machine.
    pub maker: Maker,
    pub current: Mutex<Arc<Map<String, Value>>>,
}

impl Store {
    pub fn current(&self) -> MutexGuard<'_, Arc<Map<String, Value>>> {
        locked(&self.current)
    }

    /// A copy of the state whose checkpoints store only its own changes. Its clones count as the same copy.
    pub fn copy(self: &Arc<Self>, writer: Writer) -> State {
        let values = self.current().clone();
        let store = Merging {
            store: self.clone(),
            last: Mutex::new(values.clone()),
            writer,
        };
        State::shared(values, Arc::new(store))
    }

    /// Goes on where the file could not be written and `is_allowed` says so.
    fn put(
        &self,
        mut values: Arc<Map<String, Value>>,
        is_allowed: impl FnOnce(&Error) -> bool,
    ) -> banquet_sdk::Result<()> {
        let before = self.current().clone();
        if !Maker::is_noted_in(&values) {
            let noted = Maker::of(&before);
            noted
                .as_ref()
                .unwrap_or(&self.maker)
                .noted_in(Arc::make_mut(&mut values));
        }
        if *before == *values {
            return Ok(());
        }
        learn_state(&self.secrets, &values, &before);
        tracing::debug!(file = ?self.file.path(), keys = ?Vec::from_iter(values.keys()), "checkpoint");
        match self.file.write(&values) {
            Err(error) if !is_allowed(&error) => return Err(error.into()),
            _ => *self.current() = values,
        }
        Ok(())
    }
}

/// Stores only the keys that have changed since its last checkpoint. An action, a fault and gossip can
/// each hold a copy of the state at the same time, and none may undo the changes of another.
struct Merging {
    store: Arc<Store>,
    last: Mutex<Arc<Map<String, Value>>>,
    writer: Writer,
}

/// Who holds a copy of the state.
#[derive(Clone, Copy)]
pub(super) enum Writer {
    /// Can create the state, and cannot write the [`fault_keys`].
    Action,
    /// Can write all keys, but only while the member exists. Gossip and modules are such writers too.
    Fault,
}

impl StateStore for Merging {
    fn save(&self, values: &Map<String, Value>) -> banquet_sdk::Result<()> {
        let mut last = locked(&self.last);
        let stored = self.store.current().clone();
        // Usually nobody else has written, and one copy serves as `last` and as the stored state.
        let copy = if **last == *values {
            last.clone()
        } else {
            Arc::new(values.clone())
        };
        let mut merged = copy.clone();
        if stored != *last {
            merged = stored.clone();
            apply_changes(&last, values, Arc::make_mut(&mut merged));
        }
        match self.writer {
            Writer::Action => restore_fault_keys(&stored, &mut merged),
            Writer::Fault if stored.is_empty() => return Ok(()),
            Writer::Fault => {}
        }
        self.store.put(merged, |_| false)?;
        *last = copy;
        Ok(())
    }
}

/// The store of a machine that is being removed: on a full disk the file still names what is gone by
/// then, which the next `destroy` looks for in vain. Of too much known nothing is lost.
pub(super) struct Fading(pub Arc<Store>);

impl StateStore for Fading {
    fn save(&self, values: &Map<String, Value>) -> banquet_sdk::Result<()> {
        self.0.put(Arc::new(values.clone()), Error::is_full)
    }
}

/// Gives the [`fault_keys`] in `values` the values that they have in `stored`.
fn restore_fault_keys(stored: &Map<String, Value>, values: &mut Arc<Map<String, Value>>) {
    for key in fault_keys::ALL {
        if values.get(key) != stored.get(key) {
            copy_key(key, stored, Arc::make_mut(values));
        }
    }
}

/// Changes in `stored` only what differs between `before` and `after`.
fn apply_changes(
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
