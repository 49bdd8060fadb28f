//! What a dropped call still has to do on a machine. A drop cannot wait; the run for which the call
//! was made does, before it goes on.

use futures::future::BoxFuture;
use tokio::runtime::Handle;

use crate::owner::Owner;

/// Does `work`, which has a limit of its own, on the current runtime; nothing where there is none.
pub fn leave(work: impl Future<Output = ()> + Send + 'static) {
    leave_boxed(Box::pin(work));
}

fn leave_boxed(work: BoxFuture<'static, ()>) {
    let Ok(runtime) = Handle::try_current() else {
        return;
    };
    match Owner::current() {
        Some(owner) => {
            let tasks = owner.left().clone();
            tasks.spawn_on(async move { owner.own(work).await }, &runtime);
        }
        // Outside of a run nobody waits for it.
        None => drop(runtime.spawn(work)),
    }
}

/// Waits until everything is done that calls of the current run left.
pub async fn settled() {
    if let Some(owner) = Owner::current() {
        owner.left().close();
        owner.left().wait().await;
    }
}

/// Does `work` outside of a run, then waits for what its dropped calls left.
pub async fn complete<T>(work: impl Future<Output = T>) -> T {
    let completing = async {
        let ended = work.await;
        settled().await;
        ended
    };
    Owner::new("".as_ref(), None).own(completing).await
}

#[cfg(test)]
mod tests {
    use std::path::Path;
    use std::sync::Arc;
    use std::sync::atomic::{AtomicBool, Ordering};

    use super::*;

    #[tokio::test]
    async fn what_was_left_is_waited_for_more_than_once() {
        let twice = async {
            for _ in 0..2 {
                let done = Arc::new(AtomicBool::new(false));
                let signal = done.clone();
                leave(async move {
                    tokio::task::yield_now().await;
                    signal.store(true, Ordering::Relaxed);
                });
                settled().await;
                assert!(done.load(Ordering::Relaxed));
            }
        };
        Owner::new(Path::new("/"), None).own(twice).await;
    }
}
