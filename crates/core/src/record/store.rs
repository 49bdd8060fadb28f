//! Where records are, and how long they stay: `.kitchen/runs/<run>/`.

use std::fs::File;
use std::io::{self, BufRead, BufReader, Read};
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use banquet_sdk::names::RunId;
use banquet_system::files::walk;
use banquet_system::private;
use jiff::Timestamp;
use serde::de::DeserializeOwned;

use super::collected::{ORIGINALS, UNRECORDED};
use super::parts;
use super::provenance::Provenance;
use super::reader::{check_format, files, first};
use super::{EVENTS, Header, VERDICT, VERSION, Writer};
use crate::state::{Error, Format};

/// Longest first line that is looked at, in bytes.
const HEADER: u64 = 4096;

/// Bytes of a file that is not worth compressing.
const SMALL: u64 = 64 << 10;

/// A record in which there is nothing yet is let be for so long.
const BEGINS: Duration = Duration::from_secs(60);

/// All records of a project.
#[derive(Clone, Debug)]
pub struct Runs {
    dir: PathBuf,
    tested: Option<Provenance>,
}

#[derive(Clone, Debug)]
pub struct Entry {
    /// Id of the run.
    pub run: String,
    /// When it began; of a record without a readable header, when it was last written.
    pub at: Timestamp,
    pub dir: PathBuf,
}

/// Which records stay. The newest one always does, and those that are being written.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Keep {
    /// Number of records that are kept.
    pub runs: usize,
    /// No older ones.
    pub age: Duration,
    /// So many bytes, of all records and of one.
    pub bytes: u64,
}

/// No record is meant.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum NoRun {
    /// There is none at all.
    #[error("no run has been recorded in {0}")]
    None(PathBuf),
    /// None has this id.
    #[error("no recorded run has an id that begins with `{0}`")]
    Unknown(String),
    #[error("several runs have an id that begins with `{0}`: {1}")]
    Several(String, String),
}

impl Runs {
    /// The records of the project whose `.kitchen` this is.
    pub fn new(kitchen: &Path) -> Self {
        Self {
            dir: kitchen.join("runs"),
            tested: None,
        }
    }

    /// The records that [`Self::begin`] writes then say what was tested.
    pub fn with_provenance(self, tested: Provenance) -> Self {
        Self {
            tested: Some(tested),
            ..self
        }
    }

    /// Begins a record, then removes those that need not stay.
    pub fn begin(
        &self,
        run: &RunId,
        version: &str,
        at: Timestamp,
        keep: &Keep,
    ) -> io::Result<Writer> {
        private::directory(&self.dir)?;
        let header = Header {
            record: VERSION,
            run: run.clone(),
            at,
            version: version.into(),
            tested: self.tested.clone(),
        };
        let writer = Writer::begin(&self.dir.join(run.as_str()), &header, keep.bytes)?;
        self.prune(keep, SystemTime::now());
        Ok(writer)
    }

    /// The directory that has one directory for each run.
    pub fn directory(&self) -> &Path {
        &self.dir
    }

    /// All records, the newest first.
    pub fn list(&self) -> Vec<Entry> {
        let found = std::fs::read_dir(&self.dir).into_iter().flatten().flatten();
        let mut entries: Vec<Entry> = found.filter_map(|it| Entry::of(it.path())).collect();
        entries.sort_by(|a, b| (b.at, &b.run).cmp(&(a.at, &a.run)));
        entries
    }

    /// The record whose id begins with `id`, else the newest.
    pub fn find(&self, id: Option<&str>) -> Result<Entry, NoRun> {
        let mut entries = self.list().into_iter();
        let Some(id) = id else {
            return entries.next().ok_or_else(|| NoRun::None(self.dir.clone()));
        };
        let mut meant = entries.filter(|entry| entry.run.starts_with(id));
        match (meant.next(), meant.next()) {
            (None, _) => Err(NoRun::Unknown(id.into())),
            (Some(entry), None) => Ok(entry),
            (Some(entry), Some(_)) if entry.run == id => Ok(entry),
            (Some(first), Some(second)) => {
                let names = format!("{}, {}", first.run, second.run);
                Err(NoRun::Several(id.into(), names))
            }
        }
    }

