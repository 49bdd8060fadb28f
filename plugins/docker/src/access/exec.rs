//! Commands in a container, through the engine's exec calls.

use std::convert::Infallible;
use std::pin::Pin;
use std::time::Duration;

use banquet_sdk::{Error, Exec, ExitStatus, Output, PortStream, Result, Stdin, Stream};
use banquet_sdk_tools::shell::container::marker::UntilMarker;
use banquet_system::process::{self, unlisted};
use bollard::container::LogOutput;
use bollard::exec::{CreateExecOptions, StartExecOptions, StartExecResults};
use futures::{StreamExt, TryStreamExt, future};
use tokio::io::{AsyncWrite, AsyncWriteExt};
use tokio_util::io::StreamReader;

use crate::access::wrapper;
use crate::engine::client::{ASK_AGAIN, Engine};
use crate::engine::errors::{Cause, cause};

/// Time without output after which the engine is asked whether the command has ended: one that
/// leaves processes behind keeps its output open. It grows while the command is silent.
const QUIET: Duration = Duration::from_millis(100);
const QUIET_AT_MOST: Duration = Duration::from_secs(1);
/// Longest wait for the exit code of a command whose output has ended.
const EXIT: Duration = Duration::from_secs(10);

/// Who runs commands, and where.
#[derive(Clone, Debug, Default)]
pub struct Place {
    /// User, `name`, `uid` or `user:group`; none: the image's.
    pub user: Option<String>,
    /// Directory; none: the image's.
    pub directory: Option<String>,
    pub environment: Vec<String>,
    /// The shell of a prepared container. With it, `USER`, `LOGNAME` and `SHELL` are set as in a login.
    pub login_shell: Option<String>,
    /// The settings of proxies that commands inherit from the container and from `environment`.
    pub proxies: std::collections::BTreeMap<String, String>,
    pub is_privileged: bool,
    /// Whether the standard input is at its end from the start.
    pub has_no_input: bool,
}

impl Place {
    /// Adds the user and the variables of `exec`.
    fn for_command(mut self, exec: &Exec) -> Self {
        let exec = &*banquet_system::no_proxy::for_machine(exec, &self.proxies);
        let variables = exec.environment.iter().map(|(k, v)| format!("{k}={v}"));
        self.environment.extend(variables);
        if exec.user.is_some() {
            self.user.clone_from(&exec.user);
        }
        if let Some(shell) = &self.login_shell {
            let user = self.user.iter();
            let names = user.flat_map(|it| ["USER", "LOGNAME"].map(|name| format!("{name}={it}")));
            let login = names.chain([format!("SHELL={shell}")]);
            self.environment.splice(..0, login);
        }
        self
    }
}

/// What a command prints.
pub type Frames =
    Pin<Box<dyn futures::Stream<Item = Result<LogOutput, bollard::errors::Error>> + Send>>;

/// A command that runs in a container: its output and its input, which are its caller's to keep.
/// Dropping both closes the command's standard input.
pub struct Running<'a> {
    /// How it ends.
    pub process: Process<'a>,
    /// What it prints.
    pub output: Frames,
    /// What it reads.
    pub input: Pin<Box<dyn AsyncWrite + Send>>,
}

/// A command as the engine knows it.
pub struct Process<'a> {
    engine: &'a Engine,
    id: String,
}

impl<'a> Running<'a> {
    /// Starts a command.
    pub async fn start(
        engine: &'a Engine,
        container: &str,
        command: Vec<String>,
        place: Place,
    ) -> Result<Running<'a>> {
        let doing = "run a command in the container";
        let options = CreateExecOptions {
            attach_stdin: Some(!place.has_no_input),
            privileged: place.is_privileged.then_some(true),
            attach_stdout: Some(true),
            attach_stderr: Some(true),
            cmd: Some(command),
            env: Some(place.environment),
            user: place.user,
            working_dir: place.directory,
            ..CreateExecOptions::default()
        };
        let exec = engine.docker.create_exec(container, options).await;
        let id = exec.map_err(engine.doing(doing))?.id;
        let options = StartExecOptions {
            output_capacity: Some(process::MAX_LINE),
            ..StartExecOptions::default()
        };
        match engine.docker.start_exec(&id, Some(options)).await {
            Ok(StartExecResults::Attached { output, input }) => Ok(Self {
                process: Process { engine, id },
                output,
                input,
            }),
            Ok(StartExecResults::Detached) => Err(Error::machine(
                "run a command: the engine did not attach to it",
            )),
            Err(error) => Err(engine.error(doing, error)),
        }
    }
}

