//! What the kitchen knows of one snapshot: `.kitchen/snapshots/SUBJECT/ID/snapshot.json`.

use std::collections::BTreeMap;
use std::path::{Component, Path, PathBuf};

use banquet_sdk::names::check_instance_name;
use banquet_sdk::{Disk, Error, ErrorKind, Peer, Result};
use banquet_system::{outside, private};
use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use crate::plan::Subject;
use crate::state::{Ended, Format, NewerFormat};

pub(super) const MANIFEST: &str = "snapshot.json";

/// It is written last, and removed first. Without it a snapshot is only good for removal.
const COMPLETE: &str = "complete";

const FORMAT: u32 = Format::SNAPSHOT.version;
const LARGEST: u64 = 256 << 20;

/// The disks of a cluster or an instance at one moment.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Snapshot {
    /// Version of this file and of the disks; 0 if the file cannot be read.
    format: u32,
    /// The user's name for it. Those of `--reuse` are called `reuse:KEY`, which no user can choose.
    pub name: String,
    /// Name of the cluster or instance.
    pub subject: String,
    pub saved: Timestamp,
    /// Size of its disks, as far as the drivers know it.
    pub bytes: u64,
    /// The members that existed.
    pub members: Vec<SavedMember>,
    pub knowledge: Knowledge,
    /// Its name is the id.
    #[serde(skip)]
    pub directory: PathBuf,
    /// The message that refuses it, if a newer version wrote it.
    #[serde(skip)]
    refusal: Option<String>,
}

/// A member as it was.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct SavedMember {
    pub peer: Peer,
    pub last_action: String,
}

/// What the kitchen knew of the cluster.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Knowledge {
    pub steps: Vec<Ended>,
    /// The files `*.json` that provisioners share, such as Chef's nodes, from the cluster's directory on.
    pub shared: BTreeMap<PathBuf, String>,
}

impl Snapshot {
    /// A snapshot below `directory` that is not written yet.
    pub(super) fn new(directory: &Path, subject: &str, name: &str) -> Self {
        let directory = directory
            .join(subject)
            .join(format!("{:016x}", rand::random::<u64>()));
        Self {
            format: FORMAT,
            name: name.into(),
            subject: subject.into(),
            saved: Timestamp::now(),
            directory,
            ..Self::default()
        }
    }

    /// The file may come from an archive, so none of its names may lead out of a directory.
    pub(super) fn read(directory: PathBuf) -> Self {
        let is_sound = |it: &Self| {
            let mut names = it
                .members
                .iter()
                .map(|it| &it.peer.instance)
                .chain([&it.subject]);
            let is_below = |path: &PathBuf| {
                path.extension() == Some("json".as_ref())
                    && path
                        .components()
                        .all(|it| matches!(it, Component::Normal(_)))
            };
            names.all(|name| check_instance_name(name).is_ok())
                && it.knowledge.shared.keys().all(is_below)
        };
        let text = outside::file::read(&directory.join(MANIFEST), LARGEST).unwrap_or_default();
        let mut snapshot = Self {
            directory,
            ..serde_json::from_slice(&text)
                .ok()
                .filter(is_sound)
                .unwrap_or_default()
        };
        let checked = Format::SNAPSHOT
            .check_json(&text)
            .map_err(|newer| newer.in_file(&snapshot.directory.join(MANIFEST)))
            .and_then(|()| Format::REUSE.check_file(&snapshot.point_file()));
        snapshot.refusal = checked.err().map(|error| error.to_string());
        snapshot
    }

    /// Where a checkpoint has its reuse point.
    pub(crate) fn point_file(&self) -> PathBuf {
        self.directory.join("point.json")
    }

    /// Fails if a newer version wrote it. Such a snapshot is never restored, replaced or removed.
    pub fn check_format(&self) -> Result<()> {
        match &self.refusal {
            Some(message) => {
                Err(Error::new(ErrorKind::Config, message.clone()).hint(NewerFormat::HINT))
            }
            None => Ok(()),
        }
    }

    /// Notes it, before any disk is saved.
    pub fn write(&self) -> Result<()> {
        let writing = || {
            private::directory(&self.directory)?;
            private::replace(&self.directory.join(MANIFEST), &serde_json::to_vec(self)?)
        };
        writing().map_err(|error| {
            Error::from(error).while_doing(format!("write {}", self.directory.display()))
        })
    }

    pub(super) fn set_complete(&self, is_complete: bool) -> Result<()> {
        let mark = self.directory.join(COMPLETE);
        if is_complete {
            private::write(&mark, b"")?;
        } else if self.is_complete() {
            std::fs::remove_file(mark)?;
        }
        Ok(())
    }

    /// Whether all disks were saved, and no removal has begun.
    pub fn is_complete(&self) -> bool {
        self.directory.join(COMPLETE).exists()
    }

    /// Whether `--reuse` has saved it.
    pub fn is_checkpoint(&self) -> bool {
        self.name.starts_with("reuse:")
    }

    pub(crate) fn disk(&self, instance: &str) -> Disk {
        let snapshot = self
            .directory
            .file_name()
            .unwrap_or_default()
            .to_string_lossy()
            .into();
        Disk {
            snapshot,
            file: self.directory.join(format!("{instance}.disk")),
        }
    }

    /// Fails if it cannot be restored to `subject` as the configuration has it now.
    pub fn check(&self, subject: &Subject) -> Result<()> {
        let refuse = |why: &str| {
            Err(
                Error::new(ErrorKind::Config, format!("snapshot {} {why}", self.name))
                    .hint("Create it again."),
            )
        };
        self.check_format()?;
        if self.format != FORMAT {
            return refuse("has a manifest that cannot be read");
        }
        let drivers: BTreeMap<_, _> = subject
            .members()
            .iter()
            .map(|it| (&it.name, &it.driver.name))
            .collect();
        match self
            .members
            .iter()
            .map(|it| &it.peer)
            .find(|it| drivers.get(&it.instance) != Some(&&it.driver))
        {
            Some(Peer {
                instance, driver, ..
            }) => refuse(&format!(
                "has {instance} with driver {driver}, which the configuration has not"
            )),
            None => Ok(()),
        }
    }
}
