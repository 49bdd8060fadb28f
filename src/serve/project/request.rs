//! A run that was asked for. This is a stored format, so a new field needs a default.

use banquet_core::state::{Format, unique_id};
use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use crate::serve::model::{NewRun, Status, Strength};

/// The name in `by` for a run that no person has asked for.
pub const WEBHOOK: &str = "webhook";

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
    /// The id of the run that it repeats.
    pub repeats: Option<String>,
    /// The id of the newer push that has taken its place in the queue.
    pub replaced_by: Option<String>,
    /// From its record, which may be removed before the request is.
    pub strength: Option<Strength>,
    /// A later request with this key gets this run, and starts none.
    pub key: Option<String>,
}

/// The delivery of a webhook that has asked for a run.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Push {
    pub commit: String,
    /// A delivery with one of these keys is a repetition.
    pub keys: Vec<String>,
    /// The last status that the provider has taken, or that was given up.
    pub reported: Option<Status>,
    /// The head of the branch before the push.
    pub before: Option<String>,
    /// Why the provider does not have the current status.
    pub report_error: Option<String>,
    pub retry: Option<Retry>,
}

/// The state of a commit that git could not fetch so far.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Retry {
    /// The time of the first failure.
    pub since: Timestamp,
    pub next: Timestamp,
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
            repeats: None,
            replaced_by: None,
            strength: None,
            key: None,
        }
    }

    /// A new request for the same work.
    pub fn repetition(&self, by: &str) -> Self {
        let push = self.push.as_ref().map(|it| Push {
            commit: it.commit.clone(),
            keys: it.keys.clone(),
            ..Push::default()
        });
        Self {
            repeats: Some(self.id.clone()),
            ..Self::new(self.run.clone(), by, push)
        }
    }

    pub fn commit(&self) -> Option<&str> {
        Some(&self.push.as_ref()?.commit)
    }

    pub fn retry(&self) -> Option<&Retry> {
        self.push.as_ref()?.retry.as_ref()
    }

    pub fn set_retry(&mut self, retry: Option<Retry>) {
        if let Some(push) = &mut self.push {
            push.retry = retry;
        }
    }

    /// Whether it is the first delivery of a push.
    pub fn is_new_push(&self) -> bool {
        self.push.is_some() && self.repeats.is_none()
    }

    /// Ends a waiting run for the sake of the run `id`.
    pub fn replace_by(&mut self, id: &str) {
        (self.status, self.replaced_by) = (Status::Cancelled, Some(id.into()));
        self.set_retry(None);
    }
}
