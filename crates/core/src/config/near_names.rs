//! Finds files that were probably meant as a kitchen file, such as `kitchen.yaml`.

use std::path::{Path, PathBuf};

/// The other files in the directory of `expected` whose name differs only in the spelling of the
/// extension, the order of its parts, a leading dot, the letter case, or an added `.txt`.
pub(super) fn beside(expected: &Path) -> Vec<PathBuf> {
    let name = expected.file_name().and_then(|name| name.to_str());
    let entries = expected.parent().and_then(|it| it.read_dir().ok());
    let (Some(name), Some(entries)) = (name, entries) else {
        return Vec::new();
    };
    let wanted = canonical_name(name);
    let is_near = |name: &str| canonical_name(name) == wanted;
    // A link to the file that is read loses nothing.
    let is_other_file = |path: &Path| path.canonicalize().ok() != expected.canonicalize().ok();
    let mut near: Vec<PathBuf> = entries
        .flatten()
        .filter(|entry| entry.file_name().to_str().is_some_and(is_near))
        .map(|entry| entry.path())
        .filter(|path| path != expected && path.is_file() && is_other_file(path))
        .collect();
    near.sort();
    near
}

fn canonical_name(name: &str) -> String {
    let name = name.trim().to_lowercase().replace(".yaml", ".yml");
    let name = name.trim_start_matches('.').trim_end_matches(".txt");
    name.replace(".yml.yml", ".yml")
        .replace(".yml.local", ".local.yml")
}
