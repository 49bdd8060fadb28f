//! The project's own scripts that select tests: `tests/run` and `.ci/changed`.
#![cfg(target_os = "linux")]

mod changed;
mod runner;

use std::process::Command;

use banquet_test_kit::{Directory, repository};

/// A directory with copies of these files and folders of the repository.
fn copy_of(paths: &[&str]) -> Directory {
    let directory = Directory::with_prefix("a checkout ");
    let mut cp = Command::new("cp");
    cp.args(["-r", "--parents"])
        .args(paths)
        .arg(directory.path());
    assert!(cp.current_dir(repository()).status().unwrap().success());
    directory
}

/// Runs a shell command, which must exit with `code`, and returns all its output. It does not see the
/// variables of this run of the tests.
#[track_caller]
fn run(directory: &Directory, line: &str, code: i32) -> String {
    let is_kept =
        |name: &str| ["PATH", "HOME", "CARGO_HOME"].contains(&name) || name.starts_with("RUSTUP_");
    let output = Command::new("sh")
        .args(["-ec", &format!("exec 2>&1; {line}")])
        .current_dir(directory.path())
        .env_clear()
        .envs(std::env::vars().filter(|(name, _)| is_kept(name)))
        .output()
        .unwrap();
    let text = String::from_utf8_lossy(&output.stdout).into_owned();
    assert_eq!(output.status.code(), Some(code), "{line}:\n{text}");
    text
}
