//! Helpers for work that waits or shares data between threads.

use banquet_system::tasks::spawn_blocking;

use super::error::ApiError;

/// Runs `work`, which reads files, outside of the threads that serve requests.
pub async fn blocking<T: Send + 'static>(
    work: impl FnOnce() -> Result<T, ApiError> + Send + 'static,
) -> Result<T, ApiError> {
    spawn_blocking(work).await.map_err(ApiError::internal)?
}

/// No lock of the server guards a change in several steps, so a panic leaves the data usable.
pub fn locked<T>(mutex: &std::sync::Mutex<T>) -> std::sync::MutexGuard<'_, T> {
    mutex
        .lock()
        .unwrap_or_else(std::sync::PoisonError::into_inner)
}
