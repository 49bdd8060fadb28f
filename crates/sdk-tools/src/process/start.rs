//! How a process of the workstation is started: in a group of its own, and bound to the life of this
//! process.

use std::ffi::OsString;
use std::io;
use std::sync::Arc;

use process_wrap::tokio::{ChildWrapper, CommandWrap, KillOnDrop};
use tokio::process::{Child, Command};

use super::ends::Ends;
#[cfg(unix)]
use super::guard::Guarded;
use crate::owner::Owner;
use crate::scratch::Held;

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
    #[cfg(unix)]
    _guarded: Guarded,
    /// Has the directory that `KITCHEN_TMP` names.
    _held: Option<Arc<Held>>,
}

impl Bond {
    fn new(command: &mut Command, ends: Ends) -> Self {
        let held = Owner::current().and_then(|owner| owner.held());
        if let Some(held) = &held {
            command.env("KITCHEN_TMP", held.directory());
        }
        Self {
            #[cfg(unix)]
            _guarded: Guarded::new(command, ends),
            _held: held,
        }
    }
}

/// Starts `command` in a process group of its own. It is killed when the child is dropped.
pub fn start(mut command: Command, ends: Ends) -> io::Result<Started> {
    led(&mut command);
    let bond = Bond::new(&mut command, ends);
    let mut wrap = CommandWrap::from(command);
    wrap.wrap(KillOnDrop);
    #[cfg(unix)]
    wrap.wrap(process_wrap::tokio::ProcessGroup::leader());
    let child = wrap.spawn()?;
    Ok(Started { child, bond })
}

/// As [`run`](super::run) starts one, for a process that is talked to while it runs: in a process
/// group of its own, killed with the child when that is dropped. Keep the bond as long as the child.
pub fn spawn(mut command: Command) -> io::Result<(Child, Bond)> {
    led(&mut command);
    let bond = Bond::new(&mut command, Ends::Family);
    command.kill_on_drop(true);
    #[cfg(unix)]
    command.process_group(0);
    Ok((command.spawn()?, bond))
}

/// Gives `command` the [`path`], unless it has a `PATH` of its own.
pub(crate) fn led(command: &mut Command) {
    let own = |(name, _): (&std::ffi::OsStr, _)| name == "PATH";
    if !command.as_std().get_envs().any(own)
        && let Some(path) = path()
    {
        command.env("PATH", path);
    }
}

/// `PATH` of commands of the workstation; none where they simply inherit it.
pub fn path() -> Option<OsString> {
    Owner::current()?.path()
}
