//! The tap's rules, and the member's listening ports.

use std::io;
use std::os::unix::net::UnixDatagram;

use crate::holder::netlink::{self, NETFILTER};
use crate::tcp_table::{self, LISTEN};

/// Dropping it deletes the rules. If the process is killed, Linux 5.12 and later delete them with the socket.
pub struct Rules {
    socket: UnixDatagram,
    removal: Vec<u8>,
}

impl Rules {
    /// Commits the first of `transactions` that the kernel takes.
    pub fn install(transactions: &[Vec<u8>], removal: Vec<u8>) -> io::Result<Self> {
        let mut refusal = io::Error::from(io::ErrorKind::InvalidInput);
        for transaction in transactions {
            let socket = netlink::open(NETFILTER)?;
            socket.set_nonblocking(true)?;
            // The kernel replies during the call, and only to a failure.
            match netlink::ask(&socket, transaction) {
                Err(error) if error.kind() != io::ErrorKind::WouldBlock => refusal = error,
                _ => return Ok(Self { socket, removal }),
            }
        }
        Err(refusal)
    }
}

impl Drop for Rules {
    fn drop(&mut self) {
        // Rules that stay let all packets pass, because no process has their queue.
        let _ = self.socket.send(&self.removal);
    }
}

/// Tells the server of a connection that was opened before the tap.
pub fn is_listening(port: u16) -> bool {
    let mut sockets = tcp_table::read_own().into_iter();
    sockets.any(|socket| socket.state == LISTEN && socket.local.port() == port)
}
