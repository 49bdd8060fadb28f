//! A remote shell and its processes. Windows ends them all when the shell is deleted.

use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};
use std::time::Duration;

use banquet_sdk::{Context, Error, ExitStatus, Stream};
use banquet_sdk_tools::shell::powershell::{self, Input, Printed};
use banquet_system::{cleanup, private};
use tokio::time::{sleep, timeout};

use crate::envelope::{Answer, Failure, Request, TIMED_OUT};
use crate::service::Service;

/// Bytes of input that fit the default envelope of 500 KiB, and the fewest that are tried.
const LARGEST_PIECE: usize = 378_000;
const SMALLEST_PIECE: usize = 8_000;

/// The limit of a request that only cleans up.
const CLEAN_WITHIN: Duration = Duration::from_secs(10);

/// The open shells of an instance, as empty files `RUN.SHELL`. The run after a crash deletes them.
pub struct Notes {
    directory: PathBuf,
    run: String,
}

impl Notes {
    pub fn of(cx: &Context) -> Self {
        Self {
            directory: cx.work_dir().join("winrm-shells"),
            run: cx.identity.run.clone(),
        }
    }

    pub async fn delete_earlier(&self, service: &Service) {
        for entry in std::fs::read_dir(&self.directory)
            .into_iter()
            .flatten()
            .flatten()
        {
            if let Some((run, id)) = entry.file_name().to_string_lossy().rsplit_once('.')
                && run != self.run
            {
                delete(service, id, entry.path()).await;
            }
        }
    }
}

async fn delete(service: &Service, id: &str, note: PathBuf) {
    if let Ok(Ok(_) | Err(Failure::Fault(..))) =
        timeout(CLEAN_WITHIN, service.ask_once(id, Request::Delete)).await
    {
        // `destroy` may have removed it.
        let _ = std::fs::remove_file(note);
    }
}

/// Dropping it deletes it on the machine.
pub struct Shell {
    service: Arc<Service>,
    id: String,
    note: PathBuf,
    piece: AtomicUsize,
}

impl Shell {
    pub async fn create(service: &Arc<Service>, notes: &Notes) -> Result<Arc<Self>, Failure> {
        let id = service.ask_once("", Request::Create).await?.id;
        let note = notes.directory.join(format!("{}.{id}", notes.run));
        // `destroy` must work on a full disk. Windows deletes a forgotten shell after two hours.
        let _ = private::directory(&notes.directory).and_then(|()| std::fs::write(&note, ""));
        Ok(Arc::new(Self {
            service: service.clone(),
            id,
            note,
            piece: LARGEST_PIECE.into(),
        }))
    }

    /// Starts PowerShell, which waits for its input.
    pub async fn start(self: Arc<Self>) -> Result<Process, Failure> {
        let id = self
            .ask(Request::Command {
                arguments: &powershell::arguments(""),
            })
            .await?
            .id;
        Ok(Process { shell: self, id })
    }

    async fn ask(&self, request: Request<'_>) -> Result<Answer, Failure> {
        self.service.ask(&self.id, request).await
    }
}

impl Drop for Shell {
    fn drop(&mut self) {
        let (service, id, note) = (self.service.clone(), self.id.clone(), self.note.clone());
        cleanup::leave(async move { delete(&service, &id, note).await });
    }
}

/// Dropping it ends it, and frees what the service keeps of it.
pub struct Process {
    shell: Arc<Shell>,
    id: String,
}

impl Process {
    pub async fn talk(&self, input: Input, output: &Printed) -> Result<ExitStatus, Failure> {
        let mut following = std::pin::pin!(self.follow(output));
        tokio::select! {
            ended = &mut following => ended,
            Err(failure) = self.feed(input) => {
                // A process that ends without reading its input makes the sending fail.
                timeout(CLEAN_WITHIN, following).await.unwrap_or(Err(failure))
            }
        }
    }

    async fn feed(&self, mut input: Input) -> Result<(), Failure> {
        const BUSY: u32 = 170;
        let (mut is_last, mut refusals) = (false, 0);
        while !is_last {
            let all = input.recv().await.unwrap_or_default();
            let mut unsent = &all[..];
            loop {
                let (bytes, rest) =
                    unsent.split_at(unsent.len().min(self.shell.piece.load(Relaxed)));
                is_last = rest.is_empty() && input.is_closed() && input.is_empty();
                match self
                    .shell
                    .ask(Request::Send {
                        command: &self.id,
                        bytes,
                        is_last,
                    })
                    .await
                {
                    Err(Failure::Http(413, _)) if bytes.len() > SMALLEST_PIECE => {
                        self.shell.piece.store(bytes.len() / 2, Relaxed);
                    }
                    // A busy machine takes the input, says that the time is over, and refuses more for a while.
                    Ok(_) | Err(Failure::Fault(TIMED_OUT, _)) if rest.is_empty() => break,
                    Ok(_) | Err(Failure::Fault(TIMED_OUT, _)) => unsent = rest,
                    Err(Failure::Fault(BUSY, _)) if refusals < 30 => {
                        refusals += 1;
                        sleep(self.shell.service.config.connection_retry_sleep.0).await;
                    }
                    Err(failure) => return Err(failure),
                }
            }
        }
        Ok(())
    }

    async fn follow(&self, output: &Printed) -> Result<ExitStatus, Failure> {
        const GAP: &str = "the connection broke, and some output may be missing";
        let (config, mut breaks) = (&self.shell.service.config, 0);
        loop {
            let answer = match self.shell.ask(Request::Receive { command: &self.id }).await {
                // The command has printed nothing for a while.
                Err(Failure::Fault(TIMED_OUT, _)) => Answer::default(),
                Err(Failure::Network(Error { lost: true, .. }))
                    if breaks < config.connection_retries =>
                {
                    breaks += 1;
                    sleep(config.connection_retry_sleep.0).await;
                    continue;
                }
                ended => ended?,
            };
            let gap = (std::mem::take(&mut breaks) > 0).then(|| (Stream::Note, GAP.into()));
            for piece in gap.into_iter().chain(answer.output) {
                output.send(piece).await.map_err(|_| Error::cancelled())?;
            }
            if let Some(status) = answer.status {
                return Ok(status);
            }
        }
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        let (shell, id) = (self.shell.clone(), self.id.clone());
        cleanup::leave(async move {
            // If this fails, the process ends with its shell.
            let _ = timeout(
                CLEAN_WITHIN,
                shell
                    .service
                    .ask_once(&shell.id, Request::Terminate { command: &id }),
            )
            .await;
        });
    }
}
