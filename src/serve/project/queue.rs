//! The runs that were asked for, as files in `.kitchen/serve/requests`. Each change is stored before
//! it takes effect, so a restart finds them.

use std::collections::HashMap;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Mutex;

use axum::http::StatusCode;
use banquet_core::state::Format;
use banquet_sdk::names::RunId;
use banquet_system::{files, private};
use jiff::Timestamp;
use tokio::sync::watch;

use super::admission::{Admission, admit};
use super::request::{Request, Retry};
use crate::serve::error::ApiError;
use crate::serve::threads::locked;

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

    /// Returns the id of the run for `request`, or `None` if it is a delivery that needs none.
    pub fn submit(&self, request: &Request, max_queued: usize) -> Result<Option<String>, ApiError> {
        let mut requests = locked(&self.requests);
        if let Some(id) = find_original(&requests, request)? {
            return Ok(Some(id));
        }
        let mut known = Vec::from_iter(requests.values());
        known.sort_by_key(|it| it.queued);
        let changed = match admit(request, &known, max_queued) {
            Admission::Ignore => return Ok(None),
            Admission::Full => {
                let message = format!("the queue is full: {max_queued} runs wait");
                return Err(ApiError::new(StatusCode::TOO_MANY_REQUESTS, message));
            }
            Admission::Hasten(id) => {
                let (mut waiting, now) = (requests[&id].clone(), Timestamp::now());
                waiting.set_retry(waiting.retry().map(|_| Retry {
                    since: now,
                    next: now,
                }));
                vec![waiting]
            }
            Admission::Queue { repeats, replaces } => {
                let mut changed = vec![request.clone()];
                changed[0].repeats = repeats;
                for mut outdated in replaces.iter().map(|id| requests[id].clone()) {
                    outdated.replace_by(&request.id);
                    changed.push(outdated);
                }
                changed
            }
        };
        let id = changed[0].id.clone();
        self.changes.send_replace(());
        for request in changed {
            self.store(&request)
                .map_err(|error| ApiError::internal(format!("store the request: {error}")))?;
            requests.insert(request.id.clone(), request);
        }
        Ok(Some(id))
    }

    /// The id of the run that was queued with the key of `request`.
    pub fn find_original(&self, request: &Request) -> Result<Option<String>, ApiError> {
        find_original(&locked(&self.requests), request)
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
        files::replace_durably(&self.path(&request.id), &serde_json::to_vec(request)?)
    }
}

fn find_original(
    known: &HashMap<String, Request>,
    request: &Request,
) -> Result<Option<String>, ApiError> {
    match known
        .values()
        .find(|it| it.key.is_some() && it.key == request.key)
    {
        Some(it) if it.run != request.run || it.repeats != request.repeats => {
            Err(ApiError::conflict(format!(
                "this Idempotency-Key belongs to a different request, the run {}",
                it.id
            )))
        }
        found => Ok(found.map(|it| it.id.clone())),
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
