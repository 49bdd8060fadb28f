//! Gives a checkout the settings of the user's working copy, such as `.env`. Untracked code belongs to the new release.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use banquet_sdk::Result;
use banquet_system::files::{if_exists, remove_if_exists, replace, walk};
use banquet_system::os;

use super::code::OWN_DIRECTORIES;
use super::git::{Repository, split_items};
use super::usage::has_no_link_above;

/// In bytes. A larger file is probably data, or the result of a build of the new code.
pub(super) const LARGEST_FILE: u64 = 256 << 10;
/// A directory with more entries has data or packages.
const MOST_ENTRIES: usize = 100;
pub(super) const EXCLUDE_FILE: &str = ".git/info/exclude";
const SETTINGS_DIRECTORIES: [&str; 12] = [
    "certs",
    "conf",
    "config",
    "credentials",
    "env",
    "envs",
    "keys",
    "local",
    "secrets",
    "settings",
    "ssl",
    "tls",
];
const GENERATED_DIRECTORIES: [&str; 13] = [
    ".cache",
    ".mypy_cache",
    ".next",
    ".pytest_cache",
    ".terraform",
    ".tox",
    ".venv",
    "build",
    "dist",
    "node_modules",
    "target",
    "vendor",
    "venv",
];

/// Those of one repository. The paths are relative, with `/`.
pub(super) struct Settings {
    working_top: PathBuf,
    top: PathBuf,
    paths: BTreeSet<String>,
    submodules: Vec<Self>,
}

impl Settings {
    /// The files of `repository` for its checkout in `top`.
    pub fn find(repository: &Repository, top: &Path) -> Result<Self> {
        let checkout = repository.open_other(&top.join(".git"), top);
        let listed = checkout.ask(&["ls-files", "--stage", "-z"])?;
        let mut tracked = BTreeSet::new();
        let mut submodules = Vec::new();
        for (facts, path) in split_items(&listed).filter_map(|item| item.split_once('\t')) {
            tracked.insert(path);
            let [working, own] = [&repository.top, top].map(|above| above.join(path));
            let has_repositories = || working.join(".git").exists() && own.join(".git").is_dir();
            if facts.starts_with("160000") && has_repositories() {
                submodules.push(Self::find(&Repository::find(&working)?, &own)?);
            }
        }
        let mut paths = list_local_files(repository, top, &tracked)?;
        paths.retain(|path| !tracked.contains(path.as_str()) && has_no_link_above(&top.join(path)));
        Ok(Self {
            working_top: repository.top.clone(),
            top: top.into(),
            paths,
            submodules,
        })
    }

    pub fn list_copies(&self) -> Vec<PathBuf> {
        let own = self.paths.iter().map(|path| self.top.join(path));
        own.chain(self.submodules.iter().flat_map(Self::list_copies))
            .collect()
    }

    /// A copy that is newer than its original may be the work of a running command, and stays unless `replaces_newer`.
    pub fn copy(&self, replaces_newer: bool) -> io::Result<()> {
        exclude_from_status(&self.top, &self.paths)?;
        for path in &self.paths {
            let from = self.working_top.join(path);
            let to = self.top.join(path);
            // A file that this user cannot read is of no use to the release either.
            let Ok(content) = fs::read(&from) else {
                continue;
            };
            let time = |file: &Path| file.metadata().and_then(|found| found.modified()).ok();
            let may_replace = replaces_newer || time(&to) < time(&from);
            // The release can have a file in place of a directory of the path, or the other way round.
            let has_place =
                || !to.is_dir() && fs::create_dir_all(to.parent().unwrap_or(&self.top)).is_ok();
            if may_replace && fs::read(&to).ok() != Some(content) && has_place() {
                remove_if_exists(&to)?;
                fs::copy(from, to)?;
            }
        }
        let mut submodules = self.submodules.iter();
        submodules.try_for_each(|inner| inner.copy(replaces_newer))
    }
}

/// Keeps `git status` clean in the checkout at `top`, although the kitchen adds the files with these `paths`.
pub(super) fn exclude_from_status<'a>(
    top: &Path,
    paths: impl IntoIterator<Item = &'a String>,
) -> io::Result<()> {
    let file = top.join(EXCLUDE_FILE);
    let before = fs::read_to_string(&file).unwrap_or_default();
    let lines: BTreeSet<&str> = before.lines().collect();
    let mut text = before.clone();
    for path in paths {
        let mut pattern = String::from("/");
        for letter in path.chars() {
            if r"\*?[ ".contains(letter) {
                pattern.push('\\');
            }
            pattern.push(letter);
        }
        if !lines.contains(pattern.as_str()) {
            text.extend(["\n", &pattern]);
        }
    }
    if text == before || !has_no_link_above(&file) {
        return Ok(());
    }
    // A script may have removed `.git`.
    if_exists(replace(&file, text.as_bytes())).map(drop)
}

