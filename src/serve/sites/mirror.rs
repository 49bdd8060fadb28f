//! A temporary copy of the record of a run at a site. The page and the linked report are made from
//! it, so that they have no markup of the site, and still show the run during an outage.

use std::convert::Infallible;
use std::fs::File;
use std::io::Write;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use axum::http::StatusCode;
use banquet_core::{record, timeline};
use banquet_system::scratch::Scratch;
use banquet_system::{private, tasks};
use serde::{Deserialize, Serialize};
use serde_json::json;
use tokio::sync::watch;
use tokio::time::{Instant, sleep, timeout_at};
use tokio_util::task::AbortOnDropHandle;

use super::client::{Call, parse};
use super::events::EventStream;
use super::site::Site;
use crate::report::formats::html::live::LiveRun;
use crate::serve::error::ApiError;
use crate::serve::model::{RunSummary, TimelinePiece};
use crate::serve::sse::Message;
use crate::serve::threads::{blocking, locked};

const LONGEST_FILE: u64 = 128 << 20;
const TIMELINE_PAUSE: Duration = Duration::from_secs(2);

/// A copy that has failed is begun again after this time.
const RETRY_PAUSE: Duration = Duration::from_secs(10);

/// Seconds by which JSON and other releases may round the time of an event.
const ROUNDING: f64 = 0.001;

/// The needed part of the site's answer about one run.
#[derive(Serialize, Deserialize)]
pub struct RemoteRun {
    #[serde(flatten)]
    pub summary: RunSummary,
    verdict: Option<Extent>,
}

#[derive(Serialize, Deserialize)]
struct Extent {
    /// From the first event to the last.
    seconds: f64,
}

#[derive(Clone)]
pub enum Progress {
    /// The site has events that the copy lacks.
    Behind,
    /// The run goes on, and the copy has all that the site had when it was asked.
    Current,
    Complete,
    Failed(ApiError, Instant),
}

pub struct Mirror {
    pub events: PathBuf,
    pub live: Mutex<LiveRun>,
    progress: watch::Receiver<Progress>,
    _task: AbortOnDropHandle<()>,
    _directory: Scratch,
}

impl Mirror {
    /// Begins to copy `run`, whose route is `path`, into a directory below `parent`.
    pub fn start(
        site: &Arc<Site>,
        path: &str,
        run: &RunSummary,
        parent: &Path,
    ) -> Result<Self, ApiError> {
        let directory = Scratch::below(parent).map_err(|error| {
            ApiError::internal(format!(
                "copy the record: {error}. XDG_CACHE_HOME chooses another directory"
            ))
        })?;
        let events = directory.path().join(record::EVENTS);
        let mut file = private::create(&events)?;
        let version = site.state.borrow().version.clone().unwrap_or_default();
        let header = json!({"record": record::VERSION, "run": run.id, "at": run.started, "version": version, "tested": run.tested});
        append(&mut file, format!("{header}\n").as_bytes())?;
        let stream = EventStream::new(site.clone(), format!("{path}/events"), 0)?;
        let mut timeline = TimelineCopy {
            site: site.clone(),
            path: format!("{path}/timeline"),
            file: private::create(&events.with_file_name(timeline::FILE_NAME))?,
            offset: 0,
        };
        let (sender, progress) = watch::channel(Progress::Behind);
        let copy = async move {
            let mut result = tokio::select! {
                result = copy_events(stream, file, &sender) => result,
                never = timeline.follow() => match never {},
            };
            if result.is_ok() {
                result = timeline.catch_up().await;
            }
            sender.send_replace(result.map_or_else(
                |it| Progress::Failed(it, Instant::now()),
                |()| Progress::Complete,
            ));
        };
        Ok(Self {
            live: Mutex::new(LiveRun::open(&events)?),
            events,
            progress,
            _task: AbortOnDropHandle::new(tasks::spawn(copy)),
            _directory: directory,
        })
    }

    /// Reads new events into `live` until it has all that `run` tells of, but not after `limit`.
    pub async fn catch_up(
        self: &Arc<Self>,
        run: &RemoteRun,
        limit: Duration,
    ) -> Result<Progress, ApiError> {
        let (deadline, mut changes) = (Instant::now() + limit, self.progress.clone());
        let wanted = run.verdict.as_ref().map_or(0.0, |it| it.seconds) - ROUNDING;
        loop {
            let (progress, mirror) = (changes.borrow_and_update().clone(), self.clone());
            let is_current = blocking(move || {
                let mut live = locked(&mirror.live);
                live.advance()?;
                Ok(live.verdict().seconds >= wanted)
            })
            .await?;
            if !matches!(progress, Progress::Behind) {
                return Ok(progress);
            }
            if is_current && !run.summary.status.is_final() {
                return Ok(Progress::Current);
            }
            if Instant::now() >= deadline
                || !matches!(timeout_at(deadline, changes.changed()).await, Ok(Ok(())))
            {
                return Ok(Progress::Behind);
            }
        }
    }

    pub fn needs_restart(&self) -> bool {
        matches!(&*self.progress.borrow(), Progress::Failed(error, at)
            if error.status != StatusCode::PAYLOAD_TOO_LARGE && at.elapsed() > RETRY_PAUSE)
    }
}

async fn copy_events(
    mut stream: EventStream,
    mut file: File,
    progress: &watch::Sender<Progress>,
) -> Result<(), ApiError> {
    while !stream.has_ended() {
        let mut lines = Vec::new();
        let take = |message: Message<'_>| {
            if let Message::Event(_, line) = message {
                lines.extend_from_slice(line);
                lines.push(b'\n');
            }
        };
        stream.advance(take).await?;
        if !lines.is_empty() {
            append(&mut file, &lines)?;
            progress.send_replace(Progress::Behind);
        }
    }
    Ok(())
}

struct TimelineCopy {
    site: Arc<Site>,
    path: String,
    file: File,
    offset: u64,
}

impl TimelineCopy {
    async fn follow(&mut self) -> Infallible {
        loop {
            // An error that lasts is reported by the last call, after the run.
            let _ = self.catch_up().await;
            sleep(TIMELINE_PAUSE).await;
        }
    }

    async fn catch_up(&mut self) -> Result<(), ApiError> {
        loop {
            let call = Call::get(format!("{}?offset={}", self.path, self.offset));
            let piece: TimelinePiece = parse(self.site.fetch(&call).await?.body())?;
            if piece.text.is_empty() || piece.next <= self.offset {
                return Ok(());
            }
            append(&mut self.file, piece.text.as_bytes())?;
            self.offset = piece.next;
        }
    }
}

fn append(file: &mut File, bytes: &[u8]) -> Result<(), ApiError> {
    if file.metadata()?.len() + bytes.len() as u64 > LONGEST_FILE {
        let message = format!(
            "the record is longer than {} MiB; open the run on the site's own page",
            LONGEST_FILE >> 20
        );
        return Err(ApiError::new(StatusCode::PAYLOAD_TOO_LARGE, message));
    }
    Ok(file.write_all(bytes)?)
}
