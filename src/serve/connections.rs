//! The open connections. If there are too many, the one that has been idle longest makes room.

use std::collections::HashMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::task::{AbortHandle, Id, JoinSet};
use tokio::time::Instant;

use super::threads::locked;

/// An event stream also has its record open, and many systems allow 1,024 files.
pub const MOST_STREAMS: usize = 400;

/// Streams leave room for probes and other requests. Further clients wait in the kernel's backlog.
const MOST_CONNECTIONS: usize = MOST_STREAMS + 50;

/// A new client has at least this time for its request.
const SHORTEST_IDLE: Duration = Duration::from_millis(250);

/// Since when the server has waited for the client of a connection. `None` while it answers.
#[derive(Clone)]
pub struct Activity(Arc<Mutex<Option<Instant>>>);

/// Keeps a connection from being closed as idle.
pub struct Busy(Activity);

impl Activity {
    pub fn begin_answer(&self) -> Busy {
        *locked(&self.0) = None;
        Busy(self.clone())
    }
}

impl Drop for Busy {
    fn drop(&mut self) {
        *locked(&self.0.0) = Some(Instant::now());
    }
}

/// Dropping it closes all connections.
#[derive(Default)]
pub struct Connections {
    tasks: JoinSet<()>,
    open: HashMap<Id, (Activity, AbortHandle)>,
}

impl Connections {
    /// Waits for room, and serves a connection in a task of its own.
    pub async fn add<F: Future<Output = ()> + Send + 'static>(
        &mut self,
        serve: impl FnOnce(Activity) -> F,
    ) {
        while let Some(ended) = self.tasks.try_join_next_with_id() {
            self.open
                .remove(&ended.map_or_else(|it| it.id(), |it| it.0));
        }
        while self.open.len() >= MOST_CONNECTIONS {
            self.close_longest_idle();
            let ended = tokio::time::timeout(SHORTEST_IDLE / 5, self.tasks.join_next_with_id());
            if let Ok(Some(ended)) = ended.await {
                self.open
                    .remove(&ended.map_or_else(|it| it.id(), |it| it.0));
            }
        }
        let activity = Activity(Arc::new(Mutex::new(Some(Instant::now()))));
        let task = self.tasks.spawn(serve(activity.clone()));
        self.open.insert(task.id(), (activity, task));
    }

    pub fn close_longest_idle(&self) {
        let idle = self
            .open
            .values()
            .filter_map(|(activity, task)| Some(((*locked(&activity.0))?, task)));
        if let Some((since, task)) = idle.min_by_key(|it| it.0)
            && since.elapsed() >= SHORTEST_IDLE
        {
            task.abort();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn idle_connections_make_room_and_busy_ones_stay() {
        let (mut connections, streams, started) =
            (Connections::default(), Arc::new(()), Instant::now());
        for number in 0..MOST_CONNECTIONS + 100 {
            let serve = |activity: Activity| {
                let held =
                    (number < MOST_STREAMS).then(|| (activity.begin_answer(), streams.clone()));
                async move {
                    let _held = held;
                    std::future::pending::<()>().await;
                }
            };
            connections.add(serve).await;
        }
        assert_eq!(Arc::strong_count(&streams), MOST_STREAMS + 1);
        assert_eq!(started.elapsed(), 2 * SHORTEST_IDLE);
    }
}
