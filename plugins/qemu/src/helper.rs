//! The start of a process that the driver has spawned: `__qemu switch` or `__qemu qemu PROGRAM …`.

use std::ffi::OsString;
use std::io;
use std::os::fd::{BorrowedFd, RawFd};
use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::{Command, ExitCode};

use rustix::io::{FdFlags, fcntl_setfd};

use crate::daemon::HELPER_WORD;
use crate::switch;

/// Runs the helper if `arguments`, without the name of the program, ask for it. A program that gives
/// its own path to [`Qemu::new`](crate::Qemu::new) must call this first.
pub fn helper_main(mut arguments: impl Iterator<Item = OsString>) -> Option<ExitCode> {
    if arguments.next()? != HELPER_WORD {
        return None;
    }
    let verb = arguments.next().unwrap_or_default();
    let result = match verb.to_str() {
        Some("switch") => restart_as_switch(),
        Some("qemu") => execute("qemu", arguments),
        Some("serve") => switch::serve(),
        _ => Err(io::Error::other("unknown verb of the helper")),
    };
    Some(result.map_or_else(
        |error| {
            eprintln!("{error}");
            ExitCode::FAILURE
        },
        |()| ExitCode::SUCCESS,
    ))
}

/// The switch executes itself once, so that it loses the inherited files as QEMU does.
fn restart_as_switch() -> io::Result<()> {
    let program = std::env::current_exe()?.into_os_string();
    let words = [program, HELPER_WORD.into(), "serve".into()];
    execute("switch", words.into_iter())
}

/// Replaces this process by a command that is independent of the kitchen and of its terminal.
fn execute(name: &str, mut words: impl Iterator<Item = OsString>) -> io::Result<()> {
    // Without a session of its own, a paused machine would get SIGHUP when the kitchen exits.
    rustix::process::setsid()?;
    let pid_file = Path::new(name).with_extension("pid");
    std::fs::write(pid_file, format!("{}\n", std::process::id()))?;
    close_inherited_files_on_exec()?;
    let program = words.next().unwrap_or_default();
    let error = Command::new(&program).args(words).exec();
    Err(io::Error::other(format!("{}: {error}", program.display())))
}

/// Whoever started the kitchen may wait for the end of a pipe or for a lock that it has passed on.
#[allow(
    unsafe_code,
    reason = "inherited files are known only by their numbers"
)]
fn close_inherited_files_on_exec() -> io::Result<()> {
    for entry in std::fs::read_dir("/dev/fd")? {
        let number = entry?.file_name().to_str().map(str::parse::<RawFd>);
        if let Some(Ok(number @ 3..)) = number {
            // SAFETY: the file was just listed, and the only thread of this process has closed none.
            let file = unsafe { BorrowedFd::borrow_raw(number) };
            fcntl_setfd(file, FdFlags::CLOEXEC)?;
        }
    }
    Ok(())
}
