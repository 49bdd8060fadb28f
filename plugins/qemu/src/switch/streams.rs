//! A stream of frames to QEMU. Each frame follows its length, as four bytes in network order.

use std::io;
use std::path::Path;

use banquet_system::tasks;
use tokio::io::{AsyncReadExt, AsyncWriteExt, BufReader, BufWriter};
use tokio::net::UnixStream;
use tokio::net::unix::{OwnedReadHalf, OwnedWriteHalf};
use tokio::sync::mpsc::{self, Receiver, Sender};
use tokio_util::task::AbortOnDropHandle;

/// Frames that wait for a machine that does not read. Further ones are lost, as on a real switch.
const QUEUE_LENGTH: usize = 1024;
/// The size of QEMU's own buffer.
const LONGEST_FRAME: usize = 68 << 10;
const BUFFER: usize = 128 << 10;

pub struct FrameStream {
    outgoing: Sender<Vec<u8>>,
    reader: AbortOnDropHandle<io::Result<()>>,
    _writer: AbortOnDropHandle<io::Result<()>>,
}

impl FrameStream {
    /// Connects to QEMU. Each frame that it sends goes to `events`, converted by `event`.
    pub async fn connect<E: Send + 'static>(
        path: &Path,
        events: Sender<E>,
        event: impl Fn(Vec<u8>) -> E + Send + 'static,
    ) -> io::Result<Self> {
        let (input, output) = UnixStream::connect(path).await?.into_split();
        let (outgoing, queue) = mpsc::channel(QUEUE_LENGTH);
        Ok(Self {
            outgoing,
            reader: AbortOnDropHandle::new(tasks::spawn(read_frames(input, events, event))),
            _writer: AbortOnDropHandle::new(tasks::spawn(write_frames(output, queue))),
        })
    }

    pub fn is_open(&self) -> bool {
        !self.reader.is_finished()
    }

    pub fn send(&self, frame: Vec<u8>) {
        let _ = self.outgoing.try_send(frame);
    }
}

async fn read_frames<E>(
    input: OwnedReadHalf,
    events: Sender<E>,
    event: impl Fn(Vec<u8>) -> E,
) -> io::Result<()> {
    let mut input = BufReader::with_capacity(BUFFER, input);
    loop {
        let length = input.read_u32().await? as usize;
        if length > LONGEST_FRAME {
            return Err(io::ErrorKind::InvalidData.into());
        }
        let mut frame = vec![0; length];
        input.read_exact(&mut frame).await?;
        let event = event(frame);
        if events.send(event).await.is_err() {
            return Ok(());
        }
    }
}

async fn write_frames(output: OwnedWriteHalf, mut queue: Receiver<Vec<u8>>) -> io::Result<()> {
    let mut output = BufWriter::with_capacity(BUFFER, output);
    while let Some(frame) = queue.recv().await {
        output.write_u32(frame.len() as u32).await?;
        output.write_all(&frame).await?;
        if queue.is_empty() {
            output.flush().await?;
        }
    }
    Ok(())
}
