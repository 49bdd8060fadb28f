//! A client of QEMU's monitor. QEMU serves one client at a time, so a connection is not kept.

use std::time::Duration;

use banquet_sdk::{Context, Error, Result};
use banquet_system::trace::Call;
use serde_json::{Value, json};
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::net::UnixStream;

use super::hardware::MONITOR_SOCKET;
use crate::socket::SocketPath;
use crate::store::members::Member;

const ANSWER_LIMIT: Duration = Duration::from_secs(60);

pub struct Monitor {
    stream: BufReader<UnixStream>,
    /// The commands that were sent and whose answers have not been read.
    pending: Vec<&'static str>,
}

impl Monitor {
    /// Does not wait for QEMU, which may be frozen.
    pub async fn connect(cx: &Context, member: &Member) -> Result<Self> {
        let socket = SocketPath::new(cx, &member.directory, MONITOR_SOCKET)?;
        let stream = socket.connect().await;
        let stream = stream.map_err(|error| Error::machine(format!("connect to QEMU: {error}")))?;
        let mut monitor = Self {
            stream: BufReader::new(stream),
            pending: Vec::new(),
        };
        monitor.send("qmp_capabilities", json!({})).await?;
        Ok(monitor)
    }

    /// Sends a command without waiting. The next [`Monitor::call`] reports its failure.
    pub async fn send(&mut self, command: &'static str, arguments: Value) -> Result<()> {
        let line = format!("{}\n", json!({"execute": command, "arguments": arguments}));
        self.pending.push(command);
        let sent = self.stream.write_all(line.as_bytes()).await;
        sent.map_err(|error| Error::lost(format!("send {command} to QEMU: {error}")))
    }

    pub async fn call(&mut self, command: &'static str, arguments: Value) -> Result<Value> {
        let _call = Call::begin(|| format!("qemu {command}"));
        self.send(command, arguments).await?;
        let mut last = Value::Null;
        for command in std::mem::take(&mut self.pending) {
            last = tokio::time::timeout(ANSWER_LIMIT, self.read_answer(command))
                .await
                .map_err(|_| {
                    Error::timeout(format!("QEMU's answer to {command}"), ANSWER_LIMIT)
                })??;
        }
        Ok(last)
    }

    /// Runs a command of the monitor for people, which has some that QMP lacks. Returns its output.
    pub async fn human(&mut self, line: &str) -> Result<String> {
        let output = self
            .call("human-monitor-command", json!({"command-line": line}))
            .await?;
        Ok(output.as_str().unwrap_or_default().to_owned())
    }

    /// Such as `running`, `paused`, `inmigrate` or `postmigrate`.
    pub async fn status(&mut self) -> Result<String> {
        let answer = self.call("query-status", json!({})).await?;
        Ok(answer["status"].as_str().unwrap_or_default().to_owned())
    }

    /// Skips the greeting and the events.
    async fn read_answer(&mut self, command: &str) -> Result<Value> {
        loop {
            let mut line = String::new();
            if !self
                .stream
                .read_line(&mut line)
                .await
                .is_ok_and(|length| length > 0)
            {
                return Err(Error::lost(format!("QEMU ended during {command}")));
            }
            let mut message: Value = serde_json::from_str(&line).unwrap_or_default();
            if let Some(reason) = message["error"]["desc"].as_str() {
                return Err(Error::machine(format!("QEMU refuses {command}: {reason}")));
            }
            if let Some(answer) = message.get_mut("return") {
                return Ok(answer.take());
            }
        }
    }
}
