//! Brings the user's edits into the copies of a living cluster.

use std::collections::BTreeMap;
use std::io::Read;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use banquet_helper::copy_protocol::Report;
use banquet_sdk::{Context, Result};
use banquet_stack::release::{CodeReader, OWN_DIRECTORIES, find_release};

use super::copies::{Copies, PrivateCopy};
use super::edits::{Comparison, list_changes};
use super::file_helper::FileHelper;
use super::policy::Policy;
use super::sharing::describe_source;
use super::stamps::Stamps;
use crate::compose::settings::Settings;
use crate::compose::stored_file::read_file;
use crate::engine::client::blocking;

/// A file counts as text if this many bytes at its beginning have no zero.
const SAMPLE_LENGTH: u64 = 8000;
const MOST_NAMED: usize = 5;

pub struct Refresh<'a> {
    pub cx: &'a Context,
    pub helper: FileHelper<'a>,
}

impl Refresh<'_> {
    /// With `mounted`, only the copies that overlap with those paths count.
    pub async fn bring_edits(&self, mounted: Option<&[PathBuf]>) -> Result<()> {
        let policy = self.cx.config::<Settings>()?.policy(self.cx)?;
        let copies = Copies::read(&read_file(self.cx)?.unwrap_or_default());
        for copy in &copies.complete {
            let Some(path) = copy.source.path() else {
                continue;
            };
            let overlaps = |other: &PathBuf| other.starts_with(path) || path.starts_with(other);
            if mounted.is_none_or(|paths| paths.iter().any(overlaps)) {
                let doing = format!(
                    "refresh the copy of {}",
                    describe_source(&policy, &copy.source)
                );
                let refreshed = self.refresh_copy(copy, path, &policy).await;
                refreshed.map_err(|error| error.while_doing(doing))?;
            }
        }
        Ok(())
    }

    async fn refresh_copy(&self, copy: &PrivateCopy, path: &Path, policy: &Policy) -> Result<()> {
        let cx = self.cx;
        let Some(mut stamps) = Stamps::read(cx, &copy.source)? else {
            return Ok(());
        };
        let current = stamps.scan(path).await?;
        if list_changes(&stamps.files, &current).is_empty() {
            return Ok(());
        }
        let in_copy = self.list_copy(copy).await?;
        let root = policy.resolve(&cx.root);
        // A path outside of the project may be in a repository of its own.
        let root = if path.starts_with(&root) || !path.is_dir() {
            root
        } else {
            path.into()
        };
        let release = find_release(&[], &root)?;
        let source = path.to_owned();
        let code = blocking(move || CodeReader::new(&root, []).list(&release, &source)).await?;
        let comparison = Comparison {
            received: &stamps.files,
            current: &current,
            in_copy: &in_copy,
            code: &code,
            mounts: &copy.parts,
        };
        let edits = comparison.choose_edits(|name| is_text(&path.join(name)));
        let described = describe_source(policy, &copy.source);
        if !edits.withheld.is_empty() {
            let names = describe_files(&described, &edits.withheld);
            cx.note(format!("the copy does not get your change of {names}, because its services have stored data there")).await;
        }
        if edits.applied.is_empty() {
            return Ok(());
        }
        match self
            .helper
            .replace_files("refresh", path, &copy.place, &edits.applied)
            .await
        {
            // The engine is on another machine, and the copy did not come from these files.
            Err(error) if error.message.contains("source path does not exist") => return Ok(()),
            result => result?,
        }
        let names = describe_files(&described, &edits.applied);
        cx.note(format!("the copy gets your change of {names}. A running service may use the old files until its `converge`"))
            .await;
        let now = SystemTime::now();
        for name in edits.applied {
            match current.get(&name) {
                Some(stamp) => stamps.files.insert(name.clone(), *stamp),
                None => stamps.files.remove(&name),
            };
            stamps.refreshed.insert(name, now);
        }
        stamps.write(cx, &copy.source)
    }

    async fn list_copy(&self, copy: &PrivateCopy) -> Result<BTreeMap<String, u64>> {
        let words = ["list", "/copy"].into_iter().chain(OWN_DIRECTORIES);
        let arguments: Vec<String> = words.map(String::from).collect();
        let mounts = vec![copy.place.describe_mount("/copy")];
        let mut reports = self.helper.start(mounts, &arguments).await?;
        let mut files = BTreeMap::new();
        while let Some(report) = reports.next().await? {
            if let Report::File { stamp, name } = report {
                files.insert(name, stamp);
            }
        }
        Ok(files)
    }
}

fn is_text(path: &Path) -> bool {
    let mut sample = Vec::new();
    let read = std::fs::File::open(path)
        .and_then(|file| file.take(SAMPLE_LENGTH).read_to_end(&mut sample));
    read.is_ok() && !sample.contains(&0)
}

fn describe_files(source: &str, names: &[String]) -> String {
    let paths = names.iter().take(MOST_NAMED).map(|name| {
        let path = format!("{source}/{name}");
        path.trim_end_matches('/').to_owned()
    });
    let named = paths.collect::<Vec<_>>().join(", ");
    match names.len().saturating_sub(MOST_NAMED) {
        0 => named,
        others => format!("{named} and {others} more"),
    }
}
