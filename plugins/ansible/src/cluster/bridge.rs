//! Serves `connection.py` on a Unix socket: runs each of its commands on a member.
//!
//! A client sends one line of JSON and then the command's input. Each line of the answer begins with
//! a letter: `o` for standard output in Base64, `e` for standard error, `x` for the exit code, and `f`
//! for a failure of the transport. An agent sends `O` and `E` instead of `o` and `e`, each with one whole
//! chunk in Base64.

use std::collections::HashMap;
use std::path::Path;

use banquet_macros::async_trait;
use banquet_sdk::{Error, Exec, Line, Machines, Output, Result, Stream};
use banquet_system::process::Collect;
use serde::Deserialize;
use tokio::io::{AsyncBufReadExt, AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt, BufReader};
use tokio::sync::Mutex;

use super::agent::{Agents, Reply};

/// Transports deliver lines of text, so the machine encodes the output. The exit code leaves the
/// pipe through descriptor 4. The client ignores lines before the marker, which login scripts print.
const ENCODE_OUTPUT: &str = r#"command -v base64 >/dev/null || { echo "the machine has no base64" >&2; exit 127; }
exec 3>&1
printf '\n%s\n' "-- output --"
exit "$({ { sh -c "$1" 3>&- 4>&-; echo $? >&4; } | base64 >&3; } 4>&1)""#;

#[derive(Deserialize)]
struct Request {
    suite: String,
    #[serde(flatten)]
    operation: Operation,
}

#[derive(Deserialize)]
#[serde(tag = "operation", rename_all = "snake_case")]
enum Operation {
    Exec {
        command: String,
        input_length: u64,
    },
    /// Answers with a line `u` that has the name of the user who runs commands.
    User,
    Reset,
}

pub struct Bridge<'a> {
    machines: &'a dyn Machines,
    log: &'a dyn Output,
    agents: Agents,
    users: std::sync::Mutex<HashMap<String, String>>,
}

impl<'a> Bridge<'a> {
    pub fn new(machines: &'a dyn Machines, log: &'a dyn Output) -> Self {
        Self {
            machines,
            log,
            agents: Agents::default(),
            users: std::sync::Mutex::default(),
        }
    }

    /// Serves clients at `socket` until `work` ends.
    pub async fn serve_during<T>(
        &self,
        socket: &Path,
        work: impl Future<Output = Result<T>>,
    ) -> Result<T> {
        use futures::StreamExt;

        let mut listener = banquet_system::os::socket::Listener::bind(socket)?;
        let mut clients = futures::stream::FuturesUnordered::new();
        let mut work = std::pin::pin!(work);
        loop {
            tokio::select! {
                result = &mut work => return result,
                accepted = listener.accept() => {
                    let (reader, writer) = tokio::io::split(accepted?);
                    clients.push(self.answer(reader, writer));
                }
                Some(()) = clients.next() => {}
            }
        }
    }

    async fn answer(
        &self,
        reader: impl AsyncRead + Send + Unpin,
        writer: impl AsyncWrite + Send + Unpin,
    ) {
        let client = Client(Mutex::new(writer));
        match self.perform(BufReader::new(reader), &client).await {
            Ok(code) => client.send('x', &code.to_string()).await,
            Err(error) => client.send('f', &error.message.replace('\n', " ")).await,
        }
    }

    async fn perform<W: AsyncWrite + Send + Unpin>(
        &self,
        mut reader: BufReader<impl AsyncRead + Send + Unpin>,
        client: &Client<W>,
    ) -> Result<i32> {
        let mut header = String::new();
        reader.read_line(&mut header).await?;
        let Request { suite, operation } = serde_json::from_str(&header)
            .map_err(|error| Error::machine(format!("invalid request from Ansible: {error}")))?;
        match operation {
            Operation::Reset => self.disconnect(&suite).await,
            Operation::User => client.send('u', &self.user_of(&suite).await?).await,
            Operation::Exec {
                command,
                input_length,
            } => {
                let mut input = Vec::new();
                (&mut reader)
                    .take(input_length)
                    .read_to_end(&mut input)
                    .await?;
                // The client closes the socket if its task reaches a time limit.
                let result = tokio::select! {
                    result = self.run_command(&suite, &command, input, client) => result,
                    _ = reader.read_u8() => return Err(Error::cancelled()),
                };
                if result.is_err() {
                    self.disconnect(&suite).await;
                }
                return result;
            }
        }
        Ok(0)
    }

    async fn run_command<W: AsyncWrite + Send + Unpin>(
        &self,
        suite: &str,
        command: &str,
        input: Vec<u8>,
        client: &Client<W>,
    ) -> Result<i32> {
        let Some(mut agent) = self.agents.take(self.machines, suite).await? else {
            let line = shell_words::join(["sh", "-c", ENCODE_OUTPUT, "sh", command]);
            let exec = Exec::new(line).stdin(input);
            return Ok(self.machines.exec(suite, &exec, client).await?.0);
        };
        self.log
            .debug(|| format!("run on {suite}: {command}"))
            .await;
        agent.start(command, &input).await?;
        loop {
            match agent.next_reply().await? {
                Reply::Output(letter, text) => client.send(letter, &text).await,
                Reply::Exit(code) => {
                    self.agents.put_back(suite, agent).await;
                    return Ok(code);
                }
            }
        }
    }

    async fn disconnect(&self, suite: &str) {
        self.agents.reset(suite).await;
        self.machines.disconnect(suite).await;
    }

    async fn user_of(&self, suite: &str) -> Result<String> {
        let known = self
            .users
            .lock()
            .ok()
            .and_then(|users| users.get(suite).cloned());
        if let Some(user) = known {
            return Ok(user);
        }
        let output = Collect::default();
        self.machines
            .exec(suite, &Exec::new("id -un"), &output)
            .await?;
        let user = output
            .into_parts()
            .0
            .lines()
            .last()
            .unwrap_or_default()
            .to_owned();
        if let Ok(mut users) = self.users.lock() {
            users.insert(suite.to_owned(), user.clone());
        }
        Ok(user)
    }
}

struct Client<W>(Mutex<W>);

impl<W: AsyncWrite + Send + Unpin> Client<W> {
    async fn send(&self, letter: char, text: &str) {
        let line = format!("{letter}{text}\n");
        // A client that has gone is noticed at the other half of the socket.
        let _ = self.0.lock().await.write_all(line.as_bytes()).await;
    }
}

#[async_trait]
impl<W: AsyncWrite + Send + Unpin> Output for Client<W> {
    async fn line(&self, line: Line) {
        match line.stream {
            Stream::Out => self.send('o', &line.text).await,
            Stream::Err => self.send('e', &line.text).await,
            Stream::Note | Stream::Debug => {}
        }
    }
}
