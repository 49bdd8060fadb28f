//! The tap's rules, and the member's listening ports.

use std::os::unix::net::UnixDatagram;
use std::{fs, io};

use crate::holder::netlink::{self, NETFILTER};

/// The state of a listening socket in `/proc/net/tcp`.
const LISTEN: &str = "0A";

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
    let suffix = format!(":{port:04X}");
    let is_listener = |line: &str| {
        let columns: Vec<&str> = line.split_whitespace().take(4).collect();
        matches!(columns[..], [_, local, _, LISTEN] if local.ends_with(&suffix))
    };
    let tables = ["/proc/net/tcp", "/proc/net/tcp6"].into_iter();
    let mut texts = tables.filter_map(|path| fs::read_to_string(path).ok());
    texts.any(|text| text.lines().any(is_listener))
}
