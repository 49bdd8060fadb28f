//! Passes netlink messages to the kernel. The kitchen builds and reads them.

// The standard library cannot open a netlink socket, and this program has no dependencies.
#![allow(unsafe_code)]

use std::ffi::{c_int, c_void};
use std::io::{self, ErrorKind};
use std::os::fd::{AsRawFd, FromRawFd};
use std::os::unix::net::UnixDatagram;

// These have the same values on x86-64 and aarch64.
const AF_NETLINK: c_int = 16;
const SOCK_RAW: c_int = 3;
const SOL_SOCKET: c_int = 1;
const SO_SNDBUF: c_int = 7;
const SO_SNDBUFFORCE: c_int = 32;
const NLM_F_DUMP: u16 = 0x300;
const HEADER: usize = 16;

unsafe extern "C" {
    safe fn socket(domain: c_int, kind: c_int, protocol: c_int) -> c_int;
    fn setsockopt(fd: c_int, level: c_int, name: c_int, value: *const c_void, size: u32) -> c_int;
}

/// Returns all replies. The kernel queues them during the calls, so there is nothing to wait for.
pub fn request(protocol: c_int, mut messages: &[u8]) -> io::Result<Vec<u8>> {
    let fd = socket(AF_NETLINK, SOCK_RAW, protocol);
    if fd < 0 {
        return Err(io::Error::last_os_error());
    }
    // SAFETY: the descriptor is new. Only `send` and `recv` are used, which suit any datagram socket.
    let socket = unsafe { UnixDatagram::from_raw_fd(fd) };
    make_room(&socket, messages.len());
    socket.set_nonblocking(true)?;
    let (mut replies, mut buffer) = (Vec::new(), vec![0; 64 << 10]);
    while !messages.is_empty() {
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

/// Splits off the first message if it asks for a dump. A socket runs one dump at a time.
fn split_dump(messages: &[u8]) -> Option<(&[u8], &[u8])> {
    let length = u32::from_ne_bytes(*messages.first_chunk()?) as usize;
    let flags = u16::from_ne_bytes(*messages.get(6..)?.first_chunk()?);
    let is_dump = flags & NLM_F_DUMP == NLM_F_DUMP && length >= HEADER;
    messages.split_at_checked(length).filter(|_| is_dump)
}

/// A batch of rules must fit into the send buffer. Only a real root may exceed the system's limit.
fn make_room(socket: &UnixDatagram, length: usize) {
    let size = c_int::try_from(length + 4096).unwrap_or(c_int::MAX);
    for option in [SO_SNDBUF, SO_SNDBUFFORCE] {
        // SAFETY: the pointer and the size describe `size`, which outlives the call.
        unsafe {
            setsockopt(
                socket.as_raw_fd(),
                SOL_SOCKET,
                option,
                (&raw const size).cast(),
                4,
            )
        };
    }
}
