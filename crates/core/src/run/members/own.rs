//! Commands of the workstation find this very kitchen: tests, hooks and scripts that call `kitchen`
//! mean the one that runs them.

use std::io;
use std::path::{Path, PathBuf};

use banquet_system::os;

use crate::run::kitchen::Kitchen;
use crate::state::unique_id;

/// The name under which commands look.
const NAME: &str = if os::IS_WINDOWS {
    "kitchen.exe"
} else {
    "kitchen"
};

/// The directory in which commands of the workstation must look first to find this very kitchen
/// under its name; none where `PATH` leads to it. The directory is below `.kitchen` and holds nothing
/// else, so that no other program is found in place of the one that the user means.
pub(crate) fn directory_of_own(kitchen: &Kitchen) -> io::Result<Option<PathBuf>> {
    let Some(program) = &kitchen.program else {
        return Ok(None);
    };
    let own = still_there(program);
    let path = kitchen.environment.variable("PATH");
    let found = banquet_system::os::on_given_path(NAME, path).and_then(|it| real(&it));
    if found.is_some() && found == real(&own) {
        return Ok(None);
    }
    linked(&kitchen.project.kitchen(), &own).map(Some)
}

fn real(file: &Path) -> Option<PathBuf> {
    file.canonicalize().ok()
}

/// The running `program`: also where its file was replaced or removed since it started.
pub(crate) fn still_there(program: &Path) -> PathBuf {
    if os::IS_LINUX && !program.is_file() {
        format!("/proc/{}/exe", std::process::id()).into()
    } else {
        program.into()
    }
}

/// A directory below `kitchen_dir` in which `kitchen` is `binary` and nothing else is.
fn linked(kitchen_dir: &Path, binary: &Path) -> io::Result<PathBuf> {
    let hash = blake3::hash(binary.as_os_str().as_encoded_bytes()).to_hex();
    let directory = kitchen_dir.join("bin").join(&hash[..12]);
    let link = directory.join(NAME);
    if os::is_alias(binary, &link) {
        return Ok(directory);
    }
    banquet_system::private::directory(&directory)?;
    let new = directory.join(format!(".{}", unique_id()));
    os::create_alias(binary, &new)?;
    std::fs::rename(&new, &link)?;
    Ok(directory)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_directory_of_its_own_leads_to_the_binary_also_a_second_time() {
        let kitchen = tempfile::tempdir().expect("a directory");
        let binary = std::env::current_exe().expect("the test runs");
        let first = linked(kitchen.path(), &binary).expect("it can be linked");
        let second = linked(kitchen.path(), &binary).expect("it is there already");
        assert_eq!(first, second);
        let entries: Vec<_> = std::fs::read_dir(&first)
            .expect("a directory")
            .map(|entry| entry.expect("an entry").file_name())
            .collect();
        assert_eq!(entries, [NAME]);
        assert!(os::is_alias(&binary, &first.join(NAME)));
        // Windows has a hard link or a copy, whose real path is its own.
        #[cfg(unix)]
        assert_eq!(real(&first.join(NAME)), real(&binary));
    }
}
