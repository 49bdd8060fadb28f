//! The way back to the kitchen, and the threads that use it.

use std::io::{self, Write};

use crate::frame::{Frame, Kind};

const STACK: usize = 256 << 10;

/// Sends a frame. Exits if the kitchen is gone.
pub fn send(frame: &Frame) {
    let mut output = io::stdout().lock();
    let sent = output.write_all(&frame.encode());
    if sent.and_then(|()| output.flush()).is_err() {
        std::process::exit(0);
    }
}

pub fn answer(id: u32, result: io::Result<Vec<u8>>) {
    send(&match result {
        Ok(payload) => Frame::new(Kind::Done, id, payload),
        Err(error) => Frame::new(Kind::Failed, id, error.to_string()),
    });
}

/// Starts a thread. Exits if that is impossible, so that no call stays without an answer.
pub fn spawn(work: impl FnOnce() + Send + 'static) {
    if let Err(error) = std::thread::Builder::new().stack_size(STACK).spawn(work) {
        eprintln!("start a thread: {error}");
        std::process::exit(1);
    }
}
