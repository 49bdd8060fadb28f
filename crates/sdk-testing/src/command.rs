//! Runs a command on the machine under test.

use std::sync::Mutex;

use banquet_sdk::{Connection, Exec, Line, Output, Stream, async_trait};
use tokio::sync::mpsc;

use crate::checks::{During, Outcome, expect_eq, locked};

/// Standard output of a command that must succeed.
pub(super) async fn answer(connection: &dyn Connection, exec: &Exec) -> Outcome<String> {
    let lines = Lines::default();
    let status = connection.exec(exec, &lines).await.during(&exec.command)?;
    expect_eq(&exec.command, status.0, 0)?;
    Ok(lines.of(Stream::Out))
}

/// Exit code of a command.
pub(super) async fn code(connection: &dyn Connection, command: &str) -> Outcome<i32> {
    let status = connection
        .exec(&Exec::new(command), &banquet_sdk::Discard)
        .await;
    Ok(status.during(command)?.0)
}

/// Keeps every line, by stream.
#[derive(Default)]
pub(super) struct Lines(pub Mutex<Vec<Line>>);

#[async_trait]
impl Output for Lines {
    async fn line(&self, line: Line) {
        locked(&self.0).push(line);
    }
}

impl Lines {
    pub(crate) fn of(self, stream: Stream) -> String {
        let lines = self.0.into_inner().unwrap_or_default();
        let texts: Vec<String> = lines
            .into_iter()
            .filter(|line| line.stream == stream)
            .map(|line| line.text)
            .collect();
        texts.join("\n")
    }
}

/// Hands the lines on as they come.
struct Send(mpsc::UnboundedSender<String>);

#[async_trait]
impl Output for Send {
    async fn line(&self, line: Line) {
        // Nobody listens any more once the check has its line.
        let _ = self.0.send(line.text);
    }
}

/// The first line of a command that lasts. The command is dropped then.
pub(super) async fn first_line(connection: &dyn Connection, exec: &Exec) -> Outcome<String> {
    let (lines, mut line) = mpsc::unbounded_channel();
    let lines = Send(lines);
    tokio::select! {
        Some(first) = line.recv() => Ok(first),
        ended = connection.exec(exec, &lines) => Err(format!("expected a command that lasts, saw {ended:?}")),
    }
}
