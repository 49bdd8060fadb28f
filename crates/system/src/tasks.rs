//! The functions of these names in `tokio` and `futures`, with the work in a box.
//!
//! Each closure and `async` block has a type of its own, so the originals are compiled again for each
//! caller, with more than a hundred helper functions. These are compiled once for each type of result.

use futures::FutureExt;
use futures::future::{self, BoxFuture, JoinAll, TryJoinAll};
use tokio::task::JoinHandle;

pub fn spawn<T: Send + 'static>(work: impl Future<Output = T> + Send + 'static) -> JoinHandle<T> {
    tokio::spawn(work.boxed())
}

pub fn spawn_blocking<T: Send + 'static>(
    work: impl FnOnce() -> T + Send + 'static,
) -> JoinHandle<T> {
    let work: Box<dyn FnOnce() -> T + Send> = Box::new(work);
    tokio::task::spawn_blocking(work)
}

pub fn join_all<'a, T>(
    futures: impl IntoIterator<Item = impl Future<Output = T> + Send + 'a>,
) -> JoinAll<BoxFuture<'a, T>> {
    future::join_all(box_each(futures))
}

pub fn try_join_all<'a, T, E>(
    futures: impl IntoIterator<Item = impl Future<Output = Result<T, E>> + Send + 'a>,
) -> TryJoinAll<BoxFuture<'a, Result<T, E>>> {
    future::try_join_all(box_each(futures))
}

fn box_each<'a, T>(
    futures: impl IntoIterator<Item = impl Future<Output = T> + Send + 'a>,
) -> Vec<BoxFuture<'a, T>> {
    let mut boxes = Vec::new();
    for future in futures {
        boxes.push(future.boxed());
    }
    boxes
}

/// Runs `work` to its end on a new thread, because the caller may or may not be inside a runtime.
pub fn block_on_own_thread<T: Send>(work: impl AsyncFnOnce() -> T + Send) -> std::io::Result<T> {
    let run = || {
        let runtime = tokio::runtime::Builder::new_current_thread()
            .enable_all()
            .build()?;
        Ok(runtime.block_on(work()))
    };
    std::thread::scope(|scope| scope.spawn(run).join())
        .unwrap_or_else(|panic| std::panic::resume_unwind(panic))
}
