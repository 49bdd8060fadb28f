//! Passes netlink messages to the kernel. The kitchen builds and reads them.

use std::ffi::c_int;
use std::io::{self, ErrorKind};
use std::os::unix::net::UnixDatagram;

use crate::netlink::split_dump;
use crate::system::{AF_NETLINK, SOL_SOCKET, open_raw, set_option};

// These have the same values on x86-64 and aarch64.
const SO_SNDBUF: c_int = 7;
const SO_SNDBUFFORCE: c_int = 32;

/// Returns all replies. The kernel queues them during the calls, so there is nothing to wait for.
pub fn request(protocol: c_int, mut messages: &[u8]) -> io::Result<Vec<u8>> {
    let socket: UnixDatagram = open_raw(AF_NETLINK, protocol)?;
    make_room(&socket, messages.len());
    socket.set_nonblocking(true)?;
    let (mut replies, mut buffer) = (Vec::new(), vec![0; 64 << 10]);
    while !messages.is_empty() {
        // A socket runs one dump at a time.
        let (part, rest) = split_dump(messages).unwrap_or((messages, &[]));
        messages = rest;
        socket.send(part)?;
        loop {
            match socket.recv(&mut buffer) {
                Ok(length) => replies.extend_from_slice(&buffer[..length]),
                Err(error) if error.kind() == ErrorKind::WouldBlock => break,
                Err(error) => return Err(error),
            }
        }
    }
    Ok(replies)
}

/// A batch of rules must fit into the send buffer. Only a real root may exceed the system's limit.
fn make_room(socket: &UnixDatagram, length: usize) {
    let size = c_int::try_from(length + 4096).unwrap_or(c_int::MAX);
    for option in [SO_SNDBUF, SO_SNDBUFFORCE] {
        let _ = set_option(socket, SOL_SOCKET, option, &[size.cast_unsigned()]);
    }
}
