//! A shell that outlives this process by a moment. It ends the commands that run while this process
//! is killed, and needs no file for it.

use std::io::{self, PipeWriter, Write};
use std::os::unix::process::CommandExt;
use std::process::{Command, Stdio};
use std::sync::OnceLock;
use std::sync::atomic::{AtomicU32, Ordering::Relaxed};

use crate::process::Ends;

/// Longest line that the guard gets, in bytes: two numbers of ten digits, and a word.
const LINE: usize = 28;

/// One for the whole process, whatever runs in it: it ends all commands when the process is killed,
/// and a process dies as a whole.
static GUARD: OnceLock<Option<Guard>> = OnceLock::new();
/// Commands so far; each has its own number.
static COMMANDS: AtomicU32 = AtomicU32::new(0);

struct Guard {
    input: PipeWriter,
    /// With a reader left, whoever writes to a guard that was killed gets an error and no signal.
    _reader: io::PipeReader,
}

impl Guard {
    fn start() -> io::Result<Self> {
        let (reader, input) = io::pipe()?;
        // No command waits for a guard that does not read.
        rustix::io::ioctl_fionbio(&input, true)?;
        let mut shell = Command::new("sh")
            .args(["-c", include_str!("guard.sh"), "kitchen-guard"])
            .stdin(reader.try_clone()?)
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            // What reaches the kitchen's group does not reach it.
            .process_group(0)
            .spawn()?;
        // To a build server that waits for its end, a zombie would look alive.
        std::thread::Builder::new().spawn(move || shell.wait())?;
        Ok(Self {
            input,
            _reader: reader,
        })
    }

    /// Allocates nothing: a process that has just forked calls it.
    fn send(&self, number: u32, group: Option<(i32, Ends)>) {
        let mut line = [0; LINE];
        let mut rest = &mut line[..];
        let written = match group {
            Some((group, Ends::Family)) => writeln!(rest, "{number} {group}"),
            Some((group, Ends::Group)) => writeln!(rest, "{number} {group} alone"),
            None => writeln!(rest, "{number}"),
        };
        let length = LINE - rest.len();
        if written.is_ok() {
            // Without a guard the command runs all the same.
            let _ = (&self.input).write_all(&line[..length]);
        }
    }
}

/// A command that ends with this process, until this is dropped.
#[derive(Debug)]
pub struct Guarded(u32);

impl Guarded {
    /// Puts `command`, which leads a group of its own, on the guard's list as soon as it starts.
    #[allow(unsafe_code, reason = "what runs between fork and exec is marked so")]
    pub(super) fn new(command: &mut tokio::process::Command, ends: Ends) -> Self {
        let number = COMMANDS.fetch_add(1, Relaxed) + 1;
        if let Some(guard) = GUARD.get_or_init(|| Guard::start().ok()) {
            // SAFETY: between fork and exec there are only system calls; nothing is allocated.
            unsafe {
                command.pre_exec(move || {
                    let group = rustix::process::getpid().as_raw_nonzero().get();
                    guard.send(number, Some((group, ends)));
                    Ok(())
                });
            }
        }
        Self(number)
    }
}

impl Drop for Guarded {
    fn drop(&mut self) {
        if let Some(Some(guard)) = GUARD.get() {
            guard.send(self.0, None);
        }
    }
}

#[cfg(test)]
mod tests {
    use std::io::{BufRead, BufReader, Read};

    use super::*;

    #[banquet_test_kit::needs("pgrep")]
    #[test]
    fn descendants_in_other_groups_are_killed_without_proc() {
        let mut command = Command::new("perl")
            .args([
                "-e",
                "fork or do { setpgrp; $| = 1; print qq(ready\\n) }; sleep 60; print 'alive'",
            ])
            .stdout(Stdio::piped())
            .process_group(0)
            .spawn()
            .unwrap();
        let mut output = BufReader::new(command.stdout.take().unwrap());
        output.read_line(&mut String::new()).unwrap();
        let script = include_str!("guard.sh").replace("/proc/", "/no-proc/");
        let line = format!("echo 1 {} | sh -c \"$0\"", command.id());
        Command::new("sh")
            .args(["-c", &line, &script])
            .status()
            .unwrap();
        let mut rest = String::new();
        output.read_to_string(&mut rest).unwrap();
        assert_eq!(rest, "");
        assert!(!command.wait().unwrap().success());
    }
}
