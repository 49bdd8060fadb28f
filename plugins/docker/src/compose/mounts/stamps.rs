//! Records the size and time of each file that a copy has received. That shows which files the user has edited since,
//! and which ones a service has written, without reading any.

use std::collections::BTreeMap;
use std::fs::{self, Metadata};
use std::path::{Path, PathBuf};
use std::time::{SystemTime, UNIX_EPOCH};

use banquet_helper::copy_protocol::{is_listable, stamp_file};
use banquet_sdk::{Context, Result};
use banquet_stack::compose::Outline;
use banquet_stack::release::OWN_DIRECTORIES;
use banquet_system::files::{if_exists, walk};
use banquet_system::{os, private, versioned};
use futures::future::BoxFuture;
use serde::{Deserialize, Serialize};

use super::copies::Copies;
use super::policy::{Policy, Source};
use super::workstation;
use crate::compose::stored_file::file_path;
use crate::engine::client::blocking;

const FORMAT: u64 = 1;

/// By the path below the source, with `/`. It is empty if the source is a file itself.
pub type Files = BTreeMap<String, Stamp>;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Stamp {
    /// The result of [`stamp_file`], which an unchanged copy of the file has too.
    pub shared: u64,
    /// The fraction of the second of its last change, in nanoseconds.
    pub nanos: u32,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_executable: bool,
}

/// The record of one copy.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct Stamps {
    /// The paths below the source that the copy does not follow.
    pub excluded: Vec<PathBuf>,
    pub files: Files,
    /// The last time at which each file was replaced or removed in the copy.
    pub refreshed: BTreeMap<String, SystemTime>,
}

fn directory(cx: &Context) -> PathBuf {
    file_path(cx).with_file_name("compose-stamps")
}

fn record_path(cx: &Context, source: &Source) -> PathBuf {
    directory(cx).join(source.copy_name())
}

impl Stamps {
    /// Whether a copy of a path has no record. Its code then follows the member's release, by the content of the files.
    pub fn are_missing(cx: &Context, copies: &Copies) -> bool {
        let mut sources = copies.complete.iter().map(|copy| &copy.source);
        sources.any(|source| source.path().is_some() && !record_path(cx, source).exists())
    }

    /// Records the paths that are about to be copied. It can run beside the copier.
    pub fn record_new<'a>(
        cx: &'a Context,
        policy: &Policy,
        outline: &Outline,
        copies: &Copies,
    ) -> BoxFuture<'a, Result<()>> {
        let mut sources = policy.sources_to_copy(outline);
        sources
            .retain(|source| copies.locate(source).is_none() && !copies.special.contains(source));
        let own = workstation::find_root()
            .into_iter()
            .chain([cx.kitchen_dir.clone()]);
        let mut excluded: Vec<PathBuf> = own.map(|path| policy.resolve(&path)).collect();
        excluded.extend(policy.listed_paths());
        let empty = policy.options.empty.iter();
        let others = empty
            .flat_map(|entry| policy.resolve_entry(entry, outline))
            .chain(copies.complete.iter().map(|copy| copy.source.clone()));
        excluded.extend(others.filter_map(|source| Some(source.path()?.to_owned())));
        Box::pin(async move {
            for source in &sources {
                let Some(path) = source.path() else {
                    continue;
                };
                let mut stamps = Self {
                    excluded: excluded.clone(),
                    ..Self::default()
                };
                stamps.files = stamps.scan(path).await?;
                stamps.write(cx, source)?;
            }
            Ok(())
        })
    }

    pub fn read(cx: &Context, source: &Source) -> Result<Option<Self>> {
        let path = record_path(cx, source);
        let Some(bytes) = if_exists(fs::read(&path))? else {
            return Ok(None);
        };
        let json = serde_json::from_slice(&bytes).map_err(std::io::Error::from)?;
        versioned::check_format(&path, &json, FORMAT)?;
        Ok(serde_json::from_value(json).map_err(std::io::Error::from)?)
    }

    pub fn write(&self, cx: &Context, source: &Source) -> Result<()> {
        private::directory(&directory(cx))?;
        let bytes = versioned::to_json(FORMAT, self).map_err(std::io::Error::from)?;
        Ok(private::replace(&record_path(cx, source), &bytes)?)
    }

    pub fn remove_all(cx: &Context) -> Result<()> {
        if_exists(fs::remove_dir_all(directory(cx)))?;
        Ok(())
    }

    /// The files at `root` as they are now. Those that this user cannot list are a service's data, and are left out.
    pub async fn scan(&self, root: &Path) -> Result<Files> {
        let root = root.to_owned();
        let mut excluded = self.excluded.clone();
        // The user's project may be inside of a directory that is left out of other copies.
        excluded.retain(|path| path.starts_with(&root));
        blocking(move || scan(&root, &excluded)).await
    }
}

fn scan(root: &Path, excluded: &[PathBuf]) -> Files {
    let is_excluded = |path: &Path| excluded.iter().any(|other| other == path);
    if is_excluded(root) {
        return Files::new();
    }
    if let Some(file) = root.metadata().ok().filter(Metadata::is_file) {
        return Files::from([(String::new(), take_stamp(root, &file))]);
    }
    let entries = walk(root, |entry| {
        !OWN_DIRECTORIES
            .iter()
            .any(|name| entry.file_name() == *name)
            && !is_excluded(entry.path())
    });
    let files = entries.flatten().filter_map(|entry| {
        let name = entry.path().strip_prefix(root).ok()?;
        let metadata = entry.metadata().ok()?;
        is_listable(name, &metadata)
            .then(|| (os::slashed(name), take_stamp(entry.path(), &metadata)))
    });
    files.collect()
}

fn take_stamp(path: &Path, metadata: &Metadata) -> Stamp {
    let modified = metadata.modified().unwrap_or(UNIX_EPOCH);
    Stamp {
        shared: stamp_file(metadata),
        nanos: modified
            .duration_since(UNIX_EPOCH)
            .unwrap_or_default()
            .subsec_nanos(),
        is_executable: os::mode(path, metadata) & 0o100 != 0,
    }
}
