//! One process of PowerShell on a machine.

use banquet_sdk::{Error, Exec, ExitStatus, Line, Output, Result, Stream, async_trait};
use banquet_system::process::Collect;
use banquet_system::tasks::spawn_blocking;
use tokio::sync::mpsc;

use super::code;
use super::decoder::Decoder;

/// Pieces of standard input. The input ends when the channel closes.
pub type Input = mpsc::Receiver<Vec<u8>>;

/// Takes pieces of output. A piece of [`Stream::Note`] says that output may have been lost.
pub type Printed = mpsc::Sender<(Stream, Vec<u8>)>;

/// What a transport does to run PowerShell.
#[async_trait]
pub trait Launcher: Send + Sync {
    /// Runs `powershell` with [`arguments`](super::arguments). Input and output flow at the same time,
    /// and input may stay unread. Dropping the future ends the process and its children.
    async fn launch(&self, input: Input, output: Printed) -> Result<ExitStatus>;
}

/// Does [`Connection::exec`](banquet_sdk::Connection::exec).
pub async fn exec(launcher: &dyn Launcher, exec: &Exec, output: &dyn Output) -> Result<ExitStatus> {
    let (_, input) = begin(exec)?;
    run(launcher, input, output).await
}

/// The input of `exec`, and the way to add more.
pub(super) fn begin(exec: &Exec) -> Result<(mpsc::Sender<Vec<u8>>, Input)> {
    let (sender, input) = mpsc::channel(2);
    sender
        .try_send(code::input(exec)?)
        .map_err(|it| Error::machine(it.to_string()))?;
    Ok((sender, input))
}

async fn run(launcher: &dyn Launcher, input: Input, output: &dyn Output) -> Result<ExitStatus> {
    let (sender, mut printed) = mpsc::channel::<(Stream, Vec<u8>)>(2);
    let show = async |stream, lines: Vec<String>| {
        for text in lines {
            output.line(Line { stream, text }).await;
        }
    };
    let reading = async {
        let (mut out, mut err) = (Decoder::default(), Decoder::default());
        while let Some((stream, bytes)) = printed.recv().await {
            let lines = match stream {
                Stream::Out => out.push(&bytes),
                Stream::Err => err.push(&bytes),
                Stream::Note | Stream::Debug => vec![String::from_utf8_lossy(&bytes).into()],
            };
            show(stream, lines).await;
        }
        show(Stream::Out, out.finish()).await;
        show(Stream::Err, err.finish()).await;
    };
    tokio::join!(launcher.launch(input, sender), reading).0
}

/// The lines of standard output of a [`transfer`].
pub(super) type Answers = mpsc::Receiver<Result<String>>;

/// Runs a script that must succeed, while `talk` reads its answers on a thread that may block.
pub(super) async fn transfer<T: Send + 'static>(
    launcher: &dyn Launcher,
    input: Input,
    talk: impl FnOnce(Answers) -> Result<T> + Send + 'static,
) -> Result<T> {
    let (answers, receiver) = mpsc::channel(16);
    let running = async move {
        let split = Split {
            answers,
            errors: Collect::default(),
        };
        match run(launcher, input, &split).await?.0 {
            0 => Ok(()),
            code => Err(Error::machine(format!(
                "exit code {code}: {}",
                split.errors.into_parts().1.trim()
            ))),
        }
    };
    Ok(tokio::try_join!(running, blocking(move || talk(receiver)))?.1)
}

pub(super) async fn blocking<T: Send + 'static>(
    work: impl FnOnce() -> Result<T> + Send + 'static,
) -> Result<T> {
    spawn_blocking(work).await.map_err(std::io::Error::from)?
}

struct Split {
    answers: mpsc::Sender<Result<String>>,
    errors: Collect,
}

#[async_trait]
impl Output for Split {
    async fn line(&self, line: Line) {
        let answer = match line.stream {
            Stream::Out => Ok(line.text),
            Stream::Note => Err(Error::lost(line.text)),
            Stream::Err | Stream::Debug => return self.errors.line(line).await,
        };
        // A reader that has gone has all that it needs, or an error of its own.
        let _ = self.answers.send(answer).await;
    }
}
