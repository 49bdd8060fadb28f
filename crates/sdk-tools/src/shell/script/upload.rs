//! Cleans the scripts among files that are copied to an instance.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::{fs, io};

use banquet_sdk::{Context, Error, Result, Shell};
use banquet_system::os;
use banquet_system::scratch::Scratch;

use super::clean::{Head, Language, Script};
use super::sites::{self, Usage};

/// A script below a directory of such a name is data, unless another script runs it.
const FIXTURE_DIRECTORIES: &[&str] = &["fixtures", "fixture", "testdata"];

/// Files and directories to upload in place of the user's. They differ only in their scripts.
#[derive(Debug)]
pub struct CleanFiles {
    paths: Vec<PathBuf>,
    _scratch: Option<Scratch>,
}

impl CleanFiles {
    /// Cleans the scripts in `paths` for the instance of `cx`. A script is a file with a `#!` line
    /// or the extension of a shell, one that such a file sources, or `program`, which is one of
    /// `paths`. Nothing changes for Windows.
    pub fn new(cx: &Context, paths: &[PathBuf], program: Option<&Path>) -> Result<Self> {
        let changes = match cx.shell() {
            Shell::Posix => find_changes(paths, program)?,
            Shell::PowerShell => BTreeMap::new(),
        };
        let scratch = (!changes.is_empty()).then(|| Scratch::of(cx)).transpose()?;
        let mut paths = paths.to_vec();
        for (index, path) in paths.iter_mut().enumerate() {
            if let Some(scratch) = &scratch
                && changes.keys().any(|changed| changed.starts_with(&*path))
            {
                let directory = scratch.path().join(index.to_string());
                let copy = directory.join(path.file_name().unwrap_or_default());
                fs::create_dir(&directory)
                    .and_then(|()| copy_tree(path, &copy, &changes))
                    .map_err(|error| Error::machine(format!("copy {}: {error}", path.display())))?;
                *path = copy;
            }
        }
        Ok(Self {
            paths,
            _scratch: scratch,
        })
    }

    /// The paths to upload, in the order and with the file names of the given ones.
    pub fn paths(&self) -> Vec<&Path> {
        self.paths.iter().map(PathBuf::as_path).collect()
    }
}

/// Replaces `copy`, the kitchen's own copy of the script `original`, by the clean version.
pub fn clean_copy(original: &Path, copy: &Path) -> Result<()> {
    if let Some(head) = Head::read(original)
        && let Some(script) = Script::read(original, head)?
        && script.is_changed()
    {
        fs::remove_file(copy)?;
        fs::write(copy, script.clean)?;
        fs::set_permissions(copy, fs::metadata(original)?.permissions())?;
    }
    Ok(())
}

struct File {
    path: PathBuf,
    head: Head,
    is_fixture: bool,
}

/// The clean bytes of each script that differs from them.
fn find_changes(roots: &[PathBuf], program: Option<&Path>) -> Result<BTreeMap<PathBuf, Vec<u8>>> {
    let mut files = Vec::new();
    for root in roots {
        // An upload of the whole project contains the scratch directory.
        let below =
            banquet_system::files::walk(root, |entry| entry.file_name() != ".kitchen").flatten();
        files.extend(read_file(root, root));
        files.extend(below.filter_map(|entry| read_file(root, entry.path())));
    }
    let (mut changes, mut run_names) = (BTreeMap::new(), BTreeSet::<String>::new());
    loop {
        let is_script = |file: &mut File| {
            let name = file.path.file_name().unwrap_or_default().to_string_lossy();
            (file.head.language != Language::Unknown && !file.is_fixture)
                || program == Some(&file.path)
                || run_names.contains(&*name)
        };
        let scripts: Vec<File> = files.extract_if(.., is_script).collect();
        if scripts.is_empty() {
            return Ok(changes);
        }
        for File { path, head, .. } in scripts {
            let Some(script) = Script::read(&path, head)? else {
                continue;
            };
            sites::visit(script.code(), |site| {
                if ["/etc/", "/usr/"]
                    .iter()
                    .any(|it| site.word.value.starts_with(it))
                {
                    return;
                }
                let name = site.word.file_name();
                run_names.insert(name.into());
                run_names.extend((site.usage == Usage::Load).then(|| format!("{name}.bash")));
            });
            if script.is_changed() {
                changes.insert(path, script.clean);
            }
        }
    }
}

/// Files that cannot be read are left to the upload, which reports them.
fn read_file(root: &Path, path: &Path) -> Option<File> {
    if path != root && path.is_symlink() {
        let target = path.canonicalize().ok()?;
        // A link within the tree leads to the clean copy of its target.
        if target.starts_with(root.canonicalize().ok()?) {
            return None;
        }
    }
    let mut parts = path.strip_prefix(root).unwrap_or(path).iter();
    Some(File {
        head: Head::read(path)?,
        path: path.into(),
        is_fixture: parts.any(|part| FIXTURE_DIRECTORIES.iter().any(|it| part == *it)),
    })
}

/// Copies `from` with its modes and links, and with `changes` in place of their files.
fn copy_tree(from: &Path, to: &Path, changes: &BTreeMap<PathBuf, Vec<u8>>) -> io::Result<()> {
    let metadata = fs::metadata(from)?;
    let mut mode = os::mode(from, &metadata);
    if metadata.is_dir() {
        fs::create_dir(to)?;
        for entry in fs::read_dir(from)? {
            let entry = entry?;
            let (from, to) = (entry.path(), to.join(entry.file_name()));
            if from.is_symlink() && !changes.contains_key(&from) && !os::IS_WINDOWS {
                os::copy_link(&from, &to)?;
                continue;
            }
            if entry.file_name() != ".kitchen" {
                copy_tree(&from, &to, changes)?;
            }
        }
        // The copy must be removable.
        mode |= 0o700;
    } else if metadata.is_file() {
        let mut copy = fs::File::create(to)?;
        match changes.get(from) {
            Some(clean) => io::copy(&mut &clean[..], &mut copy)?,
            None => io::copy(&mut fs::File::open(from)?, &mut copy)?,
        };
        copy.set_modified(metadata.modified()?)?;
    } else {
        return Ok(());
    }
    os::set_mode(to, mode)
}
