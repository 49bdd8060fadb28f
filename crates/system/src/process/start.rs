//! How a process of the workstation is started: in a group of its own, and bound to the life of this
//! process.

use std::ffi::OsString;
use std::io;
use std::sync::Arc;

use process_wrap::tokio::ChildWrapper;
use tokio::process::{Child, Command};

use super::detours::{find_variable, start_with_detours};
use super::ends::Ends;
use crate::os::{self, Guarded};
use crate::owner::Owner;
use crate::scratch::Held;
use crate::trace::Call;

/// A process that was started, and what binds it to this one.
pub struct Started {
    /// It is killed when this is dropped.
    pub child: Box<dyn ChildWrapper>,
    /// Keep it as long as the child.
    pub bond: Bond,
}

/// Binds a process to this one: while this is kept, a `kill -9` of this process ends it, with what
/// [`Ends`] says.
#[derive(Debug)]
pub struct Bond {
    _guarded: Guarded,
    /// Has the directory that `KITCHEN_TMP` names.
    _held: Option<Arc<Held>>,
    _call: Option<Call>,
    /// The process group that ends with this. The child may be only a wrapper of the real program.
    group: Option<u32>,
}

impl Drop for Bond {
    fn drop(&mut self) {
        if let Some(id) = self.group {
            os::kill(id, Ends::Group);
        }
    }
}

/// Sets `PATH` and `KITCHEN_TMP`, and starts `command` with `start`.
fn bind<C: Send>(
    mut command: Command,
    start: impl FnOnce(Command) -> io::Result<(C, Guarded)> + Send,
) -> io::Result<(C, Bond)> {
    led(&mut command);
    let held = Owner::current().and_then(|owner| owner.held());
    if let Some(held) = &held {
        command.env("KITCHEN_TMP", held.directory());
    }
    let call = Call::begin(|| describe(&command));
    let (child, guarded) = start_with_detours(command, start)?;
    let bond = Bond {
        _guarded: guarded,
        _held: held,
        _call: call,
        group: None,
    };
    Ok((child, bond))
}

/// The program and its subcommand. Other arguments can be secrets.
fn describe(command: &Command) -> String {
    let command = command.as_std();
    let first = command.get_args().next().and_then(|word| word.to_str());
    match first.filter(|word| word.bytes().all(|letter| letter.is_ascii_lowercase())) {
        Some(subcommand) => format!("process {} {subcommand}", command.get_program().display()),
        None => format!("process {}", command.get_program().display()),
    }
}

/// Starts `command` in a process group of its own. It is killed when the child is dropped.
pub fn start(command: Command, ends: Ends) -> io::Result<Started> {
    let (child, bond) = bind(command, |command| os::start(command, ends))?;
    Ok(Started { child, bond })
}

/// As [`run`](super::run) starts one, for a process that is talked to while it runs: in a process
/// group of its own, killed with the child when that is dropped. Keep the bond as long as the child.
pub fn spawn(command: Command) -> io::Result<(Child, Bond)> {
    let (child, mut bond) = bind(command, os::spawn)?;
    // On Windows, the job of the child does this.
    if !os::IS_WINDOWS {
        bond.group = child.id();
    }
    Ok((child, bond))
}

/// Gives `command` the [`path`], unless it has a `PATH` of its own.
pub(crate) fn led(command: &mut Command) {
    let own = |(name, _): (&std::ffi::OsStr, _)| name == "PATH";
    if !command.as_std().get_envs().any(own)
        && let Some(path) = path()
    {
        command.env("PATH", path);
    }
    apply_path_prefix(command);
}

/// The variable of a command with the directories that come first in its `PATH`. Unlike `PATH` itself, it
/// does no harm if a plugin passes it on to a machine.
pub const PATH_PREFIX: &str = "KITCHEN_PATH_PREFIX";

fn apply_path_prefix(command: &mut Command) {
    let Some(prefix) = find_variable(command, PATH_PREFIX).map(OsString::from) else {
        return;
    };
    let rest = find_variable(command, "PATH")
        .map(OsString::from)
        .or_else(|| std::env::var_os("PATH"))
        .unwrap_or_default();
    let directories = std::env::split_paths(&prefix).chain(std::env::split_paths(&rest));
    if let Ok(path) = std::env::join_paths(directories) {
        command.env("PATH", path).env_remove(PATH_PREFIX);
    }
}

/// `PATH` of commands of the workstation; none where they simply inherit it.
pub fn path() -> Option<OsString> {
    Owner::current()?.path()
}
