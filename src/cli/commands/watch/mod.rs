//! `kitchen watch`: tests again when an input changes. Each test is a process of its own, so that it
//! reads the configuration anew and stops in order as after ctrl-C.

mod changes;

use std::io::{IsTerminal, Write};
use std::process::Stdio;
use std::time::{Duration, Instant};

use banquet_sdk::wording::time;
use banquet_system::os::terminal::Signals;
use banquet_system::{os, process};
use clap::Args;
use tokio::process::{Child, Command};

use crate::cli::args::{Common, Names};
use crate::cli::args::{Display, Progress};
use crate::cli::error::CliError;
use crate::cli::exit::Exit;
use crate::cli::loaded::Loaded;
use crate::cli::runtime::runtime;
use crate::cli::terminal::keys::Keys;
use crate::cli::terminal::mask;
use changes::Changes;

const REUSE: &str = "--reuse";

/// The limit of the command of `--exec`.
const EXEC_WITHIN: Duration = Duration::from_secs(60);

#[derive(Args, Clone, Debug)]
pub struct Watch {
    #[command(flatten)]
    names: Names,
    /// Run COMMAND after each verdict, with KITCHEN_VERDICT set to it, such as `passed`
    #[arg(long, value_name = "COMMAND")]
    exec: Option<String>,
    /// Look at the files every second, as on a network file system
    #[arg(long)]
    poll: bool,
    /// Answer every step `approve` with yes
    #[arg(long)]
    approve: bool,
    #[command(flatten)]
    display: Display,
    #[command(flatten)]
    common: Common,
}

/// What comes next: a test with this option, or the end.
type Next = Option<&'static str>;

struct Loop<'a> {
    watch: &'a Watch,
    changes: Changes<'a>,
    keys: Keys,
    signals: Signals,
    /// Whether the test runs once more because of a change that did not stop the last one.
    is_repeated: bool,
}

pub fn watch(watch: &Watch) -> Result<Exit, CliError> {
    Loaded::quietly(&watch.common)?.look(&watch.names)?;
    runtime()?.block_on(async {
        let changes = Changes::new(&watch.common, &watch.names, watch.poll);
        let mut it = Loop {
            watch,
            changes,
            keys: Keys::new(),
            signals: Signals::take()?,
            is_repeated: false,
        };
        let mut next = Some(REUSE);
        while let Some(option) = next {
            next = it.test(option).await?;
        }
        Ok(Exit::Success)
    })
}

