//! Plugins in other processes: where they are looked for, and what those that were found said of
//! themselves.

use std::collections::BTreeMap;
use std::ffi::OsStr;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};

use banquet_sdk::Error;
use banquet_sdk_wire::Plugin;
use banquet_system::os::{self, is_executable};

use super::handshakes::Handshakes;
use crate::matrix::Kind;

/// The directory for plugins beside the configuration.
const BESIDE: &str = "kitchen-plugins";

/// The plugins beside a project and on the PATH.
pub struct Outside {
    root: PathBuf,
    /// The directories of the PATH.
    path: Vec<PathBuf>,
    handshakes: Handshakes,
    asked: Mutex<BTreeMap<(&'static str, String), Asked>>,
    /// All of a kind, by its key: the PATH is read once.
    all: Mutex<BTreeMap<&'static str, Found>>,
}

/// Executables that look like plugins, by name.
type Found = BTreeMap<String, Vec<PathBuf>>;

/// What came of looking for a plugin. An error says why it cannot be used.
type Asked = Result<Option<Arc<Plugin>>, Error>;

impl Outside {
    /// Those of the project in directory `root`, and those on `path`.
    pub fn new(root: &Path, path: &OsStr) -> Self {
        let path = std::env::split_paths(path);
        Self {
            root: root.into(),
            path: path.filter(|place| place.is_absolute()).collect(),
            handshakes: Handshakes::of(root),
            asked: Mutex::default(),
            all: Mutex::default(),
        }
    }

    /// The plugin of this kind and name, once it has said what it is: now, or before; none where
    /// there is none.
    pub fn plugin(&self, kind: Kind, name: &str) -> Result<Option<Arc<Plugin>>, Error> {
        // Held while it starts, so that it starts once.
        let mut asked = self.asked.lock().unwrap_or_else(PoisonError::into_inner);
        let start = |path: PathBuf| {
            let plugin = self.at(kind, name, &path);
            plugin.hello()?;
            Ok(plugin)
        };
        let asked = asked.entry((kind.key(), name.to_owned()));
        let asked = asked.or_insert_with(|| self.place(kind, name).map(start).transpose());
        asked.clone()
    }

    /// Ends the processes of all plugins, and blocks the thread until they are gone.
    pub fn end(&self) {
        self.handshakes.processes.end();
    }

    /// The plugin in the executable `path`; not started.
    pub fn at(&self, kind: Kind, name: &str, path: &Path) -> Arc<Plugin> {
        self.handshakes.plugin(kind, name, path)
    }

    /// Where the plugin of this kind and name is.
    pub fn place(&self, kind: Kind, name: &str) -> Option<PathBuf> {
        if name.is_empty() || name.contains(['/', '\\']) {
            return None;
        }
        let name = executable(kind, name);
        let mut beside = os::program_files(&self.root.join(BESIDE), &name).into_iter();
        let mut on_path = self.path.iter().flat_map(|it| os::program_files(it, &name));
        let found = beside.find(|path| path.is_file());
        found.or_else(|| on_path.find(|path| is_executable(path)))
    }

    /// All directories that are looked in, in order.
    pub fn places(&self) -> Vec<PathBuf> {
        std::iter::once(self.root.join(BESIDE))
            .chain(self.path.iter().cloned())
            .collect()
    }

    /// All that look like a plugin of this kind, by name, each with every place that has one; the
    /// first is used.
    pub fn all(&self, kind: Kind) -> Found {
        let mut all = self.all.lock().unwrap_or_else(PoisonError::into_inner);
        let found = all.entry(kind.key()).or_insert_with(|| self.look(kind));
        found.clone()
    }

    fn look(&self, kind: Kind) -> Found {
        let begin = executable(kind, "");
        let mut found = Found::new();
        for (number, place) in self.places().into_iter().enumerate() {
            // A directory of the PATH need not be there.
            let entries = std::fs::read_dir(&place).into_iter().flatten().flatten();
            for entry in entries {
                let file = entry.file_name();
                let name = file.to_str().and_then(|name| name.strip_prefix(&begin));
                let name = name.map(os::program_name);
                let Some(name) = name.filter(|name| !name.is_empty()) else {
                    continue;
                };
                let path = entry.path();
                if (number == 0 && path.is_file()) || is_executable(&path) {
                    found.entry(name.to_owned()).or_default().push(path);
                }
            }
        }
        for paths in found.values_mut() {
            paths.dedup();
        }
        found
    }
}

/// Nobody asks the plugins any more: their processes end first.
impl Drop for Outside {
    fn drop(&mut self) {
        self.end();
    }
}

/// The name of a plugin's executable.
pub fn executable(kind: Kind, name: &str) -> String {
    format!("kitchen-{}-{name}", kind.key())
}
