//! Digests of the code that an exploration tests, by which `--resume` knows whether earlier passes still count.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};

use banquet_sdk::releases::Release;
use banquet_stack::compose::hash_known_inputs;
use banquet_stack::release::{Code, CodeReader};
use banquet_system::os;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::lab::workspace::{Workspace, find_compose_project};
use super::model::ACCEPTED_DIRECTORY;

/// Relative to the project.
const FILE: &str = ".kitchen/explore/code.json";
/// Begins the names of the files of an old release.
const OLD: &str = "the old ";

#[derive(Serialize, Deserialize)]
pub(super) struct CodeVersion {
    run: String,
    /// By the path of a file, or by another name for the user.
    digests: BTreeMap<String, String>,
    /// The files that are no code, such as reports, and logs of the user's commands.
    outputs: BTreeSet<String>,
}

impl CodeVersion {
    /// Reads the project as it is now. Returns `None` if it has too many files to tell code from data.
    pub fn read(workspace: &Workspace, run: &str) -> Option<Self> {
        let files = list_files(workspace, &Release::working_tree(workspace.root()));
        if files.is_empty() {
            return None;
        }
        let mut version = Self {
            run: run.into(),
            digests: BTreeMap::new(),
            outputs: BTreeSet::new(),
        };
        version.add_files("", &files);
        let old = workspace.stack.old().release.as_ref();
        if let Some(old) = old.filter(|old| old.root != workspace.root()) {
            version.add_files(OLD, &list_files(workspace, old));
        }
        // Templates and Compose also read variables, and files that git ignores.
        let digests = &mut version.digests;
        digests.insert("the kitchen file".into(), hash_configuration(workspace));
        if let Some((_, project)) = find_compose_project(&workspace.stack.cluster) {
            let digest = hash_known_inputs(&project, workspace.root());
            digests.insert("the Compose project".into(), digest);
        }
        version.add_own_files(workspace, &files);
        Some(version)
    }

    /// The code of the exploration `run`, if that is known.
    pub fn load(workspace: &Workspace, run: &str) -> Option<Self> {
        let json = fs::read(workspace.root().join(FILE)).ok()?;
        let version: Self = serde_json::from_slice(&json).ok()?;
        (version.run == run).then_some(version)
    }

    /// The paths of the working tree, among other names.
    pub fn list_names(&self) -> Vec<String> {
        let names = self.digests.keys().filter(|name| !name.starts_with(OLD));
        names.cloned().collect()
    }

    pub fn store(&self, workspace: &Workspace) -> io::Result<()> {
        let json = serde_json::to_string(self)?;
        workspace.site.template.write(FILE, &json)
    }

    /// Takes the outputs of `earlier`, and returns the names of all else that has changed since.
    pub fn follow(&mut self, earlier: Self) -> Vec<String> {
        self.outputs.extend(earlier.outputs);
        let names: BTreeSet<&String> = self.digests.keys().chain(earlier.digests.keys()).collect();
        let has_changed = |name: &&String| {
            !self.outputs.contains(*name) && self.digests.get(*name) != earlier.digests.get(*name)
        };
        names.into_iter().filter(has_changed).cloned().collect()
    }

    /// Call it at the end of the run. Untracked files that have got their first content since its start are outputs.
    pub fn add_outputs(&mut self, workspace: &Workspace) {
        let empty = hash_bytes(b"");
        for (name, file) in list_files(workspace, &Release::working_tree(workspace.root())) {
            let is_new = match self.digests.get(&name) {
                Some(digest) => *digest == empty && hash_file(&file.path) != empty,
                None => true,
            };
            if is_new && !file.is_tracked {
                self.outputs.insert(name);
            }
        }
    }

    fn add_files(&mut self, prefix: &str, files: &Code) {
        for (name, file) in files {
            let digest = hash_file(&file.path);
            self.digests.insert(format!("{prefix}{name}"), digest);
        }
    }

    /// A report does not exist yet, so its name must come from its path.
    fn add_own_files(&mut self, workspace: &Workspace, files: &Code) {
        let top = files.first_key_value().and_then(|(name, file)| {
            let depth = name.split('/').count();
            file.path.ancestors().nth(depth)
        });
        for path in workspace.own_files.iter().filter_map(|path| resolve(path)) {
            if let Some(inner) = top.and_then(|top| path.strip_prefix(top).ok()) {
                let parts: Vec<_> = inner.iter().map(|part| part.to_string_lossy()).collect();
                self.outputs.insert(parts.join("/"));
            }
        }
    }
}

fn list_files(workspace: &Workspace, release: &Release) -> Code {
    let mut files = CodeReader::new(workspace.root(), [release]).list_tree(release);
    files.retain(|name, _| !name.split('/').any(|part| part == ACCEPTED_DIRECTORY));
    files
}

/// Without symbolic links in its directories.
fn resolve(path: &Path) -> Option<PathBuf> {
    let path = std::path::absolute(path).ok()?;
    let resolved = path.parent().and_then(|parent| os::real_path(parent).ok());
    match resolved {
        Some(parent) => Some(parent.join(path.file_name()?)),
        None => Some(path),
    }
}

/// `resume` compares the key `explore`, most of which may change.
fn hash_configuration(workspace: &Workspace) -> String {
    let tree = workspace.site.session.configuration().tree.iter();
    let entries = tree.filter(|(key, _)| *key != "explore");
    let entries = entries.map(|(key, entry)| (key.clone(), entry.node.to_json()));
    let text = Value::Object(entries.collect()).to_string();
    hash_bytes(workspace.secrets().mask(&text).as_bytes())
}

/// A file that cannot be read has the digest of its error.
fn hash_file(path: &Path) -> String {
    let mut hasher = blake3::Hasher::new();
    if let Ok(target) = fs::read_link(path) {
        hasher.update(target.as_os_str().as_encoded_bytes());
    }
    if path.is_file()
        && let Err(error) = File::open(path).and_then(|mut file| io::copy(&mut file, &mut hasher))
    {
        hasher.update(error.to_string().as_bytes());
    }
    hasher.finalize().to_string()
}

fn hash_bytes(bytes: &[u8]) -> String {
    blake3::hash(bytes).to_string()
}
