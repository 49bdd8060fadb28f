//! Predicts the files that Compose chooses if none is named. It has no command that prints them, and
//! messages, the cache and the wrappers need their names.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use banquet_system::dotenv::{self, Lookup};
use banquet_system::files::locate;
use banquet_system::text;

use super::project::Project;

pub(super) const LARGEST_FILE: u64 = 8 << 20;

impl Project {
    /// The files that Compose would choose in `root`. It ignores `self.files`.
    pub fn find_files(&self, root: &Path) -> Vec<String> {
        let own = |name: &str| self.variable(name);
        let mut written = BTreeMap::new();
        for file in self.find_env_files(root, root) {
            let lookup = |name: &str| own(name).or_else(|| written.get(name).cloned());
            let assignments = read_env_file(&file, &lookup);
            written.extend(assignments);
        }
        let lookup = |name: &str| {
            let value = own(name).or_else(|| written.get(name).cloned());
            value.filter(|value| !value.is_empty())
        };
        let Some(list) = lookup("COMPOSE_FILE") else {
            return search_upwards(root);
        };
        let usual = if cfg!(windows) { ";" } else { ":" };
        let separator = lookup("COMPOSE_PATH_SEPARATOR").unwrap_or_else(|| usual.into());
        list.split(&separator).map(String::from).collect()
    }

    /// Whether Compose reads this project without being told its files.
    pub(super) fn is_default(&self, root: &Path) -> bool {
        self.files == self.find_files(root)
    }

    /// The files with variables. A later one wins.
    pub fn list_env_files(&self, root: &Path) -> Vec<PathBuf> {
        let mut files = self.find_env_files(root, &self.directory(root));
        let in_root = self.find_env_files(root, root);
        if in_root != files && self.is_default(root) {
            files.extend(in_root);
        }
        files
    }

    /// A variable that Compose gets from its caller.
    pub fn variable(&self, name: &str) -> Option<String> {
        let own = self.environment.get(name).cloned();
        own.or_else(|| std::env::var(name).ok())
    }

    fn find_env_files(&self, root: &Path, directory: &Path) -> Vec<PathBuf> {
        let listed = self.variable("COMPOSE_ENV_FILES").unwrap_or_default();
        let disabled = self
            .variable("COMPOSE_DISABLE_ENV_FILE")
            .unwrap_or_default();
        let default = directory.join(".env");
        if !self.env_file.is_empty() {
            self.env_file
                .iter()
                .map(|file| locate(file, root))
                .collect()
        } else if !listed.is_empty() {
            listed.split(',').map(|file| root.join(file)).collect()
        } else if disabled.starts_with(['1', 't', 'T']) || !default.is_file() {
            Vec::new()
        } else {
            vec![default]
        }
    }
}

/// Compose reports a file that cannot be read. A pipe can be read only once, so it is left to Compose.
pub fn read_env_file(file: &Path, outer: Lookup<'_>) -> Vec<(String, String)> {
    if !file.is_file() {
        return Vec::new();
    }
    dotenv::parse(
        &text::read_lossy(file, LARGEST_FILE).unwrap_or_default(),
        outer,
    )
}

fn search_upwards(root: &Path) -> Vec<String> {
    let root = std::path::absolute(root).unwrap_or_else(|_| root.into());
    for (height, directory) in root.ancestors().enumerate() {
        let names = Project::default_files(directory);
        if !names.is_empty() {
            let prefix = "../".repeat(height);
            return names.iter().map(|name| format!("{prefix}{name}")).collect();
        }
    }
    Vec::new()
}
