//! Runs the tool so that it outlives the kitchen. A tool that is killed loses its state, so unlike all
//! other commands it gets one interrupt and time to save. Its output and exit code go to files, from
//! which the next command learns what it has done.

use std::fs::File;
use std::io::{BufRead, BufReader};
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::sync::Arc;
use std::time::Duration;

use banquet_sdk::{Context, Error, Line, Output, Result, Stream};
use banquet_system::{cleanup, files, os, private, process, text};
use serde::Deserialize;
use serde_json::{Map, Value};
use tokio::process::{Child, ChildStdin, Command};

use super::client;
use super::lock::{Access, INTERVAL, try_lock, wait_for};

const READ_INTERVAL: Duration = Duration::from_millis(50);
const TIME_FOR_FILTERS: Duration = Duration::from_secs(2);
/// The script waits up to 30 seconds before its interrupt.
const DELAY_OF_INTERRUPT: Duration = Duration::from_secs(35);
/// The exit code of a call that has left none.
const KILLED: i32 = 137;

/// The files of the last call in a directory.
#[derive(Clone, Debug)]
pub(crate) struct Transcript {
    stdout: PathBuf,
    stderr: PathBuf,
    status: PathBuf,
}

impl Transcript {
    pub fn in_directory(directory: &Path) -> Self {
        Self {
            stdout: directory.join("stdout"),
            stderr: directory.join("stderr"),
            status: directory.join("status"),
        }
    }

    pub fn clear(&self) -> Result<()> {
        let all = [&self.stdout, &self.stderr, &self.status];
        Ok(all
            .into_iter()
            .try_for_each(|it| files::remove_if_exists(it))?)
    }

    /// The lines of standard output.
    pub fn lines(&self) -> impl Iterator<Item = String> + use<> {
        let lines = File::open(&self.stdout).map(|file| BufReader::new(file).split(b'\n'));
        let lines = lines.into_iter().flatten().map_while(Result::ok);
        lines.map(|line| String::from_utf8_lossy(&line).trim_end().into())
    }

    /// Includes the errors that a wrapper has moved to standard output, as `2>&1 | tee` does.
    pub fn stderr(&self) -> String {
        let is_error = |line: &str| line.starts_with("Error: ") || line.starts_with("Workspace \"");
        let moved = self
            .lines()
            .skip_while(|line| !is_error(line))
            .take_while(|line| !line.starts_with('{'));
        let mut errors = text::from_bytes(std::fs::read(&self.stderr).unwrap_or_default());
        errors.extend(moved.map(|line| format!("\n{line}")));
        errors
    }

    fn stored_exit_code(&self) -> Option<i32> {
        std::fs::read_to_string(&self.status)
            .ok()?
            .trim()
            .parse()
            .ok()
    }

    pub fn exit_code(&self) -> i32 {
        self.stored_exit_code().unwrap_or(KILLED)
    }

    /// Reads the output as one JSON object. A wrapper may print lines before and after it.
    pub fn parse_object(&self) -> serde_json::Result<Map<String, Value>> {
        let lines: Vec<String> = self
            .lines()
            .skip_while(|line| !line.starts_with('{'))
            .collect();
        Map::deserialize(&mut serde_json::Deserializer::from_str(&lines.join("\n")))
    }

    /// Gives a filter of a wrapper, such as `tee`, time to write its last lines. The wait is short,
    /// because a daemon of the wrapper may keep the file open.
    async fn wait_for_writers(&self) {
        let waiting = async {
            while matches!(try_lock(&self.stdout, Access::Exclusive), Ok(None)) {
                tokio::time::sleep(INTERVAL).await;
            }
        };
        let _ = tokio::time::timeout(TIME_FOR_FILTERS, waiting).await;
    }

    /// Waits for the call of an earlier command. Its processes hold the lock of their output.
    pub async fn wait_for_end(&self, cx: &Context, interrupt_timeout: Duration) -> Result<()> {
        let has_ended = || {
            let has_ended = self.stored_exit_code().is_some()
                || !self.stdout.exists()
                || try_lock(&self.stdout, Access::Exclusive)?.is_some();
            Ok(has_ended.then_some(()))
        };
        let what = "waiting for the tool of an earlier command to save its state";
        wait_for(cx, interrupt_timeout + DELAY_OF_INTERRUPT, what, has_ended).await
    }
}

/// One call of the tool.
#[derive(Debug)]
pub(crate) struct Call {
    pub program: PathBuf,
    pub directory: PathBuf,
    pub words: Vec<String>,
    /// A variable without a value is removed.
    pub environment: Vec<(String, Option<String>)>,
    pub timeout: Duration,
    pub interrupt_timeout: Duration,
}

/// Turns a line of the tool into the line for the user, if it deserves one.
pub(crate) type Show = fn(&str) -> Option<String>;

impl Call {
    /// The program and its subcommand, for messages.
    pub fn title(&self) -> String {
        let subcommand = self
            .words
            .iter()
            .take_while(|it| !it.starts_with('-'))
            .take(2);
        subcommand.fold(client::name(&self.program), |title, word| {
            format!("{title} {word}")
        })
    }

