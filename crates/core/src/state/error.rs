//! What can be wrong with `.kitchen/`.

use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};

/// Who works on a cluster or an instance.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Holder {
    pub pid: u32,
    /// The command's word (`test`).
    pub command: String,
    /// When it began, in local time.
    pub since: String,
    /// The id of its run, if it has one.
    #[serde(default)]
    pub run: Option<String>,
}

/// A fault of `.kitchen/`.
#[derive(Debug, thiserror::Error)]
#[allow(missing_docs, reason = "the messages say it")]
pub enum Error {
    #[error("read {}: {source}", path.display())]
    Unreadable {
        path: PathBuf,
        source: std::io::Error,
    },
    #[error("write {}: {source}", path.display())]
    Unwritable {
        path: PathBuf,
        source: std::io::Error,
    },
    #[error("{} is no state file: {reason}", path.display())]
    Broken { path: PathBuf, reason: String },
    #[error("{name} is in use by {}", who(.holder.as_ref()))]
    Held {
        name: String,
        holder: Option<Holder>,
    },
}

/// A file has a format that this program does not know.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("it has format {found}, and the newest format that this kitchen knows is {known}")]
pub struct NewerFormat {
    pub(super) found: String,
    pub(super) known: u32,
}

impl NewerFormat {
    /// What the user can do about it.
    pub const HINT: &str =
        "A newer version of the kitchen wrote this file, so it is left as it is. Use that version.";

    /// The error of reading the file at `path`.
    pub(crate) fn in_file(self, path: &Path) -> Error {
        Error::unreadable(path, self.into())
    }

    /// Whether `error` was made from a `NewerFormat`.
    pub(crate) fn is_cause_of(error: &io::Error) -> bool {
        error
            .get_ref()
            .is_some_and(|cause| cause.downcast_ref::<Self>().is_some())
    }
}

impl From<NewerFormat> for io::Error {
    fn from(newer: NewerFormat) -> Self {
        Self::new(io::ErrorKind::Unsupported, newer)
    }
}

fn who(holder: Option<&Holder>) -> String {
    holder.map_or("another process".into(), Holder::to_string)
}

impl std::fmt::Display for Holder {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let Self {
            pid,
            command,
            since,
            ..
        } = self;
        write!(f, "process {pid} (kitchen {command}, since {since})")
    }
}

impl Error {
    pub(super) fn unreadable(path: &Path, source: io::Error) -> Self {
        let path = path.into();
        Self::Unreadable { path, source }
    }

    pub(super) fn broken(path: &Path, reason: impl std::fmt::Display) -> Self {
        let (path, reason) = (path.into(), reason.to_string());
        Self::Broken { path, reason }
    }

    pub(super) fn unwritable(path: &Path, source: std::io::Error) -> Self {
        Self::Unwritable {
            path: path.into(),
            source,
        }
    }

    /// Adds `path` to the error of a write, for callers that return [`io::Error`].
    pub(crate) fn name_written(path: &Path, source: io::Error) -> io::Error {
        io::Error::new(source.kind(), Self::unwritable(path, source))
    }

    /// Whether a disk has no room left.
    pub fn is_full(&self) -> bool {
        matches!(self, Self::Unwritable { source, .. }
            if matches!(source.kind(), ErrorKind::StorageFull | ErrorKind::QuotaExceeded))
    }

    /// Whether a newer version wrote the file. It is not damaged, and must be left as it is.
    pub fn is_newer_format(&self) -> bool {
        matches!(self, Self::Unreadable { source, .. } if NewerFormat::is_cause_of(source))
    }

    /// What to do, each a sentence.
    pub fn hints(&self) -> Vec<String> {
        let hint = match self {
            _ if self.is_newer_format() => NewerFormat::HINT.into(),
            Self::Broken { path, .. } => format!(
                "Mend {} by hand, or run `kitchen destroy`: it finds the machine by its labels and \
                 moves the file aside.",
                path.display()
            ),
            Self::Held { .. } => "Wait for it with --wait, or end that process.".into(),
            Self::Unwritable { .. } if self.is_full() => {
                "Make room on the disk of the .kitchen directory; `kitchen destroy` needs none."
                    .into()
            }
            Self::Unwritable { .. } | Self::Unreadable { .. } => {
                "Check the owner and the mode of the .kitchen directory.".into()
            }
        };
        vec![hint]
    }
}

impl From<Error> for banquet_sdk::Error {
    fn from(error: Error) -> Self {
        let mut converted = Self::machine(error.to_string());
        if error.is_newer_format() {
            // Like a wrong configuration, it does not go away in a second run.
            converted.kind = banquet_sdk::ErrorKind::Config;
        }
        converted.hints = error.hints();
        converted
    }
}
