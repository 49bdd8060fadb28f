//! TCP streams. Each has a window of its own, so a slow one holds up no other.

use std::io::{self, Read, Write};
use std::net::{Shutdown, SocketAddr, TcpStream};
use std::sync::mpsc::{self, Receiver, Sender};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use super::output::{answer, send, spawn};
use crate::frame::{CHUNK, Frame, Kind, WINDOW};

/// Dropping it closes the connection.
pub struct Stream {
    frames: Sender<Frame>,
    credits: Sender<()>,
    socket: Arc<OnceLock<TcpStream>>,
}

impl Stream {
    pub fn open(id: u32, target: SocketAddr, timeout: Duration) -> Self {
        let ((frames, incoming), (credits, granted)) = (mpsc::channel(), mpsc::channel());
        let socket = Arc::new(OnceLock::new());
        let shared = socket.clone();
        spawn(move || {
            let connected = TcpStream::connect_timeout(&target, timeout)
                .and_then(|stream| Ok((stream.try_clone()?, stream)));
            let (reader, writer) = match connected {
                Ok(pair) => pair,
                Err(error) => return answer(id, Err(error)),
            };
            let writer = shared.get_or_init(|| writer);
            let _ = writer.set_nodelay(true);
            answer(id, Ok(Vec::new()));
            spawn(move || read_from_target(id, reader, &granted));
            if write_to_target(id, writer, &incoming).is_err() {
                // The response may still be readable, so the rest of the request is discarded.
                for _ in incoming.iter().filter(|frame| frame.kind == Kind::Data) {
                    send(&Frame::new(Kind::Ack, id, []));
                }
            }
            let _ = writer.shutdown(Shutdown::Both);
        });
        Self {
            frames,
            credits,
            socket,
        }
    }

    /// Takes a frame of the kitchen. A stream that has failed ignores it.
    pub fn receive(&self, frame: Frame) {
        if frame.kind == Kind::Ack {
            let _ = self.credits.send(());
        } else {
            let _ = self.frames.send(frame);
        }
    }
}

impl Drop for Stream {
    fn drop(&mut self) {
        // Wakes the reader. The writer first sends what it has received.
        if let Some(socket) = self.socket.get() {
            let _ = socket.shutdown(Shutdown::Read);
        }
    }
}

fn write_to_target(id: u32, mut socket: &TcpStream, frames: &Receiver<Frame>) -> io::Result<()> {
    for frame in frames {
        if frame.kind == Kind::End {
            socket.shutdown(Shutdown::Write)?;
            continue;
        }
        let written = socket.write_all(&frame.payload);
        send(&Frame::new(Kind::Ack, id, []));
        written?;
    }
    Ok(())
}

fn read_from_target(id: u32, mut socket: TcpStream, credits: &Receiver<()>) {
    let mut buffer = vec![0; CHUNK];
    for sent in 0.. {
        if sent >= WINDOW && credits.recv().is_err() {
            return;
        }
        match socket.read(&mut buffer) {
            Ok(0) => return send(&Frame::new(Kind::End, id, [])),
            Ok(length) => send(&Frame::new(Kind::Data, id, &buffer[..length])),
            Err(_) => return send(&Frame::new(Kind::Close, id, [])),
        }
    }
}
