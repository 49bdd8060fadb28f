//! Locking of the mutexes of a run.

use std::sync::{Mutex, MutexGuard, PoisonError};

/// Ignores poisoning, so that the cleanup still works after a panic.
pub(crate) fn locked<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
