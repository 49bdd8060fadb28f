//! PowerShell on the workstation.

use std::path::PathBuf;
use std::process::Stdio;

use banquet_sdk::{ExitStatus, Result, Stream, async_trait};
use banquet_system::os;
use banquet_system::process::{self, Ends, Progress};
use tokio::io::{AsyncRead, AsyncWriteExt};

use super::{Input, Launcher, Printed, arguments};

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
        let mut started = process::start(command, Ends::Family)
            .map_err(|error| process::start_error(program, &error))?;
        let child = &mut started.child;
        let mut stdin = child.stdin().take();
        let (out, err) = (child.stdout().take(), child.stderr().take());
        let feeding = async move {
            while let Some((pipe, piece)) = stdin.as_mut().zip(input.recv().await) {
                // A command need not read all of its input.
                let _ = pipe.write_all(&piece).await;
            }
        };
        let progress = [Progress::default(), Progress::default()];
        let working = async {
            let (_, out, err) = tokio::join!(
                feeding,
                forward(out, Stream::Out, &output, &progress[0]),
                forward(err, Stream::Err, &output, &progress[1]),
            );
            Ok(out.and(err)?)
        };
        let status = process::finish(started, working, &progress).await?;
        Ok(process::exit_status(status))
    }
}

async fn forward(
    pipe: Option<impl AsyncRead + Unpin>,
    stream: Stream,
    output: &Printed,
    progress: &Progress,
) -> std::io::Result<()> {
    let Some(mut pipe) = pipe else { return Ok(()) };
    loop {
        let piece = progress.read_piece(&mut pipe).await?;
        if piece.is_empty() || output.send((stream, piece)).await.is_err() {
            progress.close();
            return Ok(());
        }
    }
}
