//! The refs and the configuration of a checkout.
//!
//! It has the user's tags. Every branch is at the release, and its `origin` is the checkout itself. So a script for
//! deployment can pull or reset, and stays at that release. No URL of the user's is copied, since it can have a password.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, OpenOptions};
use std::io::{self, Write};
use std::path::Path;

use banquet_sdk::Result;
use banquet_system::os;

use super::git::Repository;

/// The starts of the keys that decide how git reads a working tree, or that a commit or a stash needs.
const INHERITED_KEYS: [&str; 11] = [
    "core.abbrev",
    "core.attributesfile",
    "core.autocrlf",
    "core.eol",
    "core.excludesfile",
    "core.longpaths",
    "core.sparsecheckoutcone",
    "core.symlinks",
    "filter.",
    "user.email",
    "user.name",
];
/// A script may name these, even if a clone in CI has no branch. The first is for a detached `HEAD`.
const USUAL_BRANCHES: [&str; 2] = ["main", "master"];
const NOWHERE: &str = "/dev/null/disabled-in-an-old-release/";

#[derive(Debug)]
pub(super) struct Metadata {
    pub object_format: String,
    /// Whether it leaves out the files that the user's sparse checkout does. That spares a partial clone their download.
    pub is_sparse: bool,
    /// By their paths in `.git`. Each text is added to the file that `git init` has made.
    files: BTreeMap<&'static str, String>,
}

impl Metadata {
    /// For a checkout of `commit` in `top`.
    pub fn read(source: &Repository, commit: &str, top: &Path) -> Result<Self> {
        let entries = source.list_config(&[])?;
        let value = |wanted: &str| {
            let entry = entries.iter().rfind(|(key, _)| key == wanted);
            entry.map(|(_, value)| value.as_str())
        };
        let is_partial = entries
            .iter()
            .any(|(key, _)| key.ends_with(".promisor") || key == "extensions.partialclone");
        let is_sparse = is_partial && value("core.sparsecheckout") == Some("true");
        let head = source.ask(&["symbolic-ref", "--quiet", "HEAD"]);
        let head = head.unwrap_or_default();
        let branch = head.trim().strip_prefix("refs/heads/");
        let branch = branch.unwrap_or(USUAL_BRANCHES[0]);

        let mut config: String = entries
            .iter()
            .filter_map(|(key, value)| inherit_entry(key, value, source))
            .collect();
        config += &write_own_config(top, branch, is_sparse);
        if is_partial {
            // Without such a remote, git takes a missing object for damage.
            config += &write_entry("remote.partial.url", NOWHERE);
            config += &write_entry("remote.partial.promisor", "true");
            config += &write_entry("remote.partial.skipFetchAll", "true");
        }
        let mut files = BTreeMap::from([
            ("config", config),
            ("HEAD", format!("ref: refs/heads/{branch}\n")),
            ("packed-refs", write_refs(source, commit, branch)?),
        ]);
        let common = source.find_common_directory()?;
        for (directory, name) in [
            (&common, "shallow"),
            (&common, "info/attributes"),
            (&common, "info/exclude"),
            (&source.git_directory, "info/sparse-checkout"),
        ] {
            if let Ok(text) = fs::read_to_string(directory.join(name)) {
                files.insert(name, text);
            }
        }
        Ok(Self {
            object_format: value("extensions.objectformat").unwrap_or("sha1").into(),
            is_sparse,
            files,
        })
    }

    pub fn write(&self, git_directory: &Path) -> io::Result<()> {
        fs::create_dir_all(git_directory.join("info"))?;
        fs::remove_file(git_directory.join("HEAD"))?;
        for (name, text) in &self.files {
            let path = git_directory.join(name);
            let mut file = OpenOptions::new().append(true).create(true).open(path)?;
            file.write_all(text.as_bytes())?;
        }
        Ok(())
    }
}

fn inherit_entry(key: &str, value: &str, source: &Repository) -> Option<String> {
    if let Some(submodule) = key.strip_suffix(".url")
        && submodule.starts_with("submodule.")
    {
        return Some(write_entry(&format!("{submodule}.active"), "true"));
    }
    if !INHERITED_KEYS.iter().any(|start| key.starts_with(start)) {
        return None;
    }
    let is_command = [".clean", ".smudge", ".process"]
        .iter()
        .any(|end| key.ends_with(end));
    // A filter such as git-crypt finds its key in the user's repository. LFS would write there, and gets its own store.
    if is_command && !value.is_empty() && !key.starts_with("filter.lfs.") {
        let directory = os::slashed(&source.git_directory).replace('\'', r"'\''");
        let command = format!("export GIT_DIR='{directory}'; {value}");
        return Some(write_entry(key, &command));
    }
    Some(write_entry(key, value))
}

fn write_own_config(top: &Path, branch: &str, is_sparse: bool) -> String {
    let top = os::slashed(top);
    let entries: [(&str, &str); 11] = [
        ("core.fsmonitor", "false"),
        ("core.hooksPath", ".git/hooks"),
        ("core.sparseCheckout", &is_sparse.to_string()),
        ("gc.auto", "0"),
        ("maintenance.auto", "false"),
        ("remote.origin.url", &top),
        ("remote.origin.pushurl", &top),
        ("remote.origin.fetch", "+refs/heads/*:refs/remotes/origin/*"),
        (&format!("branch.{branch}.remote"), "origin"),
        (
            &format!("branch.{branch}.merge"),
            &format!("refs/heads/{branch}"),
        ),
        // Every other URL begins with the empty text.
        (&format!("url.{NOWHERE}.pushInsteadOf"), ""),
    ];
    entries.map(|(key, value)| write_entry(key, value)).concat()
}

fn write_entry(key: &str, value: &str) -> String {
    let quote = |text: &str| {
        let escaped = text.replace('\\', r"\\").replace('"', "\\\"");
        format!("\"{}\"", escaped.replace('\n', r"\n"))
    };
    let (group, name) = key.rsplit_once('.').unwrap_or_default();
    let section = match group.split_once('.') {
        Some((section, subsection)) => format!("{section} {}", quote(subsection)),
        None => group.into(),
    };
    format!("[{section}]\n\t{name} = {}\n", quote(value))
}

fn write_refs(source: &Repository, commit: &str, current: &str) -> Result<String> {
    let listed = source.ask(&["for-each-ref", "--format=%(objectname) %(refname)"])?;
    let mut refs = BTreeMap::from([("refs/remotes/origin/HEAD".to_owned(), commit)]);
    let mut branches = BTreeSet::from([current]);
    branches.extend(USUAL_BRANCHES);
    for (object, name) in listed.lines().filter_map(|line| line.split_once(' ')) {
        if name.starts_with("refs/tags/") {
            refs.insert(name.into(), object);
        }
        let local = name.strip_prefix("refs/heads/");
        branches.extend(local.or(name.strip_prefix("refs/remotes/origin/")));
    }
    branches.remove("HEAD");
    for branch in branches {
        refs.insert(format!("refs/heads/{branch}"), commit);
        refs.insert(format!("refs/remotes/origin/{branch}"), commit);
    }
    let lines = refs
        .iter()
        .map(|(name, object)| [*object, " ", name, "\n"].concat());
    Ok(lines.collect())
}
