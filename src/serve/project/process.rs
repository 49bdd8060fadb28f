//! The processes of a project: the kitchen itself, and git.

use std::fs::File;
use std::io::{self, Read, Seek, SeekFrom};
use std::path::Path;
use std::process::Stdio;
use std::time::Duration;

use banquet_sdk::wording::time;
use banquet_system::process::{self, Ends, Started};
use serde::de::DeserializeOwned;
use tokio::process::Command;

use super::Project;
use crate::serve::error::ApiError;
use crate::serve::tokens;

/// The limit for reading a configuration.
const HELPER_LIMIT: Duration = Duration::from_secs(60);

/// Bytes of standard error that are kept for a message.
const LONGEST_MESSAGE: u64 = 8 << 10;

/// The exit code for a name that selects nothing.
const USAGE: i32 = 2;

/// A process that ends with the server, also after `kill -9`, and when this is dropped.
pub struct Child {
    started: Started,
    errors: File,
}

impl Child {
    pub fn start(mut command: Command, output: Stdio) -> io::Result<Self> {
        // A file cannot block the process, and a background process cannot hold it open against us.
        let errors = tempfile::tempfile()?;
        command.env_remove(tokens::VARIABLE).stdin(Stdio::null());
        command.stdout(output).stderr(errors.try_clone()?);
        let program = command.as_std().get_program().display().to_string();
        // A kitchen ends its own commands. Its machines must stay.
        let started = process::start(command, Ends::Group)
            .map_err(|error| io::Error::new(error.kind(), format!("start {program}: {error}")))?;
        Ok(Self { started, errors })
    }

    /// Returns the exit code. Nothing is lost if the future is dropped.
    pub async fn wait(&mut self) -> io::Result<i32> {
        Ok(process::exit_status(self.started.child.wait().await?).0)
    }

    pub fn kill(&mut self) {
        if let Some(id) = self.started.child.id() {
            process::kill_group(id);
        }
    }

    /// The end of its standard error.
    pub fn errors(&mut self) -> String {
        let mut bytes = Vec::new();
        let length = self.errors.metadata().map_or(0, |it| it.len());
        let start = self
            .errors
            .seek(SeekFrom::Start(length.saturating_sub(LONGEST_MESSAGE)));
        match start.and_then(|_| self.errors.read_to_end(&mut bytes)) {
            Ok(_) => String::from_utf8_lossy(&bytes).trim().into(),
            Err(error) => format!("its message cannot be read: {error}"),
        }
    }
}

impl Drop for Child {
    fn drop(&mut self) {
        self.kill();
    }
}

/// Why a command has not succeeded.
pub struct Failed {
    pub code: Option<i32>,
    pub message: String,
}

impl From<io::Error> for Failed {
    fn from(error: io::Error) -> Self {
        let message = error.to_string();
        Self {
            code: None,
            message,
        }
    }
}

/// Runs `command` within `limit`, and returns its standard output.
pub async fn capture(command: Command, limit: Duration) -> Result<Vec<u8>, Failed> {
    let mut output = tempfile::tempfile()?;
    let mut child = Child::start(command, output.try_clone()?.into())?;
    let waited = tokio::time::timeout(limit, child.wait()).await;
    let code =
        waited.map_err(|_| io::Error::other(format!("it took longer than {}", time(limit))))??;
    if code != 0 {
        let message = Some(child.errors()).filter(|it| !it.is_empty());
        let message = message.unwrap_or_else(|| format!("exit code {code}"));
        return Err(Failed {
            code: Some(code),
            message,
        });
    }
    let mut bytes = Vec::new();
    output.rewind()?;
    output.read_to_end(&mut bytes)?;
    Ok(bytes)
}

impl Project {
    /// The command `kitchen` in `directory`, with the variables of this project.
    pub fn kitchen(&self, directory: &Path) -> Command {
        let mut command = Command::new(&self.program);
        let variables = self.settings.environment.iter();
        command.envs(variables.map(|(name, value)| (name, &value.0)));
        command.current_dir(directory).args(["--ci", "none"]);
        command
    }

    /// Runs the helper command. A name that selects nothing is 404, and a wrong configuration 409.
    pub async fn run_helper(&self, arguments: &[&str]) -> Result<Vec<u8>, ApiError> {
        let _slot = self.helper_slots.acquire().await;
        let mut command = self.kitchen(&self.root);
        command
            .arg("__project")
            .args(arguments)
            .env("NO_COLOR", "1");
        capture(command, HELPER_LIMIT)
            .await
            .map_err(|failed| match failed.code {
                Some(USAGE) => ApiError::not_found(failed.message),
                Some(_) => ApiError::conflict(failed.message),
                None => ApiError::conflict(format!("read the configuration: {}", failed.message)),
            })
    }

    /// Like [`Project::run_helper`], for an answer in JSON.
    pub async fn ask<T: DeserializeOwned>(&self, arguments: &[&str]) -> Result<T, ApiError> {
        serde_json::from_slice(&self.run_helper(arguments).await?).map_err(ApiError::internal)
    }
}
