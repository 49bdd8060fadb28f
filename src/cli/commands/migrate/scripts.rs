//! Calls of `kitchen` in a project's scripts: rake and make tasks, pipelines, shell.

use std::path::{Path, PathBuf};

use super::calls::{Call, calls};

/// Longer files are not scripts.
const LARGEST: u64 = 1 << 20;

/// Files that may call `kitchen`.
const FILES: [&str; 24] = [
    "Rakefile",
    "Thorfile",
    "Makefile",
    "makefile",
    "GNUmakefile",
    "justfile",
    "Justfile",
    "Taskfile.yml",
    "Jenkinsfile",
    ".gitlab-ci.yml",
    ".travis.yml",
    ".circleci/config.yml",
    ".buildkite/pipeline.yml",
    ".drone.yml",
    ".woodpecker.yml",
    "appveyor.yml",
    "azure-pipelines.yml",
    "bitbucket-pipelines.yml",
    "noxfile.py",
    "tasks.py",
    "tox.ini",
    "Earthfile",
    "Dangerfile",
    "README.md",
];

/// Directories whose files may, and how their names end; without one any file may.
const DIRECTORIES: [(&str, &str); 14] = [
    (".", ".sh"),
    (".", ".mk"),
    (".", ".ps1"),
    (".github/workflows", "yml"),
    (".github/workflows", "yaml"),
    (".gitlab", "yml"),
    (".ci", ""),
    ("bin", ""),
    ("script", ""),
    ("scripts", ""),
    ("ci", ""),
    ("tasks", ".rake"),
    ("lib/tasks", ".rake"),
    ("rakelib", ".rake"),
];

/// A script that calls `kitchen`.
#[derive(Clone, Debug)]
pub struct Script {
    /// Its path from the project.
    pub path: String,
    /// What it calls, in order.
    pub calls: Vec<Call>,
}

/// The scripts of the project in `root`.
pub fn read(root: &Path) -> Vec<Script> {
    let script = |(path, text): (String, String)| {
        let calls = calls(&text);
        (!calls.is_empty()).then_some(Script { path, calls })
    };
    texts(root).into_iter().filter_map(script).collect()
}

/// The path and the text of each file in `root` that may call `kitchen`.
pub fn texts(root: &Path) -> Vec<(String, String)> {
    let mut paths: Vec<PathBuf> = FILES.iter().map(PathBuf::from).collect();
    for (directory, end) in DIRECTORIES {
        let entries = root.join(directory).read_dir().into_iter().flatten();
        let names = entries.filter_map(|entry| entry.ok()?.file_name().into_string().ok());
        let mut names: Vec<String> = names.filter(|name| name.ends_with(end)).collect();
        names.sort();
        let directory = Path::new(directory.trim_end_matches('.'));
        paths.extend(names.iter().map(|name| directory.join(name)));
    }
    let with_text = |path: PathBuf| Some((path.display().to_string(), text(&root.join(path))?));
    paths.into_iter().filter_map(with_text).collect()
}

/// The text of a file that is small enough for a script.
pub fn text(path: &Path) -> Option<String> {
    let data = std::fs::metadata(path).ok()?;
    if !data.is_file() || data.len() > LARGEST {
        return None;
    }
    let bytes = std::fs::read(path).ok()?;
    Some(banquet_system::text::from_bytes(&bytes))
}
