//! The contract of a transport, which runs commands on a machine and copies files.

use std::path::Path;
use std::process::Command;
use std::sync::Arc;

use tokio::io::{AsyncRead, AsyncWrite};

use crate::{Context, Environment, Error, Output, PluginInfo, Result, State, Target, async_trait};

/// A command line for a person's terminal.
#[derive(Debug)]
pub struct LoginCommand(pub Command);

/// What a command reads.
#[derive(Clone, Debug, Default)]
pub enum Stdin {
    /// The command reads the end of its input at once.
    #[default]
    Empty,
    /// These bytes, then the end. Clones share them.
    Bytes(Arc<[u8]>),
}

impl Stdin {
    /// Input that consists of a text or of bytes.
    pub fn bytes(bytes: impl Into<Vec<u8>>) -> Self {
        Self::Bytes(bytes.into().into())
    }
}

/// A command for an instance, in the language of its [shell](Context::shell).
#[derive(Clone, Debug, Default)]
pub struct Exec {
    /// The command line.
    pub command: String,
    /// Variables to set.
    pub environment: Environment,
    /// The standard input of the command.
    pub stdin: Stdin,
    /// Run as this user; none: as the connection's own.
    pub user: Option<String>,
}

impl Exec {
    /// A command without variables and input, for the user of the connection.
    pub fn new(command: impl Into<String>) -> Self {
        Self {
            command: command.into(),
            ..Self::default()
        }
    }

    /// Adds variables to the command.
    #[must_use]
    pub fn env(mut self, environment: &Environment) -> Self {
        self.environment.add(environment);
        self
    }

    /// Sets one variable of the command.
    #[must_use]
    pub fn var(mut self, name: impl Into<String>, value: impl Into<String>) -> Self {
        self.environment.insert(name, value);
        self
    }

    /// Sets the standard input of the command.
    #[must_use]
    pub fn stdin(mut self, bytes: impl Into<Vec<u8>>) -> Self {
        self.stdin = Stdin::bytes(bytes);
        self
    }
}

/// How a command ended. A signal counts as 128 plus its number, as shells have it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ExitStatus(pub i32);

impl ExitStatus {
    /// Whether the exit code is 0.
    pub fn success(self) -> bool {
        self.0 == 0
    }

    /// Whether a shell did not find the command (127) or could not start it (126).
    pub fn not_started(self) -> bool {
        matches!(self.0, 126 | 127)
    }

    /// Whether the exit code is the command's own: it was started, and no signal ended it.
    pub fn is_own_code(self) -> bool {
        !self.not_started() && !(129..=192).contains(&self.0)
    }

    /// An error of the user's code, unless the exit code is 0. `what` names the command, for
    /// people.
    pub fn into_result(self, what: &str) -> Result<()> {
        if self.success() {
            return Ok(());
        }
        let mut error = Error::action(format!("{what}: exit code {}", self.0));
        error.exit_code = Some(self.0);
        Err(error)
    }
}

/// A stream of bytes to a port of an instance.
pub trait PortStream: AsyncRead + AsyncWrite + Send + Unpin {}
impl<T: AsyncRead + AsyncWrite + Send + Unpin> PortStream for T {}

/// Makes connections to machines.
#[async_trait]
pub trait Transport: Send + Sync {
    /// The name of the plugin, and the keys of its settings.
    fn info(&self) -> PluginInfo;

    /// Checks the settings before anything runs. The kitchen has already checked their types and
    /// [`PluginInfo::paths`]. It must not contact a machine.
    fn check(&self, _cx: &Context) -> Result<()> {
        Ok(())
    }

    /// Settings that are accepted but lack their expected effect, each with its key. `validate`,
    /// `plan` and the run show them as warnings. It must not contact a machine.
    fn warnings(&self, _cx: &Context) -> Vec<Error> {
        Vec::new()
    }

    /// A connection; waits, up to the transport's own configured limit, until the machine takes
    /// commands.
    async fn connect(&self, cx: &Context, state: &State) -> Result<Box<dyn Connection>>;

    /// The command line that gives a person a shell on the instance.
    async fn login(&self, cx: &Context, state: &State) -> Result<LoginCommand>;

    /// Where the instance is, for tools that reach it by themselves. Asks no machine.
    fn target(&self, _cx: &Context, _state: &State) -> Result<Target> {
        Ok(Target::Other)
    }

    /// Checks what it needs on the workstation.
    async fn doctor(&self, _cx: &Context) -> Result<Vec<crate::Finding>> {
        Ok(Vec::new())
    }
}

/// A way to one machine. Calls may run at the same time.
#[async_trait]
pub trait Connection: Send + Sync {
    /// False once it is known to be broken; then the kitchen connects anew before the next action,
    /// which waits for a machine that boots.
    fn is_open(&self) -> bool {
        true
    }

    /// Runs a command; its output goes to `output` as it comes, at flat memory. A non-zero exit is
    /// an answer, not an error. Dropping the future ends the command on the machine too.
    async fn exec(&self, exec: &Exec, output: &dyn Output) -> Result<ExitStatus>;

    /// Copies files and directories of the workstation into directory `remote`, which is made;
    /// modes are kept, a directory arrives under its own name. Unchanged files need not be sent
    /// again.
    async fn upload(&self, locals: &[&Path], remote: &str) -> Result<()>;

    /// Copies a file or directory of the machine into directory `local` of the workstation, which
    /// is made.
    async fn download(&self, remotes: &[&str], local: &Path) -> Result<()>;

    /// Opens a TCP stream to `port` of the instance, by whatever way reaches it.
    async fn dial(&self, port: u16) -> Result<Box<dyn PortStream>>;

    /// Starts a command, and returns its standard input and output as one stream, or `None` if the
    /// transport does not offer this. It is worth offering if each [`exec`](Self::exec) is slow to start.
    /// [`Exec::stdin`] and standard error are ignored. The command must exit at the end of its input,
    /// which comes when the stream is dropped.
    async fn exec_piped(&self, _exec: &Exec) -> Result<Option<Box<dyn PortStream>>> {
        Ok(None)
    }
}
