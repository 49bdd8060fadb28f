//! Lets the experiments of one exploration share what a step has learnt about the cluster.

use std::any::Any;
use std::sync::{Arc, Mutex};

use super::mutex::locked;

/// It holds one value. Its clones share that.
#[derive(Clone, Default)]
pub(crate) struct Memory(Arc<Mutex<Option<Arc<dyn Any + Send + Sync>>>>);

impl Memory {
    pub fn recall<T: Any + Send + Sync>(&self) -> Option<Arc<T>> {
        locked(&self.0).clone()?.downcast().ok()
    }

    pub fn store<T: Any + Send + Sync>(&self, value: Arc<T>) {
        *locked(&self.0) = Some(value);
    }

    pub fn forget(&self) {
        *locked(&self.0) = None;
    }
}