impl Process<'_> {
    /// How the command ended, once its output has.
    pub async fn status(&self) -> Result<ExitStatus> {
        let asking = async {
            loop {
                if let Some(status) = self.ended().await? {
                    return Ok(status);
                }
                tokio::time::sleep(ASK_AGAIN).await;
            }
        };
        tokio::time::timeout(EXIT, asking)
            .await
            .unwrap_or_else(|_| Err(Error::timeout("ending the command", EXIT)))
    }

    /// The exit code of a command that has ended.
    async fn ended(&self) -> Result<Option<ExitStatus>> {
        let found = match self.engine.asked.inspect_exec(&self.id).await {
            Ok(found) => found,
            Err(error) if matches!(cause(&error), Cause::Absent | Cause::Conflict) => {
                return Err(Error::machine(
                    "run a command in the container: it stopped while the command ran",
                )
                .hint("docker logs shows why, where the container is still there."));
            }
            Err(error) => return Err(self.engine.error("ask how the command ended", error)),
        };
        if found.running.unwrap_or(false) {
            return Ok(None);
        }
        let code = found.exit_code.and_then(|code| i32::try_from(code).ok());
        Ok(code.map(ExitStatus))
    }

    /// Hands the output on, line by line, until the command has ended. Returns the exit code of the
    /// markers with `token`, if the output ends with them.
    async fn forward(
        &self,
        output: &mut Frames,
        token: &str,
        to: &dyn Output,
    ) -> Result<Option<ExitStatus>> {
        let mut markers = [UntilMarker::new(token), UntilMarker::new(token)];
        let mut lines = process::LineWriter::new(to);
        let (mut quiet, mut over) = (QUIET, false);
        while markers.iter().any(|marker| marker.code.is_none()) {
            let frame = match tokio::time::timeout(quiet, output.next()).await {
                Ok(Some(frame)) => frame,
                Ok(None) => break,
                Err(_) if over => break,
                Err(_) => {
                    over = self.ended().await?.is_some();
                    quiet = if over {
                        QUIET
                    } else {
                        QUIET_AT_MOST.min(quiet * 2)
                    };
                    continue;
                }
            };
            quiet = QUIET;
            let frame = match frame {
                Ok(frame) => frame,
                // Podman cuts the connection where a command leaves its input unread.
                Err(_) if self.ended().await?.is_some() => break,
                Err(error) => return Err(lost(error)),
            };
            let (stream, bytes) = match frame {
                LogOutput::StdErr { message } => (Stream::Err, message),
                other => (Stream::Out, other.into_bytes()),
            };
            let index = usize::from(stream == Stream::Err);
            lines.push(stream, &markers[index].push(&bytes)).await;
        }
        let status = markers[0].code.map(ExitStatus);
        for (marker, stream) in markers.into_iter().zip([Stream::Out, Stream::Err]) {
            lines.push(stream, &marker.finish()).await;
        }
        lines.finish().await;
        Ok(status)
    }
}

/// The connection to the engine broke while a command ran.
#[expect(
    clippy::needless_pass_by_value,
    reason = "it converts errors, as in `map_err`"
)]
pub fn lost(error: bollard::errors::Error) -> Error {
    Error::machine(format!("follow the command in the container: {error}"))
        .hint("The engine closed the connection: look at its log.")
}

fn input_bytes(exec: &Exec) -> &[u8] {
    match &exec.stdin {
        Stdin::Empty => &[],
        Stdin::Bytes(bytes) => bytes,
    }
}

/// Runs a command by the container's shell. Dropping the future ends the command too.
pub async fn run(
    engine: &Engine,
    container: &str,
    place: Place,
    exec: &Exec,
    to: &dyn Output,
) -> Result<ExitStatus> {
    let token = new_token();
    let exec = &unlisted::exec(exec).var(wrapper::VARIABLE, wrapper::script(&token));
    let shell = place.login_shell.as_deref().unwrap_or("sh");
    let command = wrapper::command(shell, &exec.command, input_bytes(exec).len());
    run_until_marker(engine, container, place, exec, command, &token, to).await
}

fn new_token() -> String {
    rand::random::<u128>().to_string()
}

/// Starts a command in the container's shell, and returns its standard input and output.
pub async fn start_piped(
    engine: &Engine,
    container: &str,
    place: Place,
    exec: &Exec,
) -> Result<Box<dyn PortStream>> {
    let exec = &unlisted::exec(exec);
    let shell = place.login_shell.as_deref().unwrap_or("sh");
    let command = [shell, "-c", &exec.command].map(String::from).to_vec();
    let running = Running::start(engine, container, command, place.for_command(exec)).await?;
    let output = running
        .output
        .try_filter(|frame| future::ready(!matches!(frame, LogOutput::StdErr { .. })))
        .map_ok(LogOutput::into_bytes)
        .map_err(std::io::Error::other);
    Ok(Box::new(tokio::io::join(
        StreamReader::new(output),
        running.input,
    )))
}

/// Runs `command` with the user, the variables and the input of `exec`.
pub async fn run_program(
    engine: &Engine,
    container: &str,
    place: Place,
    exec: &Exec,
    command: Vec<String>,
    to: &dyn Output,
) -> Result<ExitStatus> {
    run_until_marker(engine, container, place, exec, command, &new_token(), to).await
}

async fn run_until_marker(
    engine: &Engine,
    container: &str,
    place: Place,
    exec: &Exec,
    command: Vec<String>,
    token: &str,
    to: &dyn Output,
) -> Result<ExitStatus> {
    let (bytes, place) = (input_bytes(exec), place.for_command(exec));
    let Running {
        process,
        mut output,
        mut input,
    } = Running::start(engine, container, command, place).await?;
    let feed = async {
        // A command that does not read all of its input is no error.
        if input.write_all(bytes).await.is_ok() {
            let _ = input.flush().await;
        }
        std::future::pending::<Infallible>().await
    };
    let marked = tokio::select! {
        result = process.forward(&mut output, token, to) => result?,
        never = feed => match never {},
    };
    match marked {
        Some(status) => Ok(status),
        None => process.status().await,
    }
}
