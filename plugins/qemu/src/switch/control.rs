//! The control socket of the switch.

use std::io;
use std::time::Duration;

use banquet_system::tasks;
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::{UnixListener, UnixStream};
use tokio::sync::mpsc::{self, Sender};

use crate::network::protocol::Request;

const LONGEST_REQUEST: u64 = 1 << 20;
/// Parts of an answer that wait for a client.
const QUEUE_LENGTH: usize = 16;
const ACCEPT_PAUSE: Duration = Duration::from_millis(50);

/// A request, and where its answer goes. The answer is complete when the sender is dropped.
pub type Call = (Request, Sender<Vec<u8>>);

pub async fn accept_calls(listener: UnixListener, calls: Sender<Call>) {
    loop {
        match listener.accept().await {
            Ok((stream, _)) => drop(tasks::spawn(serve_client(stream, calls.clone()))),
            // Too many open files, until other clients have left.
            Err(_) => tokio::time::sleep(ACCEPT_PAUSE).await,
        }
    }
}

/// Ends when the answer is complete or the client leaves.
async fn serve_client(mut stream: UnixStream, calls: Sender<Call>) -> io::Result<()> {
    let (input, mut output) = stream.split();
    let mut input = BufReader::new(input.take(LONGEST_REQUEST));
    let mut line = String::new();
    input.read_line(&mut line).await?;
    let (sender, mut answer) = mpsc::channel(QUEUE_LENGTH);
    let call = (serde_json::from_str(&line)?, sender);
    calls.send(call).await.map_err(io::Error::other)?;
    loop {
        tokio::select! {
            part = answer.recv() => match part {
                Some(part) => output.write_all(&part).await?,
                None => return Ok(()),
            },
            _ = input.read_u8() => return Ok(()),
        }
    }
}
