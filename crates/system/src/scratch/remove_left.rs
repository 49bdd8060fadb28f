//! What killed processes left below `.kitchen/tmp`.

use std::collections::BTreeSet;
use std::fs::File;
use std::io;
use std::path::Path;

use super::held::{BELOW, ELSEWHERE, LETTERS, LOCK, elsewhere_prefix, is_no_link};

/// Removes the directories that killed processes left below `kitchen_dir` (`.kitchen`); gives what
/// could not be removed, and why. What a living process holds stays as it is. Blocks.
pub fn remove_left(kitchen_dir: &Path) -> Vec<String> {
    let mut failed = Vec::new();
    let place = kitchen_dir.join(BELOW);
    if !place.exists() || is_no_link(&place).is_err() {
        return failed;
    }
    for entry in std::fs::read_dir(&place).into_iter().flatten().flatten() {
        let name = entry.file_name();
        let Some(id) = name.to_str().and_then(|name| name.strip_suffix(LOCK)) else {
            continue;
        };
        if id.len() != LETTERS || !id.bytes().all(|byte| byte.is_ascii_alphanumeric()) {
            continue;
        }
        let is_file = entry.file_type().is_ok_and(|kind| kind.is_file());
        // For writing: some file systems lock nothing else.
        if is_file
            && let Ok(lock) = File::options().read(true).write(true).open(entry.path())
            && lock.try_lock().is_ok()
        {
            one(&place, id, &lock, &mut failed);
        }
    }
    let _ = std::fs::remove_dir(&place);
    failed
}

/// `_lock` is held meanwhile: no other process removes the same.
fn one(place: &Path, id: &str, _lock: &File, failed: &mut Vec<String>) {
    let directory = place.join(id);
    remove_elsewhere(&directory, id, failed);
    if gone(&directory, std::fs::remove_dir_all(&directory), failed) {
        let lock = place.join(format!("{id}{LOCK}"));
        gone(&lock, std::fs::remove_file(&lock), failed);
    }
}

fn gone(path: &Path, removed: io::Result<()>, failed: &mut Vec<String>) -> bool {
    match removed {
        Err(error) if error.kind() != io::ErrorKind::NotFound => {
            failed.push(format!("remove {}: {error}", path.display()));
            false
        }
        _ => true,
    }
}

/// Removes the directories that were made outside of `.kitchen`.
fn remove_elsewhere(directory: &Path, id: &str, failed: &mut Vec<String>) {
    let Ok(noted) = crate::outside::file::read(&directory.join(ELSEWHERE), 1 << 20) else {
        return;
    };
    let prefix = elsewhere_prefix(id);
    let noted = String::from_utf8_lossy(&noted);
    let places: BTreeSet<&str> = noted.lines().collect();
    for place in places {
        for entry in std::fs::read_dir(place).into_iter().flatten().flatten() {
            let name = entry.file_name();
            let is_named = name.to_str().is_some_and(|it| it.starts_with(&prefix));
            if is_named && is_own_directory(&entry) {
                gone(&entry.path(), std::fs::remove_dir_all(entry.path()), failed);
            }
        }
    }
}

/// Others may have put something of that name into a place that all share.
fn is_own_directory(entry: &std::fs::DirEntry) -> bool {
    entry
        .metadata()
        .is_ok_and(|about| about.is_dir() && crate::os::is_own(&entry.path(), &about))
}

#[cfg(test)]
mod tests {
    use super::super::Scratch;
    use super::*;

    #[test]
    fn what_a_living_process_holds_stays() {
        let kitchen = tempfile::tempdir().unwrap();
        let scratch = Scratch::below(kitchen.path()).unwrap();
        assert_eq!(remove_left(kitchen.path()), [""; 0]);
        assert!(scratch.path().is_dir());
    }

    #[test]
    fn what_nobody_holds_goes_and_nothing_else() {
        let kitchen = tempfile::tempdir().unwrap();
        let place = kitchen.path().join(BELOW);
        let dead = place.join("abcdefGHIJ12/.tmpxyz");
        std::fs::create_dir_all(&dead).unwrap();
        std::fs::write(dead.join("variables.json"), "secret").unwrap();
        let elsewhere = tempfile::tempdir().unwrap();
        let named = |id: &str| elsewhere.path().join(elsewhere_prefix(id) + "x");
        std::fs::create_dir_all(named("abcdefGHIJ12").join("socket")).unwrap();
        std::fs::create_dir_all(named("abcdefGHIJ13")).unwrap();
        let noted = elsewhere.path().display().to_string();
        std::fs::write(place.join("abcdefGHIJ12").join(ELSEWHERE), noted).unwrap();
        std::fs::write(place.join("abcdefGHIJ12.lock"), "").unwrap();
        std::fs::write(place.join("notes.lock"), "").unwrap();
        std::fs::create_dir(place.join("notes")).unwrap();
        assert_eq!(remove_left(kitchen.path()), [""; 0]);
        let mut left: Vec<_> = std::fs::read_dir(&place)
            .unwrap()
            .map(|entry| entry.unwrap().file_name())
            .collect();
        left.sort();
        assert!(!named("abcdefGHIJ12").exists() && named("abcdefGHIJ13").exists());
        assert_eq!(left, ["notes", "notes.lock"]);
    }
}
