//! The files in a run's directory through which another process answers and stops the run.

use std::io;
use std::path::{Path, PathBuf};

use banquet_system::files::create_new;

use crate::event::Decision;

/// The run polls these files. Only the owner of `.kitchen` can write them.
#[derive(Clone, Debug)]
pub struct Inbox {
    directory: PathBuf,
}

/// How soon a run must end.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StopRequest {
    /// The run undoes its faults and cleans up, as it does after one ctrl-C.
    InOrder,
    /// The run ends without waiting, as it does after a second ctrl-C.
    AtOnce,
}

impl Inbox {
    /// The inbox of the run whose record is in `directory`.
    pub fn new(directory: &Path) -> Self {
        Self {
            directory: directory.into(),
        }
    }

    /// Stores the answer to a question. Returns false if it has one already.
    pub fn decide(&self, approval: u32, decision: &Decision) -> io::Result<bool> {
        create_new(
            &self.approval_path(approval),
            &serde_json::to_vec(decision)?,
        )
    }

    /// The stored answer to a question.
    pub fn decision(&self, approval: u32) -> Option<Decision> {
        serde_json::from_slice(&std::fs::read(self.approval_path(approval)).ok()?).ok()
    }

    /// Asks the run to end. Returns false if it was asked so before.
    pub fn request_stop(&self, request: StopRequest) -> io::Result<bool> {
        create_new(&self.stop_path(request), b"")
    }

    /// Whether the run was asked to end in this way.
    pub fn has_stop_request(&self, request: StopRequest) -> bool {
        self.stop_path(request).exists()
    }

    fn approval_path(&self, approval: u32) -> PathBuf {
        self.directory.join(format!("approval-{approval}.json"))
    }

    fn stop_path(&self, request: StopRequest) -> PathBuf {
        self.directory.join(match request {
            StopRequest::InOrder => "stop",
            StopRequest::AtOnce => "stop-at-once",
        })
    }
}
