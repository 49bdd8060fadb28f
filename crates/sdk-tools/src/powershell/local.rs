//! PowerShell on the workstation.

use std::path::PathBuf;
use std::process::Stdio;

use banquet_sdk::{Error, ExitStatus, Result, Stream, async_trait};
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWriteExt};

use super::{Input, Launcher, Printed, arguments};
use crate::{os, process};

/// Runs PowerShell in a directory of the workstation.
#[derive(Clone, Debug)]
pub struct Local(pub PathBuf);

#[async_trait]
impl Launcher for Local {
    async fn launch(&self, mut input: Input, output: Printed) -> Result<ExitStatus> {
        let program = if os::IS_WINDOWS { "powershell" } else { "pwsh" };
        let mut command = os::command_in(&self.0, program.as_ref());
        command.args(arguments("").split(' ')).stdin(Stdio::piped());
        command.stdout(Stdio::piped()).stderr(Stdio::piped());
        let (mut child, _bond) = process::spawn(command)
            .map_err(|error| Error::machine(format!("start {program}: {error}")))?;
        let (mut stdin, out, err) = (child.stdin.take(), child.stdout.take(), child.stderr.take());
        let feeding = async move {
            while let Some((pipe, piece)) = stdin.as_mut().zip(input.recv().await) {
                // A command need not read all of its input.
                let _ = pipe.write_all(&piece).await;
            }
        };
        let (_, out, err, status) = tokio::join!(
            feeding,
            forward(out, Stream::Out, &output),
            forward(err, Stream::Err, &output),
            child.wait()
        );
        Ok(process::exit_status(out.and(err).and(status)?))
    }
}

async fn forward(
    pipe: Option<impl AsyncRead + Unpin>,
    stream: Stream,
    output: &Printed,
) -> std::io::Result<()> {
    let Some(mut pipe) = pipe else { return Ok(()) };
    loop {
        let mut piece = Vec::with_capacity(16 << 10);
        if pipe.read_buf(&mut piece).await? == 0 || output.send((stream, piece)).await.is_err() {
            return Ok(());
        }
    }
}