impl Loop<'_> {
    /// One test, and the wait after it.
    async fn test(&mut self, option: &str) -> Result<Next, CliError> {
        let mut command = self.kitchen(&["test", "--destroy=never", option])?;
        command.args(self.watch.approve.then_some("--approve"));
        command.args(self.watch.display.progress.map(|mode| match mode {
            Progress::Auto => "--progress=auto",
            Progress::Plain => "--progress=plain",
        }));
        // Ctrl-C must reach it only once.
        os::shield_from_interrupts(&mut command);
        let (mut child, started) = (
            command
                .args(&self.watch.names.names)
                .stdin(Stdio::null())
                .spawn()?,
            Instant::now(),
        );
        let (mut is_outdated, mut tick) =
            (false, tokio::time::interval(Duration::from_millis(100)));
        (self.changes.is_spoilt, self.changes.is_ignored) = (false, false);
        title("testing")?;
        let next = loop {
            tokio::select! {
                status = child.wait() => {
                    self.is_repeated = self.changes.is_ignored && !self.is_repeated;
                    if is_outdated || self.is_repeated {
                        return Ok(Some(REUSE));
                    }
                    self.verdict(status?.code(), started.elapsed()).await?;
                    return self.idle().await;
                }
                what = self.changes.next(true) => {
                    say(&format!("{what} changed"))?;
                    is_outdated = true;
                }
                _ = tick.tick(), if is_outdated => if !self.changes.is_worth_finishing() {
                    break Some(REUSE);
                },
                key = self.keys.next() => if let Some(next) = meaning(key) {
                    break next;
                },
                () = self.signals.next() => break None,
            }
        };
        Ok(self.stop(child).await?.and(next))
    }

    /// Returns none if a signal came meanwhile.
    async fn stop(&mut self, mut child: Child) -> Result<Option<()>, CliError> {
        let mut goes_on = Some(());
        loop {
            interrupt(&mut child)?;
            tokio::select! {
                _ = child.wait() => return Ok(goes_on),
                () = self.signals.next() => goes_on = None,
            }
        }
    }

    async fn idle(&mut self) -> Result<Next, CliError> {
        loop {
            let key = tokio::select! {
                what = self.changes.next(false) => return say(&format!("{what} changed")).map(|()| Some(REUSE)),
                key = self.keys.next() => key,
                () = self.signals.next() => return Ok(None),
            };
            match meaning(key) {
                Some(next) => return Ok(next),
                None if key == b's' => self.shell().await?,
                None => {}
            }
        }
    }

    async fn verdict(&self, code: Option<i32>, took: Duration) -> Result<(), CliError> {
        let verdict = match code {
            Some(0) if self.changes.is_ignored => "outdated",
            Some(0) => "passed",
            Some(2) => "refused",
            _ => "failed",
        };
        let keys = if std::io::stdin().is_terminal() {
            " (keys: enter, a, f, s, q)"
        } else {
            ""
        };
        title(verdict)?;
        say(&format!(
            "{verdict} in {}; waiting for a change{keys}",
            time(took)
        ))?;
        let Some(line) = &self.watch.exec else {
            return Ok(());
        };
        let mut command = process::shell(&[], line);
        command
            .env("KITCHEN_VERDICT", verdict)
            .stdin(Stdio::null())
            .kill_on_drop(true);
        if let Ok(mut child) = command.spawn() {
            match tokio::time::timeout(EXEC_WITHIN, child.wait()).await {
                Ok(Ok(status)) if status.success() => return Ok(()),
                _ => {
                    if let Some(id) = child.id() {
                        process::kill(id, process::Ends::Family);
                    }
                }
            }
        }
        say("the command of `--exec` did not succeed")
    }

    async fn shell(&mut self) -> Result<(), CliError> {
        let Some(member) = self.changes.failed_member() else {
            return say("no member has an error; use `kitchen login`");
        };
        self.keys.take_terminal(false);
        self.kitchen(&["login", &member])?.status().await?;
        self.keys.take_terminal(true);
        say("waiting for a change")
    }

    /// This program, with the options that every command takes.
    fn kitchen(&self, arguments: &[&str]) -> std::io::Result<Command> {
        let Common {
            log_level,
            log_overwrite,
            color,
            test_base_path,
            strict,
            directory: _,
            file: _,
        } = &self.watch.common;
        let mut command = Command::new(std::env::current_exe()?);
        command
            .args(arguments)
            .args(strict.then_some("--strict"))
            .args(color.map(|it| format!("--color={it}")))
            .args(log_level.as_ref().map(|it| format!("--log-level={it}")))
            .args(log_overwrite.map(|it| format!("--log-overwrite={it}")))
            .args(
                test_base_path
                    .as_ref()
                    .map(|it| format!("--test-base-path={}", it.display())),
            );
        Ok(command)
    }
}

fn meaning(key: u8) -> Option<Next> {
    match key {
        b'\n' | b'\r' => Some(Some(REUSE)),
        b'a' => Some(Some("--no-reuse")),
        b'f' => Some(Some("--failed")),
        b'q' => Some(None),
        _ => None,
    }
}

fn interrupt(child: &mut Child) -> std::io::Result<()> {
    // Without a console, Windows has no way to ask.
    let asked = child.id().map_or(Ok(()), os::interrupt);
    asked.or_else(|_| child.start_kill())
}

fn say(text: &str) -> Result<(), CliError> {
    Ok(writeln!(
        mask::out(),
        "-----> Watch: {}",
        crate::report::safe(text, false)
    )?)
}

fn title(text: &str) -> std::io::Result<()> {
    let mut out = std::io::stdout();
    if out.is_terminal() {
        write!(out, "\u{1b}]0;kitchen: {text}\u{7}")?;
    }
    out.flush()
}
