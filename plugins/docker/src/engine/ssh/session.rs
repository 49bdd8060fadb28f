//! One login with the system's `ssh`, which reads the user's configuration and uses the agent.
//!
//! A connection to the engine is a forwarded socket if the server allows that. Otherwise it is the
//! command `docker system dial-stdio`, which is slower, and of which servers allow only ten for
//! each login.

use std::io;
use std::path::{Path, PathBuf};
use std::process::{Output, Stdio};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use banquet_system::process::{self, Bond};
use banquet_system::tasks;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::net::UnixStream;
use tokio::process::{Child, Command};
use tokio::sync::watch;
use tokio_util::task::AbortOnDropHandle;

use super::address::Address;

const CONTROL_SOCKET: &str = "control";
const FORWARDED_SOCKET: &str = "forward";
const DEFAULT_REMOTE_SOCKET: &str = "/var/run/docker.sock";
const COMMAND_NOT_FOUND: i32 = 127;
const LOGIN_POLL: Duration = Duration::from_millis(10);
/// Time for ssh to exit after it has closed its sockets.
const EXIT: Duration = Duration::from_secs(2);
const LAST_MESSAGES: Duration = Duration::from_millis(100);
/// The number of bytes that are kept from the end of ssh's messages.
const MESSAGE_BYTES: usize = 1024;
const PING: &[u8] = b"GET /_ping HTTP/1.1\r\nHost: docker\r\nConnection: close\r\n\r\n";

const OPTIONS: [&str; 6] = [
    // ssh runs in the background, where a prompt would stop it.
    "BatchMode=yes",
    "ConnectTimeout=30",
    // A silent server is given up after `ServerAliveCountMax` of these, by default 3.
    "ServerAliveInterval=5",
    "ControlPersist=no",
    "ClearAllForwardings=yes",
    "RemoteCommand=none",
];

/// Receives the reason if an established login ends by itself.
pub type Loss = Arc<Mutex<Option<String>>>;

/// A connection to the engine.
pub struct Channel {
    pub reader: Box<dyn AsyncRead + Send + Unpin>,
    /// Dropping it closes this half of the connection.
    pub writer: Box<dyn AsyncWrite + Send + Unpin>,
    process: Option<(Child, Bond)>,
}

#[derive(Clone, Copy)]
pub enum Method {
    Forward,
    DialStdio,
}

/// ssh is killed when this is dropped.
pub struct Session {
    address: Address,
    directory: PathBuf,
    /// Closed when ssh has exited.
    running: watch::Receiver<()>,
    _supervisor: AbortOnDropHandle<()>,
}

impl Session {
    /// Logs in, with sockets in `directory`. The caller sets the time limit.
    pub async fn log_in(address: &Address, directory: &Path, loss: Loss) -> io::Result<Self> {
        for name in [CONTROL_SOCKET, FORWARDED_SOCKET] {
            // They are left if the previous ssh was killed.
            let _ = std::fs::remove_file(directory.join(name));
        }
        let mut command = ssh(address, directory, &["-N", "-o", "ControlMaster=yes"]);
        command.stdin(Stdio::null()).stdout(Stdio::null());
        let (mut child, bond) = spawn(command)?;
        let mut exit = Box::pin(async move {
            let _bond = bond;
            exit_reason(&mut child).await
        });
        // ssh creates the socket after the authentication.
        while !directory.join(CONTROL_SOCKET).exists() {
            if let Ok(reason) = tokio::time::timeout(LOGIN_POLL, &mut exit).await {
                return Err(io::Error::other(reason));
            }
        }
        let (sender, running) = watch::channel(());
        let supervisor = tasks::spawn(async move {
            let reason = exit.await;
            *loss.lock().unwrap_or_else(PoisonError::into_inner) = Some(reason);
            drop(sender);
        });
        Ok(Self {
            address: address.clone(),
            directory: directory.to_owned(),
            running,
            _supervisor: AbortOnDropHandle::new(supervisor),
        })
    }

    pub fn has_ended(&self) -> bool {
        self.running.has_changed().is_err()
    }

    /// Whether ssh exits within a moment.
    pub async fn is_ending(&self) -> bool {
        let mut running = self.running.clone();
        tokio::time::timeout(EXIT, running.changed()).await.is_ok()
    }

    /// Finds a method by which the engine answers.
    pub async fn choose_method(&self) -> io::Result<Method> {
        if let Some(socket) = self.remote_socket().await?
            && self.request_forward(&socket).await?
            && self.open(Method::Forward).await?.ping().await
        {
            return Ok(Method::Forward);
        }
        let mut channel = self.open(Method::DialStdio).await?;
        if channel.ping().await {
            return Ok(Method::DialStdio);
        }
        drop((channel.reader, channel.writer));
        let reason = match &mut channel.process {
            Some((child, _)) => exit_reason(child).await,
            None => String::new(),
        };
        let message = format!("`{}` failed there: {reason}", self.dial_command());
        Err(io::Error::other(message))
    }