    /// Removes what need not stay, and compresses what stays. What cannot be removed stays: the next
    /// run tries again. Records of a newer format are left as they are, and do not count.
    pub fn prune(&self, keep: &Keep, now: SystemTime) {
        let mut bytes = 0;
        let mut entries = self.list();
        entries.retain(|entry| entry.check_format().is_ok());
        for (index, entry) in entries.iter().enumerate() {
            bytes += size(&entry.dir);
            if index == 0 {
                continue;
            }
            let age = entry.modified();
            let age = age.and_then(|then| now.duration_since(then).ok());
            let age = age.unwrap_or_default();
            // Its process has not locked it yet.
            let begins = entry.is_empty() && age < BEGINS;
            if begins || entry.is_open() {
                continue;
            }
            if index >= keep.runs || age > keep.age || bytes > keep.bytes {
                let _ = std::fs::remove_dir_all(&entry.dir);
            } else {
                entry.compress();
            }
        }
        self.prune_originals();
    }

    /// The originals of collected files stay as long as the record of their run.
    fn prune_originals(&self) {
        let originals = std::fs::read_dir(self.dir.with_file_name(ORIGINALS));
        for entry in originals.into_iter().flatten().flatten() {
            if entry.file_name() != UNRECORDED && !self.dir.join(entry.file_name()).exists() {
                let _ = std::fs::remove_dir_all(entry.path());
            }
        }
    }
}

/// The bytes of all files below `directory`.
fn size(directory: &Path) -> u64 {
    let entries = walk(directory, |_| true).filter_map(|entry| entry.ok()?.metadata().ok());
    entries.filter(|it| !it.is_dir()).map(|it| it.len()).sum()
}

impl Entry {
    /// The record in the directory of one run, if there is one.
    pub fn of(dir: PathBuf) -> Option<Self> {
        let file = parts::open(&first(&dir.join(EVENTS))).ok()?;
        let mut line = String::new();
        // A first line that is no text is no header.
        let _ = BufReader::new(file.take(HEADER)).read_line(&mut line);
        let header: Option<Header> = serde_json::from_str(&line).ok();
        let entry = Self {
            run: dir.file_name()?.to_str()?.to_owned(),
            at: Timestamp::default(),
            dir,
        };
        let written = || Timestamp::try_from(entry.modified()?).ok();
        let at = header.map(|header| header.at).or_else(written)?;
        Some(Self { at, ..entry })
    }

    /// Compresses what is large. What cannot be stays as it is.
    fn compress(&self) {
        let mut large = files(&self.events());
        large.retain(|file| {
            let is_packed = file.extension().is_some_and(|end| end == "gz");
            !is_packed && std::fs::metadata(file).is_ok_and(|it| it.len() > SMALL)
        });
        for file in large {
            let _ = parts::compress(&file);
        }
    }

    /// Path of the record.
    pub fn events(&self) -> PathBuf {
        self.dir.join(EVENTS)
    }

    /// Fails, with the path of the file, if the record or its verdict has a newer format.
    pub fn check_format(&self) -> Result<(), Error> {
        let events = self.events();
        check_format(&events).map_err(|newer| newer.in_file(&first(&events)))?;
        // The version is the first key, and a verdict can have many megabytes.
        let verdict = self.dir.join(VERDICT);
        let mut beginning = Vec::new();
        let _ = File::open(&verdict).and_then(|it| it.take(HEADER).read_to_end(&mut beginning));
        let checked = Format::RECORD.check_json(&beginning);
        checked.map_err(|newer| newer.in_file(&verdict))
    }

    /// The verdict that was put beside it when the run ended; none if it is not of today's format.
    pub fn verdict<V: DeserializeOwned>(&self) -> Option<V> {
        self.check_format().ok()?;
        let bytes = std::fs::read(self.dir.join(VERDICT)).ok()?;
        serde_json::from_slice(&bytes).ok()
    }

    /// Whether a process writes it now.
    pub fn is_open(&self) -> bool {
        let locked =
            File::open(self.events()).and_then(|file| banquet_system::os::try_lock_shared(&file));
        matches!(locked, Ok(false))
    }

    fn is_empty(&self) -> bool {
        std::fs::metadata(self.events()).is_ok_and(|it| it.len() == 0)
    }

    fn modified(&self) -> Option<SystemTime> {
        let first = first(&self.events());
        std::fs::metadata(first).ok()?.modified().ok()
    }
}
