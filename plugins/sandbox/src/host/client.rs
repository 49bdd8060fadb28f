//! Starts helpers and talks to them.

use std::io;
use std::os::fd::OwnedFd;
use std::path::PathBuf;
use std::process::Stdio;

use banquet_sdk::{Error, Result};
use tokio::io::{AsyncReadExt, AsyncWriteExt, Interest};
use tokio::net::UnixStream;
use tokio::net::unix::ReadHalf;
use tokio::process::{Child, Command};

use super::subids::{self, Users};
use crate::HELPER;
use crate::labels::Labels;
use crate::wire::{self, Answer, Failure, FailureCause, Request, Target};

pub const UNEXPECTED: &str = "the helper gave another answer than expected";

/// The program that acts as helper.
#[derive(Clone, Debug)]
pub struct Helper(pub PathBuf);

/// A helper that was asked something.
pub struct Call {
    /// Where it answers.
    pub socket: UnixStream,
    /// Dropped, it is killed, unless it is one that ends itself when the socket closes.
    child: Child,
}

impl Helper {
    /// Starts a helper and asks it. With `lives_on` it is not killed when the call is dropped.
    pub async fn ask(&self, labels: &Labels, request: &Request, lives_on: bool) -> Result<Call> {
        let (ours, theirs) = std::os::unix::net::UnixStream::pair()?;
        ours.set_nonblocking(true)?;
        let child = Command::new(&self.0)
            .args(labels.arguments())
            .env_clear()
            .current_dir("/")
            .stdin(Stdio::from(OwnedFd::from(theirs)))
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .kill_on_drop(!lives_on)
            .spawn()
            .map_err(|error| Error::machine(format!("start {}: {error}", self.0.display())))?;
        let mut socket = UnixStream::from_std(ours)?;
        socket.write_all(&wire::frame(request)?).await?;
        Ok(Call { socket, child })
    }

    /// The command line of a helper that enters the namespaces of `target`.
    pub fn entering(&self, verb: &str, Target { process, own_users }: Target) -> Vec<String> {
        let mut words = vec![self.0.display().to_string(), HELPER.into(), verb.into()];
        words.extend([process.pid.to_string(), process.start.to_string()]);
        words.push(own_users.to_string());
        words
    }
}

impl Call {
    /// The next answer, with the files that come along. A failure is an error.
    pub async fn answer(&mut self) -> Result<(Answer, Vec<OwnedFd>)> {
        answer(&mut self.socket.split().0).await
    }

    /// The process that is ready, once all that only prepared it have ended.
    pub async fn ready(mut self) -> Result<Target> {
        let (answer, _) = self.answer().await?;
        self.finish(answer).await
    }

    async fn finish(mut self, answer: Answer) -> Result<Target> {
        let Answer::Ready(target) = answer else {
            return Err(Error::machine(UNEXPECTED));
        };
        self.child.wait().await?;
        Ok(target)
    }

    /// As [`Call::ready`], for a keeper. Also returns its users, if it has a user namespace.
    pub async fn keeper_ready(mut self) -> Result<(Target, Option<Users>)> {
        match (self.answer().await?.0, self.child.id()) {
            (Answer::Unmapped, Some(pid)) => {
                let users = subids::map(pid).await;
                self.socket.write_all(&[0]).await?;
                Ok((self.ready().await?, Some(users)))
            }
            (first, _) => Ok((self.finish(first).await?, None)),
        }
    }

    /// The paths of all answers up to the last.
    pub async fn paths(mut self) -> Result<Vec<String>> {
        let mut paths = Vec::new();
        while let Answer::Paths(part) = self.answer().await?.0 {
            paths.extend(part);
        }
        Ok(paths)
    }

    /// The socket for use by a thread, and the process, which must be kept meanwhile.
    pub fn into_blocking(self) -> io::Result<(std::os::unix::net::UnixStream, Child)> {
        let socket = self.socket.into_std()?;
        socket.set_nonblocking(false)?;
        Ok((socket, self.child))
    }
}

/// The next answer on `socket`, with the files that come along. A failure is an error.
pub async fn answer(socket: &mut ReadHalf<'_>) -> Result<(Answer, Vec<OwnedFd>)> {
    match receive(socket).await? {
        (Answer::Failed(failure), _) => Err(explain(failure)),
        received => Ok(received),
    }
}

/// The next answer on `socket`, which may be a failure.
pub async fn receive(socket: &mut ReadHalf<'_>) -> Result<(Answer, Vec<OwnedFd>)> {
    let mut head = [0; 4];
    let mut files = Vec::new();
    let mut got = 0;
    while got < head.len() {
        let stream: &UnixStream = (*socket).as_ref();
        let read = stream
            .async_io(Interest::READABLE, || {
                wire::receive_head(stream, &mut head[got..], &mut files)
            })
            .await;
        got += match read {
            Err(error) if error.kind() != io::ErrorKind::ConnectionReset => {
                return Err(error.into());
            }
            Ok(0) | Err(_) => {
                return Err(Error::machine("the helper process ended without an answer"));
            }
            Ok(read) => read,
        };
    }
    let mut body = vec![0; wire::frame_length(head)?];
    socket.read_exact(&mut body).await?;
    let answer = serde_json::from_slice(&body).map_err(io::Error::from)?;
    Ok((answer, files))
}

/// An error of a helper, with what to do about it where that can be known.
pub fn explain(failure: Failure) -> Error {
    let error = Error::machine(failure.message);
    if failure.cause == Some(FailureCause::NatRefused) {
        return error.hint("`internet: true` needs a kernel with nf_tables and its NAT.");
    }
    error
}
