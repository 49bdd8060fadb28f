//! The runs that were asked for, as files in `.kitchen/serve/requests`. Each change is stored before
//! it takes effect, so a restart finds them.

use std::collections::HashMap;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Mutex;

use axum::http::StatusCode;
use banquet_core::state::{Format, unique_id};
use banquet_sdk::names::RunId;
use banquet_sdk_tools::{files, private};
use jiff::Timestamp;
use serde::{Deserialize, Serialize};
use tokio::sync::watch;

use crate::serve::error::ApiError;
use crate::serve::model::{NewRun, Status};
use crate::serve::threads::locked;

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Request {
    format: u32,
    pub id: String,
    pub run: NewRun,
    pub by: String,
    pub queued: Timestamp,
    pub status: Status,
    /// The name of the token that has cancelled it.
    pub cancelled_by: Option<String>,
    pub error: Option<String>,
    /// Whether it may have left faults in force, or a checkout.
    pub needs_cleanup: bool,
    pub push: Option<Push>,
}

/// The delivery of a webhook that has asked for a run.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Push {
    pub commit: String,
    /// A delivery with one of these keys is a repetition.
    pub keys: Vec<String>,
    /// The last status that the provider has taken, or that was given up.
    pub reported: Option<Status>,
}

impl Request {
    pub fn new(run: NewRun, by: &str, push: Option<Push>) -> Self {
        Self {
            format: Format::REQUEST.version,
            id: unique_id(),
            run,
            by: by.into(),
            queued: Timestamp::now(),
            status: Status::Queued,
            cancelled_by: None,
            error: None,
            needs_cleanup: false,
            push,
        }
    }

    fn repeats(&self, other: &Self) -> bool {
        let pushes = self.push.as_ref().zip(other.push.as_ref());
        pushes.is_some_and(|(own, other)| own.keys.iter().any(|it| other.keys.contains(it)))
    }
}

pub struct Queue {
    directory: PathBuf,
    requests: Mutex<HashMap<String, Request>>,
    changes: watch::Sender<()>,
    /// About files that could not be read. They stay as they are.
    pub warnings: Vec<String>,
}

impl Queue {
    pub fn load(serve_directory: &Path) -> io::Result<Self> {
        let directory = serve_directory.join("requests");
        private::directory(&directory)?;
        let (mut requests, mut warnings) = (HashMap::new(), Vec::new());
        for path in files::with_extension(&directory, "json")? {
            match read(&path) {
                Ok(request) => drop(requests.insert(request.id.clone(), request)),
                Err(error) => warnings.push(format!("{} is ignored: {error}", path.display())),
            }
        }
        Ok(Self {
            directory,
            requests: Mutex::new(requests),
            changes: watch::Sender::new(()),
            warnings,
        })
    }

    /// Wakes its receiver after each change.
    pub fn subscribe(&self) -> watch::Receiver<()> {
        self.changes.subscribe()
    }

    /// Queues `request`. Returns false if it repeats an earlier delivery.
    pub fn submit(&self, request: &Request, max_queued: usize) -> Result<bool, ApiError> {
        let mut requests = locked(&self.requests);
        if requests.values().any(|it| request.repeats(it)) {
            return Ok(false);
        }
        if requests
            .values()
            .filter(|it| it.status == Status::Queued)
            .count()
            >= max_queued
        {
            let message = format!("the queue is full: {max_queued} runs wait");
            return Err(ApiError::new(StatusCode::TOO_MANY_REQUESTS, message));
        }
        self.store(request)
            .map_err(|error| ApiError::internal(format!("store the request: {error}")))?;
        requests.insert(request.id.clone(), request.clone());
        self.changes.send_replace(());
        Ok(true)
    }

    pub fn get(&self, id: &str) -> Option<Request> {
        locked(&self.requests).get(id).cloned()
    }

    /// The requests that `wanted` accepts, the oldest first.
    pub fn select(&self, wanted: impl Fn(&Request) -> bool) -> Vec<Request> {
        let mut found: Vec<Request> = locked(&self.requests)
            .values()
            .filter(|it| wanted(it))
            .cloned()
            .collect();
        found.sort_by_key(|it| it.queued);
        found
    }

    /// When each request was queued, by its id.
    pub fn times(&self) -> HashMap<String, Timestamp> {
        let requests = locked(&self.requests);
        requests
            .values()
            .map(|it| (it.id.clone(), it.queued))
            .collect()
    }

    /// Changes a request and stores it. After an error, the change holds until the server ends.
    pub fn update<T>(&self, id: &str, change: impl FnOnce(&mut Request) -> T) -> io::Result<T> {
        let mut requests = locked(&self.requests);
        let request = requests.get_mut(id).ok_or(io::ErrorKind::NotFound)?;
        let result = change(request);
        self.changes.send_replace(());
        self.store(request).map(|()| result)
    }

    /// Forgets the requests that `is_obsolete` accepts. One that cannot be removed stays.
    pub fn prune(&self, is_obsolete: impl Fn(&Request) -> bool) {
        let is_removed =
            |it: &Request| is_obsolete(it) && files::remove_if_exists(&self.path(&it.id)).is_ok();
        locked(&self.requests).retain(|_, it| !is_removed(it));
    }

    fn path(&self, id: &str) -> PathBuf {
        self.directory.join(format!("{id}.json"))
    }

    fn store(&self, request: &Request) -> io::Result<()> {
        // `git clean` may have removed it.
        private::directory(&self.directory)?;
        private::replace(&self.path(&request.id), &serde_json::to_vec(request)?)
    }
}

fn read(path: &Path) -> io::Result<Request> {
    let json = std::fs::read(path)?;
    Format::REQUEST.check_json(&json)?;
    let request: Request = serde_json::from_slice(&json)?;
    // The id names directories that the server removes.
    let is_safe = RunId::parse(&request.id).is_ok();
    if !is_safe || path.file_stem().is_none_or(|it| it != request.id.as_str()) {
        return Err(io::Error::other("its id is not its name"));
    }
    Ok(request)
}