    pub async fn open(&self, method: Method) -> io::Result<Channel> {
        if let Method::Forward = method {
            let stream = UnixStream::connect(self.directory.join(FORWARDED_SOCKET)).await?;
            let (reader, writer) = stream.into_split();
            return Ok(Channel {
                reader: Box::new(reader),
                writer: Box::new(writer),
                process: None,
            });
        }
        let (mut child, bond) = spawn(self.remote_command(&self.dial_command()))?;
        let pipes = child.stdout.take().zip(child.stdin.take());
        let (reader, writer) = pipes.ok_or_else(|| io::Error::other("ssh has no pipes"))?;
        Ok(Channel {
            reader: Box::new(reader),
            writer: Box::new(writer),
            process: Some((child, bond)),
        })
    }

    fn dial_command(&self) -> String {
        let host = self.address.socket.as_ref();
        let host = host.map(|socket| format!("--host=unix://{socket}"));
        let words = ["docker"].into_iter().chain(host.as_deref());
        shell_words::join(words.chain(["system", "dial-stdio"]))
    }

    /// The socket that `docker` uses on the server; none if that is unknown or not a Unix socket.
    async fn remote_socket(&self) -> io::Result<Option<String>> {
        if self.address.socket.is_some() {
            return Ok(self.address.socket.clone());
        }
        let question = "docker context inspect --format '{{.Endpoints.docker.Host}}'";
        let output = run(self.remote_command(question)).await?;
        if output.status.code() == Some(COMMAND_NOT_FOUND) {
            return Ok(Some(DEFAULT_REMOTE_SOCKET.into()));
        }
        let answer = String::from_utf8_lossy(&output.stdout);
        let socket = answer.lines().find_map(|it| it.strip_prefix("unix://"));
        Ok(socket.map(String::from))
    }

    async fn request_forward(&self, remote: &str) -> io::Result<bool> {
        let local = self.directory.join(FORWARDED_SOCKET);
        let mut command = Command::new("ssh");
        // Without the user's configuration, whose own forwards would be requested too.
        command.args(["-F", "/dev/null", "-O", "forward", "-S"]);
        command.arg(self.directory.join(CONTROL_SOCKET));
        command.args(["-L", &format!("{}:{remote}", local.display())]);
        command.args(self.address.arguments());
        Ok(run(command).await?.status.success())
    }

    fn remote_command(&self, line: &str) -> Command {
        let options = ["-o", "ControlMaster=no"];
        let mut command = ssh(&self.address, &self.directory, &options);
        command.arg(line);
        command.stdin(Stdio::piped()).stdout(Stdio::piped());
        command
    }
}

impl Channel {
    async fn ping(&mut self) -> bool {
        let mut start = [0; 5];
        self.writer.write_all(PING).await.is_ok()
            && self.reader.read_exact(&mut start).await.is_ok()
            && start == *b"HTTP/"
    }
}

fn ssh(address: &Address, directory: &Path, options: &[&str]) -> Command {
    let mut command = Command::new("ssh");
    command.arg("-T").args(options);
    command.args(OPTIONS.into_iter().flat_map(|option| ["-o", option]));
    command.arg("-S").arg(directory.join(CONTROL_SOCKET));
    command.args(address.arguments());
    command
}

fn spawn(mut command: Command) -> io::Result<(Child, Bond)> {
    command.stderr(Stdio::piped());
    process::spawn(command).map_err(|error| io::Error::other(format!("start `ssh`: {error}")))
}

async fn run(mut command: Command) -> io::Result<Output> {
    command.stdin(Stdio::null()).stdout(Stdio::piped());
    let (child, _bond) = spawn(command)?;
    child.wait_with_output().await
}

/// Waits until ssh exits, and returns its last messages or else its exit status.
async fn exit_reason(child: &mut Child) -> String {
    let (errors, mut tail) = (child.stderr.take(), Vec::new());
    let reading = async {
        let (Some(mut errors), mut buffer) = (errors, [0; MESSAGE_BYTES]) else {
            return;
        };
        while let Ok(length @ 1..) = errors.read(&mut buffer).await {
            tail.extend(&buffer[..length]);
            tail.drain(..tail.len().saturating_sub(MESSAGE_BYTES));
        }
    };
    // A `ProxyCommand` may keep the pipe open.
    let exited = async {
        let _ = child.wait().await;
        tokio::time::sleep(LAST_MESSAGES).await;
    };
    tokio::select! {
        biased;
        () = reading => {}
        () = exited => {}
    }
    let status = child.wait().await;
    let text = String::from_utf8_lossy(&tail);
    // A failed attempt to forward is reported for each connection, and ends nothing.
    let lines = text.lines().map(str::trim);
    let lines = lines.filter(|line| !line.is_empty() && !line.starts_with("channel "));
    match (lines.collect::<Vec<_>>().join(" "), status) {
        (text, _) if !text.is_empty() => text,
        (_, Ok(status)) => format!("ssh ended with {status}"),
        (_, Err(error)) => error.to_string(),
    }
}
