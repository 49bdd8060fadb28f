//! Records which jobs have run, and which code each private copy has. These lists can be long, so they are
//! stored apart from the Compose file, which each call of Compose parses.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use banquet_sdk::{Context, Result};
use banquet_stack::compose::Lifetime;
use banquet_system::files::if_exists;
use banquet_system::private;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::manifest::Manifest;
use crate::compose::resolved::Resolved;
use crate::compose::stored_file;

/// Only a call that holds the lock of the stored Compose file may write it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Notes {
    /// The hashes of the definitions with which each job has run.
    pub jobs: BTreeMap<String, BTreeSet<String>>,
    /// The code that each copy was last given, by the name of the copy.
    pub code: BTreeMap<String, Manifest>,
}

pub fn file_path(cx: &Context) -> PathBuf {
    stored_file::file_path(cx).with_file_name("compose-notes.json")
}

/// The hash of a job's definition, in which `image` replaces its own.
pub fn hash_job(definition: &Value, image: Option<&str>) -> String {
    let mut definition = definition.clone();
    if let Some(image) = image {
        definition["image"] = image.into();
    }
    blake3::hash(definition.to_string().as_bytes()).to_string()
}

impl Notes {
    /// Does nothing unless `member` is a job. `image` is set if a converge has replaced its own.
    pub fn add_job(&mut self, resolved: &Resolved, member: &str, image: Option<&str>) {
        let service = resolved.outline.service_of(member);
        if let Some(job) = service.filter(|service| service.lifetime == Lifetime::OneShot) {
            let hash = hash_job(&resolved.printed[&job.name], image);
            self.jobs.entry(member.into()).or_default().insert(hash);
        }
    }

    /// Empty for a cluster that an earlier version has created.
    pub fn read(cx: &Context) -> Result<Self> {
        let Some(bytes) = if_exists(std::fs::read(file_path(cx)))? else {
            return Ok(Self::default());
        };
        Ok(serde_json::from_slice(&bytes).map_err(std::io::Error::from)?)
    }

    pub fn write(&self, cx: &Context) -> Result<()> {
        if *self != Self::default() {
            let bytes = serde_json::to_vec(self).map_err(std::io::Error::from)?;
            private::replace(&file_path(cx), &bytes)?;
        }
        Ok(())
    }
}