fn list_local_files(
    repository: &Repository,
    top: &Path,
    tracked: &BTreeSet<&str>,
) -> Result<BTreeSet<String>> {
    let list = [
        "ls-files",
        "-z",
        "--others",
        "--exclude-standard",
        "--directory",
    ];
    let ignored = repository.ask(&[&list[..], &["--ignored"]].concat())?;
    let untracked = repository.ask(&list)?;
    let working_top = &repository.top;
    let is_small = |path: &String| {
        let found = working_top.join(path).metadata();
        found.is_ok_and(|found| found.is_file() && found.len() <= LARGEST_FILE)
    };
    let mut chosen: BTreeSet<String> = split_items(&untracked)
        .flat_map(|item| expand(working_top, item))
        .filter(|path| is_local_setting(path))
        .collect();
    // The ignored files in directories that the release lacks, or that git ignores as a whole.
    let mut groups: BTreeMap<&str, Vec<String>> = BTreeMap::new();
    for item in split_items(&ignored) {
        let directory = &item[..item.rfind('/').map_or(0, |slash| slash + 1)];
        let first_inside = tracked.range(directory..).next();
        if directory != item && first_inside.is_some_and(|path| path.starts_with(directory)) {
            chosen.insert(item.into());
        } else if !directory.split('/').any(is_generated) {
            let group = groups.entry(directory).or_default();
            group.extend(expand(working_top, item));
        }
    }
    let compose_files = read_compose_files(top, tracked);
    let is_setting = |path: &String| {
        is_local_setting(path) || is_in_settings_directory(path) || is_named(path, &compose_files)
    };
    for mut group in groups.into_values() {
        // A mount of the directory needs all of it.
        if !(group.iter().any(is_setting) && group.iter().all(is_small)) {
            group.retain(is_setting);
        }
        chosen.extend(group);
    }
    chosen.retain(is_small);
    Ok(chosen)
}

/// The files for an item of `git ls-files --directory`. A large directory or another repository has none.
fn expand(top: &Path, item: &str) -> Vec<String> {
    if !item.ends_with('/') {
        return vec![item.into()];
    }
    let directory = top.join(item);
    if item.split('/').any(is_generated) || directory.join(".git").exists() {
        return Vec::new();
    }
    let entries = walk(&directory, |entry| {
        !is_generated(&entry.file_name().to_string_lossy())
    });
    let entries: Vec<_> = entries.flatten().take(MOST_ENTRIES + 1).collect();
    if entries.len() > MOST_ENTRIES {
        return Vec::new();
    }
    let files = entries.iter().filter(|entry| !entry.file_type().is_dir());
    files
        .filter_map(|file| file.path().strip_prefix(top).ok().map(os::slashed))
        .collect()
}

/// Whether a directory with this name has packages, caches or the results of a build.
pub(super) fn is_generated(name: &str) -> bool {
    GENERATED_DIRECTORIES.contains(&name) || OWN_DIRECTORIES.contains(&name)
}

fn read_compose_files(top: &Path, tracked: &BTreeSet<&str>) -> String {
    let is_yaml = |path: &str| [".yml", ".yaml"].iter().any(|end| path.ends_with(end));
    let files = tracked
        .iter()
        .filter(|path| path.contains("compose") && is_yaml(path));
    files
        .filter_map(|path| fs::read_to_string(top.join(path)).ok())
        .collect()
}

/// Whether `text` has the name of the file behind that of its directory.
fn is_named(path: &str, text: &str) -> bool {
    let before_directory = path.rmatch_indices('/').nth(1);
    text.contains(&path[before_directory.map_or(0, |(slash, _)| slash + 1)..])
}

fn is_in_settings_directory(path: &str) -> bool {
    let mut directories = path.rsplit('/').skip(1);
    directories.any(|name| SETTINGS_DIRECTORIES.contains(&name.trim_start_matches('.')))
}

fn is_local_setting(path: &str) -> bool {
    let name = path.rsplit('/').next().unwrap_or(path);
    name.split('.')
        .any(|part| ["env", "local", "override"].contains(&part))
        && !is_source(name)
}

/// A module can have the name of a setting, as `env.py` has.
fn is_source(name: &str) -> bool {
    !name.starts_with('.')
        && ![".env", ".yml", ".yaml"]
            .iter()
            .any(|ending| name.ends_with(ending))
}
