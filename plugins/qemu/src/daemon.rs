//! Processes that outlive the kitchen: QEMU and the switch.
//!
//! The kitchen locks `NAME.lock` and passes it on as standard input. The lock is therefore held from
//! before the process exists until it has ended, whenever the kitchen is killed. While it is held, the
//! id in `NAME.pid` cannot belong to another process.

use std::ffi::OsString;
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::Duration;

use banquet_sdk::{Context, Error, Result};
use banquet_system::files::remove_if_exists;
use banquet_system::{os, private};
use rustix::process::{Pid, Signal, kill_process};
use tokio::process::Command;

/// The first argument of a process that is a helper and not a kitchen.
pub const HELPER_WORD: &str = "__qemu";

const POLL: Duration = Duration::from_millis(5);
const KILL_LIMIT: Duration = Duration::from_secs(60);
const EXIT_LIMIT: Duration = Duration::from_secs(5);
const SHOWN_LINES: usize = 5;

pub struct Daemon<'a> {
    pub directory: &'a Path,
    /// The stem of its files, and the verb of the helper.
    pub name: &'static str,
}

impl Daemon<'_> {
    fn file(&self, extension: &str) -> PathBuf {
        self.directory.join(self.name).with_extension(extension)
    }

    pub fn is_running(&self) -> bool {
        let lock = File::open(self.file("lock"));
        lock.is_ok_and(|lock| matches!(os::try_lock_shared(&lock), Ok(false)))
    }

    /// Whether the process has ended without removing its pid file, as it does when it is killed.
    pub fn has_crashed(&self) -> bool {
        // In this order: a process that ends properly removes the file before the lock is free.
        !self.is_running() && self.file("pid").exists() && !self.is_running()
    }

    /// Whether a signal has ended QEMU. A guest that switches itself off leaves neither trace.
    pub fn was_killed(&self) -> bool {
        self.has_crashed() || self.last_errors().contains("terminating on signal")
    }

    /// Starts the process in its directory. Returns false if the lock is held.
    pub fn spawn(&self, helper: &Path, arguments: &[OsString]) -> Result<bool> {
        let mut options = private::options();
        let lock = options.read(true).append(true).create(true);
        let lock = lock.open(self.file("lock"))?;
        if !os::try_lock(&lock)? {
            return Ok(false);
        }
        remove_if_exists(&self.file("pid"))?;
        let log = private::create(&self.file("log"))?;
        // The runtime reaps the process if it ends before the kitchen does.
        Command::new(helper)
            .args([HELPER_WORD, self.name])
            .args(arguments)
            .current_dir(self.directory)
            .stdin(lock)
            .stdout(Stdio::null())
            .stderr(log)
            .spawn()
            .map_err(|error| Error::machine(format!("start {}: {error}", helper.display())))?;
        Ok(true)
    }

    fn read_id(&self) -> Option<Pid> {
        let text = fs::read_to_string(self.file("pid")).ok()?;
        let id = text.strip_suffix('\n')?.parse().ok();
        id.filter(|id| *id > 1).and_then(Pid::from_raw)
    }

    /// Waits if the process is exiting. It loses its command line first, and may close its sockets before its lock.
    pub async fn finish_exit(&self) {
        let line = self
            .read_id()
            .and_then(|id| fs::read(format!("/proc/{}/cmdline", id.as_raw_nonzero())).ok());
        if line.is_some_and(|it| it.is_empty()) {
            let _ = tokio::time::timeout(EXIT_LIMIT, self.ended()).await;
        }
    }

    /// Sends a signal if the process runs and has written its id.
    pub fn signal(&self, signal: Signal) -> Result<()> {
        let Some(id) = self.read_id() else {
            return Ok(());
        };
        if !self.is_running() {
            return Ok(());
        }
        match kill_process(id, signal) {
            Ok(()) | Err(rustix::io::Errno::SRCH) => Ok(()),
            Err(error) => Err(Error::machine(format!("signal {}: {error}", self.name))),
        }
    }

    /// Kills the process, and waits until it is gone.
    pub async fn kill(&self, cx: &Context) -> Result<()> {
        let what = format!("ending the process {}", self.name);
        cx.poll(&what, POLL, KILL_LIMIT, || async {
            self.signal(Signal::KILL)?;
            Ok((!self.is_running()).then_some(()))
        })
        .await?;
        remove_if_exists(&self.file("pid"))?;
        Ok(remove_if_exists(&self.file("log"))?)
    }

    /// Returns when the process has ended. The caller sets the limit.
    pub async fn ended(&self) {
        while self.is_running() {
            tokio::time::sleep(POLL * 4).await;
        }
    }

    /// The last lines of its standard error, as one line.
    pub fn last_errors(&self) -> String {
        let log = fs::read(self.file("log")).unwrap_or_default();
        let log = String::from_utf8_lossy(&log);
        let lines: Vec<_> = log.lines().filter(|it| !it.contains("warning:")).collect();
        lines[lines.len().saturating_sub(SHOWN_LINES)..].join("; ")
    }
}