    /// Runs the call, and returns its exit code. `transcript` must be clear.
    pub async fn run(&self, cx: &Context, transcript: &Transcript, show: Show) -> Result<i32> {
        let described = || format!("run {} {}", self.program.display(), self.words.join(" "));
        cx.output.debug(described).await;
        let failed = |error: Error| error.while_doing(format!("start {}", self.title()));
        let mut child = self.start(transcript).map_err(failed)?;
        let mut running = Running {
            input: child.stdin.take(),
            child: Some(child),
            title: self.title(),
            limit: self.interrupt_timeout + DELAY_OF_INTERRUPT,
            transcript: transcript.clone(),
            output: cx.output.clone(),
        };
        let mut follower = Follower {
            reader: BufReader::new(File::open(&transcript.stdout)?),
            line: Vec::new(),
        };
        let following = async {
            loop {
                let ended = tokio::time::timeout(READ_INTERVAL, running.wait()).await;
                follower.show_new_lines(&*cx.output, show).await;
                if ended.is_ok() {
                    return;
                }
            }
        };
        if tokio::time::timeout(self.timeout, following).await.is_err() {
            running.interrupt().await;
            let error = Error::timeout(self.title(), self.timeout);
            return Err(error.hint("`command_timeout` gives it more time."));
        }
        transcript.wait_for_writers().await;
        follower.show_new_lines(&*cx.output, show).await;
        cx.output.debug(|| transcript.stderr()).await;
        Ok(transcript.exit_code())
    }

    fn start(&self, transcript: &Transcript) -> Result<Child> {
        let mut command = self.command(transcript);
        command.args(&self.words).current_dir(&self.directory);
        for (name, value) in &self.environment {
            match value {
                Some(value) => command.env(name, value),
                None => command.env_remove(name),
            };
        }
        let stdout = try_lock(&transcript.stdout, Access::Exclusive)?;
        command.stdout(stdout.ok_or_else(|| Error::machine("another call is running"))?);
        command.stderr(private::create(&transcript.stderr)?);
        os::shield_from_interrupts(&mut command);
        Ok(command.spawn()?)
    }

    fn command(&self, transcript: &Transcript) -> Command {
        // Windows has no `sh`. If the kitchen dies there, the tool finishes its work.
        if os::IS_WINDOWS {
            let mut command = os::command(&self.program);
            command.stdin(Stdio::null());
            return command;
        }
        let mut command = os::command("sh");
        // In an argument, the scripts would hide the others from a `ps` that cuts long lines.
        command.env("KITCHEN_SUPERVISOR", include_str!("supervisor.sh"));
        command.env("KITCHEN_FIND_PROCESSES", include_str!("find_processes.awk"));
        command.args(["-c", r#"eval "$KITCHEN_SUPERVISOR""#, "supervisor"]);
        command.arg(self.interrupt_timeout.as_secs().max(1).to_string());
        command.args([&transcript.stdout, &transcript.status, &self.program]);
        command.stdin(Stdio::piped());
        command
    }
}

/// Interrupts the tool if it is dropped, and lets the run wait for its end.
struct Running {
    /// None once it has ended.
    child: Option<Child>,
    /// The input of the script. Closing it is the request to interrupt.
    input: Option<ChildStdin>,
    title: String,
    limit: Duration,
    transcript: Transcript,
    output: Arc<dyn Output>,
}

impl Running {
    async fn wait(&mut self) {
        let Some(child) = &mut self.child else { return };
        store_exit_code(&self.transcript, child.wait().await.ok());
        self.child = None;
    }

    /// The future does not borrow `self`, so it can outlive a call that was dropped.
    fn interrupt(&mut self) -> impl Future<Output = ()> + use<> {
        let (child, output, limit) = (self.child.take(), self.output.clone(), self.limit);
        let (title, transcript) = (self.title.clone(), self.transcript.clone());
        if let (None, Some(id)) = (self.input.take(), child.as_ref().and_then(Child::id)) {
            // It may just have ended.
            let _ = os::interrupt(id);
        }
        async move {
            let Some(mut child) = child else { return };
            output
                .note(format!(
                    "stopping {title}, and waiting until it has saved its state"
                ))
                .await;
            match tokio::time::timeout(limit, child.wait()).await {
                Ok(status) => store_exit_code(&transcript, status.ok()),
                Err(_) => drop(child.start_kill()),
            }
        }
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        if self.child.is_some() {
            cleanup::leave(self.interrupt());
        }
    }
}

/// Does on Windows what the script does elsewhere.
fn store_exit_code(transcript: &Transcript, status: Option<std::process::ExitStatus>) {
    if let Some(status) = status.filter(|_| os::IS_WINDOWS) {
        let code = process::exit_status(status).0.to_string();
        // Without the file, the call counts as killed.
        let _ = private::write(&transcript.status, code.as_bytes());
    }
}

/// Reads a file while the tool writes it.
struct Follower {
    reader: BufReader<File>,
    /// The part of a line that has no end yet.
    line: Vec<u8>,
}

impl Follower {
    async fn show_new_lines(&mut self, output: &dyn Output, show: Show) {
        while self.reader.read_until(b'\n', &mut self.line).is_ok() && self.line.ends_with(b"\n") {
            let line = std::mem::take(&mut self.line);
            let shown = show(String::from_utf8_lossy(&line).trim_end()).unwrap_or_default();
            for text in shown.lines().map(String::from) {
                let stream = Stream::Out;
                output.line(Line { stream, text }).await;
            }
        }
    }
}
