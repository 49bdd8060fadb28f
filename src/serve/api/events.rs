//! The server-sent events of a run. Each client reads the record at its own pace, so a slow one
//! holds up neither the run nor another client, and needs only its buffers.

use std::io;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant, SystemTime};

use axum::body::Body;
use axum::extract::{Path, State};
use axum::http::{HeaderMap, header};
use axum::response::{IntoResponse, Response};
use banquet_core::record::{Entry, Follower};

use crate::serve::connections::MOST_STREAMS;
use crate::serve::error::ApiError;
use crate::serve::headers::last_event_id;
use crate::serve::model::Status;
use crate::serve::project::Project;
use crate::serve::server::Server;
use crate::serve::sse::{COMMENT, MEDIA_TYPE, Message};
use crate::serve::threads::blocking;

const POLL_MILLISECONDS: u32 = 50;

/// Proxies close a connection that is silent for long.
const KEEP_ALIVE: Duration = Duration::from_secs(15);

/// The bytes that are read before other tasks get their turn.
const PIECE: usize = 64 << 10;

pub async fn stream(
    State(server): State<Arc<Server>>,
    Path((project, id)): Path<(String, String)>,
    headers: HeaderMap,
) -> Result<impl IntoResponse, ApiError> {
    let project = server.project(&project)?;
    let last_seen = last_event_id(&headers)?;
    let subscription = Subscription {
        _slot: StreamSlot::take(&server)?,
        project,
        id,
        last_seen,
        record: None,
        final_status: None,
        has_ended: false,
    };
    if subscription.status().await? == Status::Unreadable {
        subscription.project.readable_record(&subscription.id)?;
    }
    let pieces = futures::stream::try_unfold(subscription, async |mut subscription| {
        io::Result::Ok(
            subscription
                .next_piece()
                .await?
                .map(|it| (it, subscription)),
        )
    });
    Ok(respond(Body::from_stream(pieces)))
}

pub fn respond(events: Body) -> Response {
    // The second header keeps nginx from holding events back.
    let headers = [
        (header::CONTENT_TYPE.as_str(), MEDIA_TYPE),
        ("x-accel-buffering", "no"),
    ];
    (headers, events).into_response()
}

struct Subscription {
    _slot: StreamSlot,
    project: Arc<Project>,
    id: String,
    last_seen: u64,
    /// None while the run is queued.
    record: Option<(Entry, Follower)>,
    /// Once it is set, the record grows no more.
    final_status: Option<Status>,
    has_ended: bool,
}

impl Subscription {
    async fn next_piece(&mut self) -> io::Result<Option<Vec<u8>>> {
        let since = Instant::now();
        while !self.has_ended {
            let (piece, is_at_end) = self.read()?;
            if !piece.is_empty() {
                return Ok(Some(piece));
            }
            if !is_at_end {
                tokio::task::yield_now().await;
            } else if let Some(status) = self.final_status {
                self.has_ended = true;
                let mut end = Vec::new();
                Message::End(status).append_to(&mut end);
                return Ok(Some(end));
            } else if since.elapsed() > KEEP_ALIVE {
                return Ok(Some(COMMENT.into()));
            } else {
                self.wait(since).await?;
            }
        }
        Ok(None)
    }

    /// The next events, and whether they are all for now. It reads little, and mostly from the
    /// page cache, so handing it to another thread would cost more than it saves.
    fn read(&mut self) -> io::Result<(Vec<u8>, bool)> {
        if self.record.is_none()
            && let Some(entry) = self.project.record(&self.id)
        {
            let follower = Follower::open(&entry.events())?;
            self.record = Some((entry, follower));
        }
        let (mut piece, mut length) = (Vec::new(), 0);
        while let Some((_, follower)) = &mut self.record
            && let Some((number, line)) = follower.next_line()?
        {
            if number > self.last_seen {
                Message::Event(number, line).append_to(&mut piece);
            }
            length += line.len();
            if length >= PIECE {
                return Ok((piece, false));
            }
        }
        Ok((piece, true))
    }

    /// Waits for the next poll. If nothing has come `since`, it also looks whether the run has ended.
    async fn wait(&mut self, since: Instant) -> io::Result<()> {
        let is_quiet = since.elapsed().as_millis() >= POLL_MILLISECONDS.into();
        if is_quiet
            && !self
                .record
                .as_ref()
                .is_some_and(|(entry, _)| entry.is_open())
        {
            let status = self
                .status()
                .await
                .map_err(|it| io::Error::other(it.error))?;
            self.final_status = status.is_final().then_some(status);
        }
        if self.final_status.is_none() {
            // All clients wake at the same moment, which saves most wake-ups of the process.
            let now = SystemTime::UNIX_EPOCH
                .elapsed()
                .unwrap_or_default()
                .subsec_millis();
            let pause = POLL_MILLISECONDS - now % POLL_MILLISECONDS;
            tokio::time::sleep(Duration::from_millis(pause.into())).await;
        }
        Ok(())
    }

    fn status(&self) -> impl Future<Output = Result<Status, ApiError>> + use<> {
        let (project, id) = (self.project.clone(), self.id.clone());
        blocking(move || Ok(project.summary(&id)?.status))
    }
}

/// Counts a client that follows a run, here or at a site.
pub struct StreamSlot(Arc<Server>);

impl StreamSlot {
    pub fn take(server: &Arc<Server>) -> Result<Self, ApiError> {
        let others = server.metrics.event_streams.fetch_add(1, Ordering::Relaxed);
        let slot = Self(server.clone());
        if others >= MOST_STREAMS {
            return Err(ApiError::unavailable(format!(
                "{MOST_STREAMS} clients already follow runs"
            )));
        }
        Ok(slot)
    }
}

impl Drop for StreamSlot {
    fn drop(&mut self) {
        self.0.metrics.event_streams.fetch_sub(1, Ordering::Relaxed);
    }
}
