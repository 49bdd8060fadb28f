//! Starts and ends processes. Each command leads a process group, and is on the list of the guard.

use std::ffi::OsStr;
use std::io;
use std::os::unix::process::ExitStatusExt;
use std::path::{Path, PathBuf};
use std::process::ExitStatus;

use process_wrap::tokio::{ChildWrapper, CommandWrap, KillOnDrop, ProcessGroup};
use rustix::process::{Pid, Signal, kill_process, kill_process_group, test_kill_process};
use tokio::process::{Child, Command};

pub use super::guard::Guarded;
use super::open_files::restore_limit;
use super::process_table::SOURCE;
use crate::process::Ends;

/// A command that runs `line` in the workstation's shell, behind the words of `prefix`.
pub fn shell(prefix: &[String], line: &str) -> Command {
    let mut words = prefix.iter().map(String::as_str).chain(["sh", "-c", line]);
    let mut command = Command::new(words.next().unwrap_or_default());
    command.args(words);
    command
}

/// A command that runs a program or script, given by its path or by its name on the `PATH`.
pub fn command(program: impl AsRef<OsStr>) -> Command {
    Command::new(program)
}

/// Creates a [`command`] that runs in `directory`. A relative `program` is resolved from there.
pub fn command_in(directory: &Path, program: &OsStr) -> Command {
    let mut command = Command::new(program);
    command.current_dir(directory);
    command
}

/// The files that may be the program `name` in `directory`, the preferred one first.
pub fn program_files(directory: &Path, name: &str) -> Vec<PathBuf> {
    vec![directory.join(name)]
}

/// The name of the program in a file with this name.
pub fn program_name(file_name: &str) -> &str {
    file_name
}

/// Whether this user may run `file`.
pub fn is_executable(file: &Path) -> bool {
    // Most files that are asked about do not exist, and this finds that out more cheaply.
    file.exists() && which::which(Path::new(".").join(file)).is_ok()
}

/// Starts `command` so that it ends if this process is killed. If the guard is dropped first,
/// processes that the command has left behind keep running.
pub fn start(mut command: Command, ends: Ends) -> io::Result<(Box<dyn ChildWrapper>, Guarded)> {
    restore_limit(&mut command);
    let guarded = Guarded::new(&mut command, ends);
    let mut wrap = CommandWrap::from(command);
    wrap.wrap(KillOnDrop).wrap(ProcessGroup::leader());
    Ok((wrap.spawn()?, guarded))
}

/// Starts a command that leaves no process behind. It ends if this process is killed.
pub fn spawn(mut command: Command) -> io::Result<(Child, Guarded)> {
    restore_limit(&mut command);
    let guarded = Guarded::new(&mut command, Ends::Family);
    command.kill_on_drop(true).process_group(0);
    Ok((command.spawn()?, guarded))
}

/// Kills the command `id` of [`start`] or [`spawn`], and what ends with it.
pub fn kill(id: u32, ends: Ends) {
    let descendants = match ends {
        Ends::Group => Ok(Vec::new()),
        Ends::Family => SOURCE.descendants(id),
    };
    // A process that is already gone needs no signal.
    let _ = pid(id).map(|group| kill_process_group(group, Signal::KILL));
    match descendants {
        Ok(ids) => ids.into_iter().for_each(kill_one),
        Err(error) => tracing::warn!(id, %error, "only the process group was killed"),
    }
}

/// Kills the processes that outlived a killed kitchen and its guard. They have `argument`, and
/// `variable` (`NAME=VALUE`) in their environment. Returns how many were found.
pub fn kill_leftovers(argument: &str, variable: &OsStr) -> io::Result<usize> {
    let found = SOURCE.find(argument, variable)?;
    found.iter().copied().for_each(kill_one);
    Ok(found.len())
}

fn kill_one(id: u32) {
    let _ = pid(id).map(|process| kill_process(process, Signal::KILL));
}

/// Keeps ctrl-C on the terminal from reaching `command`, so that only [`interrupt`] does.
pub fn shield_from_interrupts(command: &mut Command) {
    command.process_group(0);
}

/// Asks the kitchen with this process id to clean up and end.
pub fn interrupt(id: u32) -> io::Result<()> {
    let process = pid(id).ok_or(io::ErrorKind::InvalidInput)?;
    Ok(kill_process(process, Signal::TERM)?)
}

/// Whether it is certain that no process has this id.
pub fn has_ended(id: u32) -> bool {
    pid(id).is_some_and(|it| test_kill_process(it) == Err(rustix::io::Errno::SRCH))
}

/// The number of the signal that ended a process.
pub fn ending_signal(status: ExitStatus) -> Option<i32> {
    status.signal()
}

fn pid(id: u32) -> Option<Pid> {
    Pid::from_raw(id.try_into().ok()?)
}
