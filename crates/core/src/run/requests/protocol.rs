//! The messages between `kitchen step` and the running kitchen, and the client.
//!
//! The client sends one line of JSON. The kitchen sends empty lines while the step runs, then one
//! line of JSON. If the client closes the connection, its step is cancelled.

use std::io;
use std::path::Path;
use std::time::Duration;

use banquet_system::os;
use banquet_system::tasks::block_on_own_thread;
use serde::{Deserialize, Serialize};
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::time::timeout;

use crate::event::Failure;

/// The variable with the path of the socket, for `run` steps and verifiers on the workstation.
pub const STEP_SOCKET_VARIABLE: &str = "KITCHEN_STEP_SOCKET";

pub(super) const MAX_REQUEST_BYTES: u64 = 64 << 10;

/// How long either side waits for the other to send or accept a line.
pub(super) const IO_TIMEOUT: Duration = Duration::from_secs(60);

#[derive(Serialize, Deserialize)]
pub(super) struct StepRequest {
    pub cluster: String,
    pub step: String,
}

/// The result of a requested step. Secrets in it are masked.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct StepReply {
    /// The title of the step.
    pub title: String,
    /// The last MiB of both output streams of its commands.
    pub output: String,
    /// The faults that the test has requested and that are still in force, with their members.
    pub in_force: Vec<String>,
    /// Why the step failed or was refused.
    pub failure: Option<Failure>,
    /// Whether the request was invalid, so that nothing ran.
    pub is_invalid: bool,
}

/// Asks the kitchen that listens at `socket` to run `step` on `cluster`. Blocks until the step ends.
///
/// # Errors
///
/// The request is too large, no kitchen listens there, or it stops answering.
pub fn request_step(socket: &Path, cluster: &str, step: &str) -> io::Result<StepReply> {
    let mut request = serde_json::to_vec(&StepRequest {
        cluster: cluster.into(),
        step: step.into(),
    })?;
    request.push(b'\n');
    if request.len() as u64 > MAX_REQUEST_BYTES {
        let message = format!("the step is longer than {} KiB", MAX_REQUEST_BYTES >> 10);
        return Err(io::Error::new(io::ErrorKind::InvalidInput, message));
    }
    block_on_own_thread(async || exchange(socket, &request).await)?
}

async fn exchange(address: &Path, request: &[u8]) -> io::Result<StepReply> {
    let mut stream = os::socket::connect(address).await?;
    timeout(IO_TIMEOUT, stream.write_all(request)).await??;
    let mut lines = BufReader::new(stream).lines();
    while let Some(line) = timeout(IO_TIMEOUT, lines.next_line()).await?? {
        if !line.is_empty() {
            return Ok(serde_json::from_str(&line)?);
        }
    }
    Err(io::ErrorKind::UnexpectedEof.into())
}
