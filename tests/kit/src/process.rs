//! Helper commands, and the processes of this machine.

use std::process::Command;

use assert_cmd::assert::OutputAssertExt;

use crate::Directory;
use crate::environment::{create_home, isolate};

/// Runs a command that must succeed, and returns its trimmed standard output.
#[track_caller]
pub(crate) fn output_of(command: &mut Command) -> String {
    let ended = command.assert().success();
    let output = String::from_utf8_lossy(&ended.get_output().stdout);
    output.trim().to_owned()
}

/// Runs `docker`, which must succeed, and returns its trimmed standard output.
#[track_caller]
pub fn ask_docker(arguments: &[&str]) -> String {
    output_of(Command::new("docker").args(arguments))
}

/// Runs a command in the environment that a [`Project`](crate::Project) gives to the kitchen. The error has
/// the command line and the reason.
pub fn check_command(program: &str, arguments: &[&str]) -> Result<(), String> {
    let line = format!("{program} {}", arguments.join(" "));
    let home = Directory::default();
    create_home(home.path());
    let mut command = Command::new(program);
    isolate(command.args(arguments), home.path());
    match command.output() {
        Ok(output) if output.status.success() => Ok(()),
        Ok(output) => Err(format!(
            "`{line}`: {}",
            String::from_utf8_lossy(&output.stderr).trim()
        )),
        Err(error) => Err(format!("`{line}`: {error}")),
    }
}

pub(crate) fn is_root() -> bool {
    output_of(Command::new("id").arg("-u")) == "0"
}

/// The ids and command lines of the processes whose command line contains `text`. Linux only.
pub fn find_processes(text: &str) -> Vec<(u32, String)> {
    let entries = std::fs::read_dir("/proc").expect("/proc").flatten();
    let found = entries.filter_map(|entry| {
        let id = entry.file_name().to_str()?.parse().ok()?;
        let line = std::fs::read(entry.path().join("cmdline")).ok()?;
        let line = String::from_utf8_lossy(&line).replace('\0', " ");
        line.contains(text).then_some((id, line))
    });
    found.collect()
}

/// Sends a signal, such as `KILL` or `STOP`, to those of the processes that still exist.
pub fn send_signal(name: &str, processes: &[u32]) {
    let mut kill = Command::new("sh");
    kill.args(["-c", r#"kill -s "$0" "$@""#, name]);
    let _ = kill.args(processes.iter().map(u32::to_string)).output();
}
