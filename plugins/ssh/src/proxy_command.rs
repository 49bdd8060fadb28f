//! A command of the workstation whose input and output carry the connection.

use std::process::Stdio;
use std::time::Duration;

use banquet_sdk::{Error, PortStream};
use banquet_system::process::{self, Bond};
use tokio::io::AsyncReadExt;
use tokio::process::Child;
use tokio::task::JoinSet;
use tokio::time::timeout;

use crate::failure::{Failure, Retry};

/// Bytes of standard error that are kept.
const ERROR_LENGTH: u64 = 1024;
/// Time for a command to exit after it has closed the connection.
const EXIT_WITHIN: Duration = Duration::from_secs(10);

/// Dropping it ends the process.
pub(crate) struct ProxyCommand {
    child: Child,
    /// One task, which returns the beginning of standard error.
    errors: JoinSet<Vec<u8>>,
    _bond: Bond,
}

impl ProxyCommand {
    pub fn start(line: &str) -> Result<(Box<dyn PortStream>, Self), Failure> {
        let mut shell = process::shell(&[], &script(line));
        shell.stdin(Stdio::piped());
        shell.stdout(Stdio::piped()).stderr(Stdio::piped());
        let fail = |reason: String| {
            Failure::never(Error::machine(format!("start the proxy command: {reason}")))
        };
        let (mut child, bond) = process::spawn(shell).map_err(|error| fail(error.to_string()))?;
        let (Some(input), Some(output), Some(mut stderr)) =
            (child.stdin.take(), child.stdout.take(), child.stderr.take())
        else {
            return Err(fail("it has no input and output".into()));
        };
        let mut errors = JoinSet::new();
        errors.spawn(async move {
            // The text only improves a message, so a read error is ignored.
            let mut text = Vec::new();
            let _ = (&mut stderr)
                .take(ERROR_LENGTH)
                .read_to_end(&mut text)
                .await;
            let _ = tokio::io::copy(&mut stderr, &mut tokio::io::sink()).await;
            text
        });
        let command = Self {
            child,
            errors,
            _bond: bond,
        };
        Ok((Box::new(tokio::io::join(output, input)), command))
    }

    /// Adds the exit code and the error text of the command to a failed handshake.
    pub async fn explain(mut self, mut failure: Failure) -> Failure {
        let ending = async { tokio::join!(self.child.wait(), self.errors.join_next()) };
        let Ok((Ok(status), Some(Ok(text)))) = timeout(EXIT_WITHIN, ending).await else {
            return failure;
        };
        let text = String::from_utf8_lossy(&text);
        let detail = format!("; the proxy command ended with {status}: {}", text.trim());
        let message = &mut failure.error.message;
        message.push_str(detail.trim_end_matches([':', ' ']));
        // The shell's codes for a program that is missing or not executable.
        if matches!(status.code(), Some(126 | 127)) {
            failure.retry = Retry::Never;
            failure.error.kind = banquet_sdk::ErrorKind::Unsupported;
        }
        failure
    }
}

/// A simple command replaces the shell, so that ending the process ends the command. `exec` would
/// break a list of commands or a leading assignment.
fn script(line: &str) -> String {
    let program = line.split_whitespace().next().unwrap_or_default();
    if banquet_system::os::IS_WINDOWS
        || line.contains([';', '&', '|', '(', '\n'])
        || program.contains('=')
        || program == "exec"
    {
        line.to_owned()
    } else {
        format!("exec {line}")
    }
}
