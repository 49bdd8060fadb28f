//! Finds programs on the workstation.

use std::ffi::OsStr;
use std::path::{Path, PathBuf};

use super::{is_executable, program_files};

/// The program of this name on the workstation, or at this path; none where there is none that may
/// be executed.
pub fn on_path(program: &str) -> Option<PathBuf> {
    on_given_path(program, std::env::var_os("PATH"))
}

/// As [`on_path`], with `path` in place of the variable `PATH`.
pub fn on_given_path(program: &str, path: Option<impl AsRef<OsStr>>) -> Option<PathBuf> {
    if program.contains(std::path::is_separator) {
        let (directory, name) = program.split_at(program.rfind(std::path::is_separator)? + 1);
        let mut files = program_files(Path::new(directory), name).into_iter();
        return files.find(|file| is_executable(file));
    }
    which::which_in_global(program, path).ok()?.next()
}

#[cfg(all(test, unix))]
mod tests {
    use super::*;

    #[test]
    fn only_programs_are_found() {
        assert!(on_path("sh").is_some());
        assert!(on_path("/bin/sh").is_some());
        assert_eq!(on_path("/etc/passwd"), None);
        assert_eq!(on_path("no-such-program"), None);
    }

    #[test]
    fn only_an_executable_file_counts_as_the_program() {
        use std::os::unix::fs::PermissionsExt;
        let root = tempfile::tempdir().unwrap();
        let places = ["directory", "plain", "executable"].map(|it| root.path().join(it));
        std::fs::create_dir_all(places[0].join("tool")).unwrap();
        for (place, mode) in places[1..].iter().zip([0o644, 0o755]) {
            let file = place.join("tool");
            std::fs::create_dir(place).unwrap();
            std::fs::write(&file, "").unwrap();
            std::fs::set_permissions(&file, PermissionsExt::from_mode(mode)).unwrap();
        }
        let search = |places: &[PathBuf]| on_given_path("tool", std::env::join_paths(places).ok());
        let (plain, executable) = (places[1].join("tool"), places[2].join("tool"));
        assert_eq!(search(&places[..2]), None);
        assert_eq!(search(&places).as_ref(), Some(&executable));
        assert_eq!(on_path(plain.to_str().unwrap()), None);
        assert_eq!(on_path(executable.to_str().unwrap()), Some(executable));
    }
}
