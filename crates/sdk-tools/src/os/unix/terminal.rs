//! The user's terminal, and the signals that end a run.

use std::io::{self, IsTerminal, stdin};

use rustix::fs::{FileType, fstat};
use rustix::termios::{LocalModes, OptionalActions, Termios, tcgetattr, tcsetattr};
use tokio::signal::unix::{Signal, SignalKind, signal};

pub use super::pty::{run as hand_over, session_main};

/// Prepares the standard streams. Returns whether a terminal understands escape sequences.
pub fn prepare() -> bool {
    true
}

/// Whether standard output and standard error end up in different places.
pub fn are_streams_separate() -> bool {
    let (Ok(out), Ok(err)) = (fstat(io::stdout()), fstat(io::stderr())) else {
        return false;
    };
    // With `| tee`, both reach the terminal.
    let is_piped_to_terminal =
        FileType::from_raw_mode(out.st_mode) == FileType::Fifo && io::stderr().is_terminal();
    (out.st_dev, out.st_ino) != (err.st_dev, err.st_ino) && !is_piped_to_terminal
}

/// A changed mode of the terminal on standard input. Dropping it restores the earlier mode.
pub struct InputMode(Termios);

impl InputMode {
    /// Keys arrive without enter, and are not shown. `None` without a terminal.
    pub fn single_keys() -> Option<Self> {
        Self::without(LocalModes::ICANON | LocalModes::ECHO)
    }

    /// Ctrl-C is not shown as `^C`. `None` if the terminal does not show it anyway.
    pub fn hide_control_keys() -> Option<Self> {
        Self::without(LocalModes::ECHOCTL)
    }

    fn without(modes: LocalModes) -> Option<Self> {
        let before = tcgetattr(stdin()).ok();
        let before = before.filter(|it| it.local_modes.intersects(modes))?;
        let mut changed = before.clone();
        changed.local_modes -= modes;
        tcsetattr(stdin(), OptionalActions::Now, &changed).ok()?;
        Some(Self(before))
    }
}

impl Drop for InputMode {
    fn drop(&mut self) {
        // The terminal may be gone.
        let _ = tcsetattr(stdin(), OptionalActions::Now, &self.0);
    }
}

/// The requests to end a run: ctrl-C and SIGTERM.
pub struct Signals {
    interrupt: Signal,
    terminate: Signal,
}

impl Signals {
    /// Installs the handlers, so that these signals no longer end the process.
    pub fn take() -> io::Result<Self> {
        Ok(Self {
            interrupt: signal(SignalKind::interrupt())?,
            terminate: signal(SignalKind::terminate())?,
        })
    }

    /// Waits for the next signal.
    pub async fn next(&mut self) {
        tokio::select! {
            _ = self.interrupt.recv() => {}
            _ = self.terminate.recv() => {}
        }
    }
}
