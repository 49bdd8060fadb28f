//! The socket at which one running step accepts requests.

use std::io;
use std::pin::pin;
use std::time::Duration;

use banquet_system::os::socket::{Accepted, Listener};
use banquet_system::scratch::Scratch;
use futures::stream::FuturesUnordered;
use futures::{FutureExt, StreamExt};
use tokio::io::{AsyncBufReadExt, AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt, BufReader};
use tokio::time::{sleep, timeout};
use tokio_util::sync::CancellationToken;

use super::execute::Requester;
use super::protocol::{IO_TIMEOUT, MAX_REQUEST_BYTES, StepReply, StepRequest};
use crate::event::Failure;
use crate::run::engine::job::Job;
use crate::run::engine::scope::Scope;

const SOCKET_NAME: &str = "step";

/// Further clients wait until one of these has its answer.
const MAX_CLIENTS: usize = 64;

/// The interval of the empty lines that tell a client that its step still runs.
const KEEPALIVE: Duration = Duration::from_secs(5);

/// Runs `work` with a scope that names the socket, and executes the steps that are requested there.
/// When `work` ends, for whatever reason, these steps are cancelled and their faults undone.
pub(crate) async fn with_requests<F: Future<Output = Result<(), Failure>>>(
    job: &Job<'_>,
    scope: &Scope,
    work: impl FnOnce(Scope) -> F,
) -> Result<(), Failure> {
    let Some(cluster) = job.task.cluster.as_deref() else {
        return work(scope.clone()).await;
    };
    let (mut listener, directory) = match listen(job) {
        Ok(endpoint) => endpoint,
        Err(Failure { message, .. }) => {
            let warning = format!("`kitchen step` will not work inside this step: {message}");
            job.warn(&warning).await;
            return work(scope.clone()).await;
        }
    };
    let requester = Requester::new(job, cluster, scope);
    let ended = scope.cancel.child_token();
    let mut work = pin!(work(Scope {
        step_socket: Some(listener.address().into()),
        ..scope.clone()
    }));
    let mut clients = FuturesUnordered::new();
    let result = loop {
        tokio::select! {
            result = &mut work => break result,
            Some(()) = clients.next() => {}
            stream = accept(&mut listener), if clients.len() < MAX_CLIENTS => {
                clients.push(answer(&requester, stream, ended.child_token()).boxed());
            }
        }
    };
    drop((listener, directory));
    ended.cancel();
    while clients.next().await.is_some() {}
    requester.finish(result).boxed().await
}

/// Binds a socket in a directory that only this user can enter.
fn listen(job: &Job<'_>) -> Result<(Listener, Scratch), Failure> {
    let directory = Scratch::for_sockets(&job.run.kitchen.project.kitchen(), SOCKET_NAME.len())?;
    Ok((
        Listener::bind(&directory.path().join(SOCKET_NAME))?,
        directory,
    ))
}

async fn accept(listener: &mut Listener) -> Accepted {
    loop {
        match listener.accept().await {
            Ok(stream) => return stream,
            // The process may have no free file descriptor at the moment.
            Err(_) => sleep(Duration::from_millis(100)).await,
        }
    }
}

async fn answer(requester: &Requester<'_>, stream: Accepted, cancel: CancellationToken) {
    let (mut reader, mut writer) = tokio::io::split(stream);
    let reading = cancel.run_until_cancelled(read_request(&mut reader));
    let Some(request) = reading.await else { return };
    let reply = match request {
        Ok(request) => {
            let mut execution = pin!(requester.execute(&request, &cancel));
            tokio::select! {
                reply = &mut execution => reply,
                () = until_client_leaves(&mut reader, &mut writer) => {
                    cancel.cancel();
                    execution.await
                }
            }
        }
        Err(error) => {
            let message = format!("the request cannot be read: {error}");
            requester.refuse_invalid(message, Vec::new()).await
        }
    };
    // A client that has left needs no reply, and one that does not read must not delay the run.
    tokio::select! {
        biased;
        _ = send_reply(&mut writer, &reply) => {}
        () = cancel.cancelled() => {}
    }
}

async fn read_request(reader: impl AsyncRead + Unpin) -> io::Result<StepRequest> {
    let mut line = Vec::new();
    let mut reader = BufReader::new(reader.take(MAX_REQUEST_BYTES));
    timeout(IO_TIMEOUT, reader.read_until(b'\n', &mut line)).await??;
    // The parser's message could quote a secret.
    serde_json::from_slice(&line).map_err(|_| io::ErrorKind::InvalidData.into())
}

async fn until_client_leaves(
    mut reader: impl AsyncRead + Unpin,
    mut writer: impl AsyncWrite + Unpin,
) {
    // A client sends nothing after its request, so a read ends only with the connection.
    while timeout(KEEPALIVE, reader.read_u8()).await.is_err() {
        if !matches!(
            timeout(IO_TIMEOUT, writer.write_u8(b'\n')).await,
            Ok(Ok(()))
        ) {
            return;
        }
    }
}

async fn send_reply(mut writer: impl AsyncWrite + Unpin, reply: &StepReply) -> io::Result<()> {
    let mut line = serde_json::to_vec(reply)?;
    line.push(b'\n');
    timeout(IO_TIMEOUT, writer.write_all(&line)).await?
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn an_endless_request_is_cut_off() {
        let error = read_request(tokio::io::repeat(b' ')).await.err().unwrap();
        assert_eq!(error.kind(), io::ErrorKind::InvalidData);
    }

    #[tokio::test(start_paused = true)]
    async fn a_silent_client_times_out() {
        let (_client, server) = tokio::io::duplex(16);
        let error = read_request(server).await.err().unwrap();
        assert_eq!(error.kind(), io::ErrorKind::TimedOut);
    }
}
