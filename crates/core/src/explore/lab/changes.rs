//! Finds the members that differ from the release of `--since`, before any machine is made.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use banquet_sdk::releases::Release;
use banquet_stack::compose::{Changes, Project};
use banquet_stack::release::{CodeReader, Mapping};
use banquet_system::os;

use super::old_release::OldRelease;
use crate::config::Problem;
use crate::explore::model::{ACCEPTED_DIRECTORY, Since, Stack};

/// `kitchen_files` are the user's own.
pub(super) fn find_changes(
    word: &str,
    stack: &Stack,
    compose: Option<Project>,
    kitchen_files: &[PathBuf],
) -> Result<Since, Problem> {
    let root = &stack.root;
    let old = OldRelease::open(&[word.into()], root)?;
    let tree = Tree::compare(&old.release, root);
    let changes = match compose {
        Some(project) => Changes::find(&project, root, &old.release, &tree.changed)
            .map_err(Problem::from_error)?,
        None => Changes::without_services(&tree.changed),
    };
    let mut since = Since {
        release: word.into(),
        changes: changes.services.clone(),
        ..Since::default()
    };
    let mut unused = changes.unused_files.clone();
    // Text for people changes no program, and a new file that git does not track is rather a log or a report.
    unused.retain(|file| {
        !tree.untracked.contains(file) && file.extension().is_none_or(|own| own != "md")
    });
    let kitchen_files: Vec<PathBuf> = kitchen_files
        .iter()
        .filter_map(|own| os::real_path(own).ok())
        .collect();
    let has_new_settings = unused.iter().any(|file| kitchen_files.contains(file));
    let is_built_elsewhere = unused
        .iter()
        .any(|file| changes.is_beside_other_dockerfile(file));
    for suite in stack.suites() {
        let name = stack.name_service(suite);
        let reason = match stack.outline.service_of(suite) {
            _ if since.changes.contains_key(name) => continue,
            _ if has_new_settings => "the kitchen file",
            None if !unused.is_empty() || !old.release.variables.is_empty() => {
                "files that its converge may use"
            }
            Some(service)
                if changes.has_given_image(name)
                    && (is_built_elsewhere
                        || (service.unversioned_image.is_some() && !unused.is_empty())) =>
            {
                "files from which its image may be built"
            }
            _ => {
                since.unchanged.push(name.into());
                continue;
            }
        };
        since.changes.insert(name.into(), vec![reason.into()]);
    }
    since.unchanged.dedup();
    let name = |file: &PathBuf| {
        file.strip_prefix(&tree.top)
            .unwrap_or(file)
            .display()
            .to_string()
    };
    // With new settings, or with members that Compose does not know, these files have had their tests.
    let mut suites = stack.suites();
    if !has_new_settings && suites.all(|suite| stack.outline.service_of(suite).is_some()) {
        since.unused_files = unused.iter().map(name).collect();
    }
    Ok(since)
}

/// Its paths are those of the working tree.
struct Tree {
    top: PathBuf,
    changed: Vec<PathBuf>,
    /// Those of them that only the working tree has, without git knowing them.
    untracked: BTreeSet<PathBuf>,
}

impl Tree {
    fn compare(old: &Release, root: &Path) -> Self {
        let new = Release::working_tree(root);
        let reader = CodeReader::new(root, [old]);
        let mapping = Mapping::new(old, root);
        let top = mapping.working_top.clone();
        let accepted = os::real_path(root)
            .unwrap_or(root.into())
            .join(ACCEPTED_DIRECTORY);
        let names = reader.list_differences(old, &new).into_iter();
        let changed = names
            .map(|name| top.join(name))
            .filter(|file| !file.starts_with(&accepted));
        let files = reader.list(&new, &top).into_values();
        let untracked =
            files.filter(|file| !file.is_tracked && !mapping.to_release(&file.path).exists());
        Self {
            changed: changed.collect(),
            untracked: untracked.map(|file| file.path).collect(),
            top,
        }
    }
}
