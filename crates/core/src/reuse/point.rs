//! What is noted of machines that may be used again.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::time::Duration;

use banquet_sdk::TestCase;
use banquet_system::files::remove_if_exists;
use banquet_system::private;
use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use super::inputs::Inputs;
use crate::state::{Error, Format};

/// The first stages of a test, which have all passed.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Point {
    pub stages: Vec<Done>,
    /// The hash of each file, to name the one that has changed.
    pub files: BTreeMap<String, String>,
    /// The members that existed, each with what ran on it.
    pub members: BTreeMap<String, Running>,
}

/// What runs on a machine.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Running {
    /// The fixed TCP ports on which it listens.
    pub ports: BTreeSet<u16>,
    /// How often each program runs, by the name of its process.
    pub programs: BTreeMap<String, usize>,
    /// How many `routes`, `mounts` and `firewall rules` its kernel has. No disk keeps them.
    pub settings: BTreeMap<String, usize>,
}

impl Running {
    /// Something that it has and `other` has not, such as `listens on port 80`.
    pub(crate) fn more_than(&self, other: &Self) -> Option<String> {
        let program = || {
            let mut all = self.programs.iter();
            let (name, _) = all.find(|(name, count)| other.programs.get(*name) < Some(count))?;
            Some(format!("runs a process `{name}`"))
        };
        let port = self.ports.difference(&other.ports).next();
        port.map(|port| format!("listens on port {port}"))
            .or_else(program)
    }

    /// Something but a port that it has lost since `before`, such as `has fewer routes`. How often a
    /// program runs does not count: workers come and go.
    pub(crate) fn lost_since(&self, before: &Self) -> Option<String> {
        let mut programs = before.programs.keys();
        if let Some(name) = programs.find(|it| !self.programs.contains_key(*it)) {
            return Some(format!("no longer runs a process `{name}`"));
        }
        let mut settings = before.settings.iter();
        let (what, _) = settings.find(|(what, count)| self.settings.get(*what) < Some(count))?;
        Some(format!("has fewer {what}"))
    }
}

/// A stage that has passed.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Done {
    pub inputs: Inputs,
    /// When it began.
    pub at: Timestamp,
    /// Its steps, for the reports of later runs.
    pub steps: Vec<Passed>,
}

/// A step or block that has passed. An action outside of clusters has an empty path.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Passed {
    pub path: Vec<usize>,
    pub duration: Duration,
    pub cases: Vec<TestCase>,
}

impl Point {
    /// The hash of all inputs of all its stages.
    pub fn key(&self) -> String {
        let all = Vec::from_iter(self.stages.iter().map(|it| &it.inputs.hashes));
        blake3::hash(format!("{all:?}").as_bytes()).to_hex()[..12].into()
    }

    /// None also if the file is damaged or has a newer format.
    pub fn read(file: &Path) -> Option<Self> {
        Format::REUSE.read_json(file)
    }

    pub fn write(&self, file: &Path) -> io::Result<()> {
        private::replace(file, &Format::REUSE.to_json(self)?)
    }
}

/// The files in `.kitchen/reuse` that say how far the living machines of a subject can be trusted.
#[derive(Clone, Debug)]
pub struct Marks {
    /// The point at which they stand.
    pub current: PathBuf,
    /// A run that reuses writes it first. It is gone once they have changes that no point notes.
    pub building: PathBuf,
}

impl Marks {
    /// `kitchen` is `.kitchen`, and `subject` the cluster or the instance outside of clusters.
    pub fn of(kitchen: &Path, subject: &str) -> Self {
        let file = |ending| kitchen.join(format!("reuse/{subject}.{ending}"));
        Self {
            current: file("json"),
            building: file("building"),
        }
    }

    /// The file with the inputs of the last test that failed.
    pub(crate) fn failed(&self) -> PathBuf {
        self.current.with_extension("failed")
    }

    /// Fails if a file has a newer format. The machines must not change then, because the file would
    /// still vouch for them.
    pub fn check_format(&self) -> Result<(), Error> {
        if self.is_directory_missing() {
            return Ok(());
        }
        Format::REUSE.check_file(&self.current)?;
        Format::REUSE.check_file(&self.failed())
    }

    /// Call it before anything changes the machines that no input accounts for.
    pub fn touch(&self) -> io::Result<()> {
        if self.is_directory_missing() {
            return Ok(());
        }
        self.check_format().map_err(io::Error::other)?;
        Self::remove(&self.building).and_then(|()| Self::remove(&self.current))
    }

    /// Most projects never reuse. For them, this one call replaces a call for each file.
    fn is_directory_missing(&self) -> bool {
        let exists = self.current.parent().map(Path::try_exists);
        matches!(exists, Some(Ok(false)))
    }

    /// Removes one of the two files, which need not exist.
    pub fn remove(mark: &Path) -> io::Result<()> {
        remove_if_exists(mark).or_else(|error| if mark.exists() { Err(error) } else { Ok(()) })
    }

    /// The project's random key for hashes; none before the first run that reuses.
    pub fn key(&self) -> Option<[u8; 32]> {
        std::fs::read(self.current.with_file_name("key"))
            .ok()?
            .try_into()
            .ok()
    }

    /// As [`Marks::key`], but makes one. If its file is damaged, nothing is reused.
    pub(crate) fn new_key(&self) -> io::Result<[u8; 32]> {
        let (file, key) = (
            self.current.with_file_name("key"),
            rand::random::<[u8; 32]>(),
        );
        if !file.exists() {
            let directory = self.current.with_file_name("");
            private::directory(&directory)?;
            let mut new = tempfile::NamedTempFile::new_in(directory)?;
            new.write_all(&key)?;
            // Of two runs at once, the first one's key counts.
            let _ = new.persist_noclobber(file);
        }
        Ok(self.key().unwrap_or(key))
    }
}

#[cfg(test)]
mod tests {
    use banquet_test_kit::releases::assert_read_whole;
    use serde_json::json;

    use super::Point;

    #[test]
    fn points_of_releases_are_read_whole() {
        assert_read_whole("reuse", "pair-p.json", |file| json!(Point::read(file)));
        assert_read_whole("checkpoint", "point.json", |file| json!(Point::read(file)));
    }
}
