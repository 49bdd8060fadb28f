//! The user's console, and the events that end a run.

use std::ffi::OsString;
use std::fs::File;
use std::io::{self, IsTerminal, stderr, stdin, stdout};
use std::os::windows::io::{AsHandle, AsRawHandle, BorrowedHandle, RawHandle};
use std::process::{Command, ExitCode};

use tokio::signal::windows::{self, CtrlBreak, CtrlC, CtrlClose};
use windows_sys::Win32::Foundation::{HANDLE_FLAG_INHERIT, SetHandleInformation};
use windows_sys::Win32::System::Console::{
    ENABLE_ECHO_INPUT, ENABLE_LINE_INPUT, ENABLE_VIRTUAL_TERMINAL_PROCESSING, GetConsoleMode,
    SetConsoleMode,
};

use super::check;
use super::files::open_file_id;

/// Prepares the standard streams. Returns whether a terminal understands escape sequences.
pub fn prepare() -> bool {
    let outputs = [stdout().as_raw_handle(), stderr().as_raw_handle()];
    for handle in outputs.into_iter().chain([stdin().as_raw_handle()]) {
        // Every child would inherit them, and a background process would keep a pipe open.
        // SAFETY: an invalid handle only makes the call fail.
        unsafe { SetHandleInformation(handle, HANDLE_FLAG_INHERIT, 0) };
    }
    outputs.into_iter().all(|handle| match mode(handle) {
        Some(mode) => set_mode(handle, mode | ENABLE_VIRTUAL_TERMINAL_PROCESSING).is_ok(),
        None => true,
    })
}

/// The mode of a console. `None` for any other stream.
fn mode(handle: RawHandle) -> Option<u32> {
    let mut mode = 0;
    // SAFETY: an invalid handle only makes the call fail.
    check(unsafe { GetConsoleMode(handle, &mut mode) }).ok()?;
    Some(mode)
}

fn set_mode(handle: RawHandle, mode: u32) -> io::Result<()> {
    // SAFETY: an invalid handle only makes the call fail.
    check(unsafe { SetConsoleMode(handle, mode) })
}

/// Whether standard output and standard error end up in different places. Pipes have no identity,
/// so only a file on disk counts as a place of its own.
pub fn are_streams_separate() -> bool {
    let file_of = |handle: BorrowedHandle<'_>| {
        let file = File::from(handle.try_clone_to_owned().ok()?);
        let is_on_disk = !file.is_terminal() && file.metadata().ok()?.is_file();
        open_file_id(&file).ok().filter(|_| is_on_disk)
    };
    file_of(stdout().as_handle()) != file_of(stderr().as_handle())
}

/// Runs `command` on the user's console, and returns its exit code.
pub fn hand_over(command: &mut Command) -> io::Result<i32> {
    // While a handler exists, ctrl-C is for the command and does not end this process.
    let _handler = windows::ctrl_c()?;
    Ok(command.status()?.code().unwrap_or(1))
}

/// Returns `None`: [`hand_over`] needs no helper process.
pub fn session_main(_arguments: impl Iterator<Item = OsString>) -> Option<ExitCode> {
    None
}

/// A changed mode of the console on standard input. Dropping it restores the earlier mode.
pub struct InputMode(u32);

impl InputMode {
    /// Keys arrive without enter, and are not shown. `None` without a console.
    pub fn single_keys() -> Option<Self> {
        let before = mode(stdin().as_raw_handle())?;
        let changed = before & !(ENABLE_LINE_INPUT | ENABLE_ECHO_INPUT);
        set_mode(stdin().as_raw_handle(), changed).ok()?;
        Some(Self(before))
    }

    /// Returns `None`: a console does not show ctrl-C.
    pub fn hide_control_keys() -> Option<Self> {
        None
    }
}

impl Drop for InputMode {
    fn drop(&mut self) {
        // The console may be gone.
        let _ = set_mode(stdin().as_raw_handle(), self.0);
    }
}

/// Always false, because closing the console counts as ctrl-C.
pub fn has_hung_up() -> bool {
    false
}

/// The requests to end a run: ctrl-C, ctrl-Break and closing the console.
pub struct Signals(CtrlC, CtrlBreak, CtrlClose);

impl Signals {
    /// Installs the handlers, so that these events no longer end the process at once.
    pub fn take() -> io::Result<Self> {
        Ok(Self(
            windows::ctrl_c()?,
            windows::ctrl_break()?,
            windows::ctrl_close()?,
        ))
    }

    /// Waits for the next event.
    pub async fn next(&mut self) {
        tokio::select! {
            _ = self.0.recv() => {}
            _ = self.1.recv() => {}
            _ = self.2.recv() => {}
        }
    }
}
