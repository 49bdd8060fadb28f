//! PowerShell behind OpenSSH for Windows, whose login shell is cmd or PowerShell.

use std::sync::Arc;
use std::time::Duration;

use banquet_sdk::{Error, ExitStatus, Result, Stream};
use banquet_sdk_tools::shell::powershell::{self, Input, Printed};
use banquet_system::cleanup;
use russh::client::Msg;
use russh::{Channel, ChannelMsg, ChannelReadHalf, ChannelWriteHalf};

use crate::session::Session;

const KILL_WITHIN: Duration = Duration::from_secs(10);

/// The output of the command begins after a line with this word and its process id.
const MARK: &str = "kitchen-process-";

/// The command line that starts PowerShell and keeps its exit code. PowerShell as the login shell
/// turns every failure into 1, unless the line ends with words that cmd would pass on as arguments.
pub(crate) async fn command_line(session: &Session) -> Result<String> {
    let line = format!(
        "powershell {}",
        powershell::arguments(&format!("[Console]::Out.WriteLine(\"{MARK}$PID\")"))
    );
    for ending in ["", "; exit $LASTEXITCODE"] {
        if plain(
            session,
            &format!("powershell -NoProfile -NonInteractive -Command exit 3{ending}"),
        )
        .await?
            == 3
        {
            return Ok(line + ending);
        }
    }
    Err(
        Error::unsupported(format!("{} does not start `powershell`", session.name))
            .hint("If the machine is not Windows, set `shell_type: bourne` on the platform."),
    )
}

/// Runs a line in the login shell, and returns its exit code.
async fn plain(session: &Session, line: &str) -> Result<u32> {
    if let Some(mut channel) = session.command_channel().await?
        && channel.exec(false, line).await.is_ok()
        && channel.eof().await.is_ok()
    {
        while let Some(message) = channel.wait().await {
            if let ChannelMsg::ExitStatus { exit_status } = message {
                return Ok(exit_status);
            }
        }
    }
    Err(session.lost("run a command"))
}

/// Does [`Launcher::launch`](powershell::Launcher::launch).
pub(crate) async fn launch(
    session: Arc<Session>,
    channel: Channel<Msg>,
    line: &str,
    mut input: Input,
    output: Printed,
) -> Result<ExitStatus> {
    let (mut read, write) = channel.split();
    let mut process = Process {
        session,
        write: Arc::new(write),
        id: None,
    };
    let write = process.write.clone();
    write
        .exec(false, line)
        .await
        .map_err(|_| process.session.lost("start a command"))?;
    // PowerShell gets its code only once it can be ended.
    process.id = Some(
        process_id(&mut read)
            .await
            .ok_or_else(|| process.session.lost("start PowerShell"))?,
    );
    let feeding = async {
        while let Some(bytes) = input.recv().await
            && write.data_bytes(bytes).await.is_ok()
        {}
        // Input may stay unread.
        let _ = write.eof().await;
        std::future::pending().await
    };
    let status = tokio::select! {
        status = follow(&mut read, &output) => status,
        never = feeding => never,
    };
    process.id = None;
    status.ok_or_else(|| process.session.lost("run a command"))
}

/// Skips what the profile of the login shell prints.
async fn process_id(read: &mut ChannelReadHalf) -> Option<u32> {
    let mut lines = banquet_system::process::LineSplitter::default();
    loop {
        if let ChannelMsg::Data { data } = read.wait().await?
            && let Some(id) = lines
                .push(&data)
                .iter()
                .find_map(|line| line.split_once(MARK))
        {
            return id.1.parse().ok();
        }
    }
}

async fn follow(read: &mut ChannelReadHalf, output: &Printed) -> Option<ExitStatus> {
    let mut status = None;
    while let Some(message) = read.wait().await {
        match message {
            ChannelMsg::Data { data } => output.send((Stream::Out, data.to_vec())).await.ok()?,
            ChannelMsg::ExtendedData { data, .. } => {
                output.send((Stream::Err, data.to_vec())).await.ok()?;
            }
            ChannelMsg::ExitStatus { exit_status } => {
                status = Some(ExitStatus(exit_status.cast_signed()));
            }
            ChannelMsg::Close => break,
            _ => {}
        }
    }
    status
}

/// Dropping it closes the channel, and ends the process `id` with its children.
struct Process {
    session: Arc<Session>,
    write: Arc<ChannelWriteHalf<Msg>>,
    id: Option<u32>,
}

impl Drop for Process {
    fn drop(&mut self) {
        let (session, write, id) = (self.session.clone(), self.write.clone(), self.id);
        // Nothing more can be done on a machine that does not answer.
        let ending = async move {
            if let Some(id) = id {
                let _turn = session.ending.lock().await;
                let _ = plain(&session, &format!("taskkill /T /F /PID {id}")).await;
            }
            write.close().await
        };
        cleanup::leave(async { drop(tokio::time::timeout(KILL_WITHIN, ending).await) });
    }
}
