//! The user's terminal, and the signals that end a run.

use std::fs::File;
use std::io::{self, IsTerminal, stdin};
use std::os::fd::AsFd;
use std::sync::atomic::{AtomicBool, Ordering};

use rustix::fs::{FileType, fstat};
use rustix::io::Errno;
use rustix::stdio::{dup2_stderr, dup2_stdout};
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

static HAS_HUNG_UP: AtomicBool = AtomicBool::new(false);

/// Whether [`Signals`] has seen that the terminal was closed.
pub fn has_hung_up() -> bool {
    HAS_HUNG_UP.load(Ordering::Relaxed)
}

/// The requests to end a run: ctrl-C, SIGTERM, and SIGHUP from a terminal that was closed.
pub struct Signals {
    interrupt: Signal,
    terminate: Signal,
    /// `None` under `nohup`.
    hangup: Option<Signal>,
    has_request: bool,
}

impl Signals {
    /// Installs the handlers, so that these signals no longer end the process.
    pub fn take() -> io::Result<Self> {
        Ok(Self {
            interrupt: signal(SignalKind::interrupt())?,
            terminate: signal(SignalKind::terminate())?,
            hangup: if is_hangup_ignored() {
                None
            } else {
                Some(signal(SignalKind::hangup())?)
            },
            has_request: false,
        })
    }

    /// Waits for the next request. SIGHUP counts only as the first, because both the shell and the kernel
    /// send it, and nobody is left to be impatient.
    pub async fn next(&mut self) {
        loop {
            let hangup = async { self.hangup.as_mut()?.recv().await };
            let is_hangup = tokio::select! {
                biased;
                _ = self.interrupt.recv() => false,
                _ = self.terminate.recv() => false,
                Some(()) = hangup => true,
            };
            if is_hangup {
                HAS_HUNG_UP.store(true, Ordering::Relaxed);
                // Without /dev/null, the reports only lose their last lines.
                let _ = discard_terminal_output();
            }
            let is_first = !std::mem::replace(&mut self.has_request, true);
            if is_first || !is_hangup {
                return;
            }
        }
    }
}

#[allow(unsafe_code, reason = "no safe wrapper has this call")]
fn is_hangup_ignored() -> bool {
    // SAFETY: all zeros are a valid `sigaction`, and without a new action the call only reads the current one.
    unsafe {
        let mut current: libc::sigaction = std::mem::zeroed();
        libc::sigaction(libc::SIGHUP, std::ptr::null(), &raw mut current) == 0
            && current.sa_sigaction == libc::SIG_IGN
    }
}

/// Each write to a closed terminal fails, which must not keep a command from its cleanup and its reports.
fn discard_terminal_output() -> io::Result<()> {
    let null = File::options().write(true).open("/dev/null")?;
    if is_closed(io::stdout()) {
        dup2_stdout(&null)?;
    }
    if is_closed(io::stderr()) {
        dup2_stderr(&null)?;
    }
    Ok(())
}

/// Only a write tells: on macOS, a closed terminal still has its settings, and later seems to be no terminal.
fn is_closed(stream: impl AsFd) -> bool {
    let written = rustix::io::write(stream, &[]);
    !matches!(written, Ok(_) | Err(Errno::AGAIN | Errno::INTR))
}
