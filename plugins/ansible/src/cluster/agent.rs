//! Keeps `agent.py` running on members for one playbook. The bridge prefers it to the transport, because
//! an engine needs about as long to start a command as Python does to start a module.
//!
//! An idle agent answers an empty line with `ready`. A request is a line with the lengths of the
//! command and of its input, and then both. The answer has the lines of the bridge's protocol.

use std::collections::HashMap;
use std::io;
use std::time::Duration;

use banquet_sdk::{Error, Exec, Machines, PortStream, Result};
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::sync::Mutex;
use tokio::time::timeout;

/// The source comes as input, so that `pgrep -f` does not match it. A `python3` on the PATH could be
/// a wrapper that changes the environment.
const START: &str = r#"for python in /usr/bin/python3 /usr/local/bin/python3 /usr/libexec/platform-python; do
[ ! -x $python ] || exec $python -IBSc 'exec(eval(input()))' kitchen-agent; done"#;
/// An agent that is silent for so long is given up. The transport then finds the reason.
const READY_LIMIT: Duration = Duration::from_secs(3);
const LONGEST_LINE_BYTES: u64 = 128 << 10;

/// The idle agents by suite, or `None` if the member cannot run one.
#[derive(Default)]
pub struct Agents(Mutex<HashMap<String, Option<Vec<Agent>>>>);

impl Agents {
    /// An agent that has just answered, if the member can run one.
    pub async fn take(&self, machines: &dyn Machines, suite: &str) -> Result<Option<Agent>> {
        let idle = match self.0.lock().await.get_mut(suite) {
            Some(None) => return Ok(None),
            known => known.and_then(|it| it.as_mut()?.pop()),
        };
        if let Some(mut agent) = idle
            && agent.is_ready_after("").await
        {
            return Ok(Some(agent));
        }
        if let Some(stream) = machines.exec_piped(suite, &Exec::new(START)).await? {
            let mut agent = Agent(BufReader::new(stream));
            // A JSON string is also one of Python.
            let source = serde_json::Value::from(include_str!("agent.py")).to_string();
            if agent.is_ready_after(&source).await {
                return Ok(Some(agent));
            }
        }
        self.0.lock().await.insert(suite.into(), None);
        Ok(None)
    }

    /// Keeps an agent whose command has ended.
    pub async fn put_back(&self, suite: &str, agent: Agent) {
        let mut all = self.0.lock().await;
        all.entry(suite.into())
            .or_default()
            .get_or_insert_default()
            .push(agent);
    }

    /// Ends the member's idle agents. Its next command tries to start one.
    pub async fn reset(&self, suite: &str) {
        self.0.lock().await.remove(suite);
    }
}

/// Dropping it ends the agent and its running command.
pub struct Agent(BufReader<Box<dyn PortStream>>);

pub enum Reply {
    /// The letter and the text of a line for Ansible.
    Output(char, String),
    Exit(i32),
}

impl Agent {
    pub async fn start(&mut self, command: &str, input: &[u8]) -> Result<()> {
        let header = format!("{} {}\n{command}", command.len(), input.len());
        self.send(header.as_bytes(), input)
            .await
            .map_err(|_| lost())
    }

    pub async fn next_reply(&mut self) -> Result<Reply> {
        let line = self.read_line().await.ok_or_else(lost)?;
        let mut rest = line.chars();
        match rest.next() {
            Some(letter @ ('O' | 'E')) => Ok(Reply::Output(letter, rest.as_str().into())),
            Some('x') => rest.as_str().parse().map(Reply::Exit).map_err(|_| lost()),
            Some('f') => Err(Error::machine(format!(
                "start the command: {}",
                rest.as_str()
            ))),
            _ => Err(lost()),
        }
    }

    async fn is_ready_after(&mut self, line: &str) -> bool {
        let answer = async {
            self.send(line.as_bytes(), b"\n").await.ok()?;
            self.read_line().await
        };
        timeout(READY_LIMIT, answer)
            .await
            .is_ok_and(|it| it.as_deref() == Some("ready"))
    }

    async fn send(&mut self, first: &[u8], second: &[u8]) -> io::Result<()> {
        self.0.write_all(&[first, second].concat()).await?;
        self.0.flush().await
    }

    async fn read_line(&mut self) -> Option<String> {
        let mut line = String::new();
        (&mut self.0)
            .take(LONGEST_LINE_BYTES)
            .read_line(&mut line)
            .await
            .ok()?;
        (line.pop()? == '\n').then_some(line)
    }
}

fn lost() -> Error {
    Error::machine(
        "the command has no result: the member stopped, the connection broke, or its process kitchen-agent was killed",
    )
}
