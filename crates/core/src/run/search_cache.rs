//! Lets the experiments of one exploration share what a step has learnt about the cluster.

use std::any::Any;
use std::sync::{Arc, Mutex};

use super::mutex::locked;

/// It holds one value, which its clones share. The value has any type, because the engine must not depend on steps.
#[derive(Clone, Default)]
pub(crate) struct SearchCache(Arc<Mutex<Option<Arc<dyn Any + Send + Sync>>>>);

impl SearchCache {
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
