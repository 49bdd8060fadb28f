//! A killed test does not drop its project. So each project keeps a script that destroys it, and
//! `tests/run` runs the scripts that are left in the end.

use std::ffi::OsStr;
use std::path::{Path, PathBuf};
use std::process::Command;

/// Stores a script that runs `destroy`, and then removes the directory `project`.
pub(super) fn register(project: &Path, destroy: &Command) {
    let Some(path) = script_path(project) else {
        return;
    };
    let mut script = format!("cd {} || exit\n(\n", quote(project.as_os_str()));
    for (name, value) in destroy.get_envs() {
        script += &match value {
            Some(value) => format!("export {}={}\n", quote(name), quote(value)),
            None => format!("unset {}\n", quote(name)),
        };
    }
    let words = std::iter::once(destroy.get_program()).chain(destroy.get_args());
    let words: Vec<_> = words.map(quote).collect();
    script += &format!("test ! -e .kitchen || {} >/dev/null\n", words.join(" "));
    script += &format!(") && rm -rf {}\n", quote(project.as_os_str()));
    std::fs::write(path, script).expect("a script for the cleanup");
}

pub(super) fn unregister(project: &Path) {
    if let Some(path) = script_path(project) {
        // A project that ran no command has none.
        let _ = std::fs::remove_file(path);
    }
}

fn script_path(project: &Path) -> Option<PathBuf> {
    let directory = PathBuf::from(std::env::var_os("BANQUET_RUN_DIRECTORY")?);
    Some(
        directory
            .join(project.file_name()?)
            .with_extension("cleanup"),
    )
}

fn quote(word: &OsStr) -> String {
    shell_words::quote(&word.to_string_lossy()).into_owned()
}
