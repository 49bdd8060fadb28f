//! Tracks the faults that one test has requested with `kitchen step`.
//!
//! The ledger registers a fault here when it stores it, before it is set. So a fault that was
//! interrupted half way is undone with the others.

use std::sync::{Arc, Mutex};

use crate::run::mutex::locked;

tokio::task_local! {
    static CURRENT: RequestedFaults;
}

/// Clones share their lists.
#[derive(Clone, Debug, Default)]
pub(crate) struct RequestedFaults {
    /// The numbers of the faults in the ledger.
    ids: Arc<Mutex<Vec<u64>>>,
    /// Names of instances. A `recreate` leaves the ledger before its new machine is set up.
    recreated: Arc<Mutex<Vec<String>>>,
}

impl RequestedFaults {
    /// Those of the test whose request is being executed, if any.
    pub fn current() -> Option<Self> {
        CURRENT.try_with(Clone::clone).ok()
    }

    /// Runs `work` on behalf of the test.
    pub async fn track<T>(&self, work: impl Future<Output = T>) -> T {
        CURRENT.scope(self.clone(), work).await
    }

    pub fn add(&self, id: u64) {
        locked(&self.ids).push(id);
    }

    pub fn add_recreated(&self, instance: &str) {
        locked(&self.recreated).push(instance.to_owned());
    }

    pub fn has_recreated(&self, instance: &str) -> bool {
        locked(&self.recreated).iter().any(|name| name == instance)
    }

    /// Includes those that have been undone.
    pub fn ids(&self) -> Vec<u64> {
        locked(&self.ids).clone()
    }
}
