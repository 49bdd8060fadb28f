//! The files, profiles and variables that make one Compose project.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use banquet_system::files::locate;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// In the order in which Compose prefers them.
const DEFAULT_FILES: [&str; 4] = [
    "compose.yaml",
    "compose.yml",
    "docker-compose.yml",
    "docker-compose.yaml",
];
const OVERRIDE_FILES: [&str; 4] = [
    "compose.override.yml",
    "compose.override.yaml",
    "docker-compose.override.yml",
    "docker-compose.override.yaml",
];

/// The key `compose` for one platform. Paths are relative to the directory of `kitchen.yml`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Project {
    /// Compose files. A later one overrides an earlier one.
    pub files: Vec<String>,
    /// Active profiles.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub profiles: Vec<String>,
    /// Files with variables, in place of `.env`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub env_file: Vec<String>,
    /// Variables for the Compose files.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub environment: BTreeMap<String, String>,
}

impl Project {
    /// The files in `root` that have one of the usual names.
    pub fn default_files(root: &Path) -> Vec<String> {
        let find = |names: [&'static str; 4]| names.into_iter().find(|it| root.join(it).is_file());
        let Some(main) = find(DEFAULT_FILES) else {
            return Vec::new();
        };
        let files = std::iter::once(main).chain(find(OVERRIDE_FILES));
        files.map(String::from).collect()
    }

    /// The directory to which paths in the Compose files are relative.
    pub fn directory(&self, root: &Path) -> PathBuf {
        let first = self.files.first().map(|file| locate(file, root));
        let parent = first.as_deref().and_then(Path::parent);
        parent.unwrap_or(root).to_owned()
    }

    /// The files, for messages.
    pub fn name(&self) -> String {
        self.files.join(", ")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn default_files_are_the_preferred_file_and_its_override() {
        let root = tempfile::tempdir().unwrap();
        let add = |name: &str| std::fs::write(root.path().join(name), "").unwrap();
        add("docker-compose.override.yml");
        assert!(Project::default_files(root.path()).is_empty());
        add("docker-compose.yml");
        add("compose.yaml");
        assert_eq!(
            Project::default_files(root.path()),
            ["compose.yaml", "docker-compose.override.yml"]
        );
    }
}
