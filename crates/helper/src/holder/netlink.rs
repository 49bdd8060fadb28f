//! The netlink sockets of a holder or tap.

use std::io::{self, ErrorKind};
use std::os::unix::net::UnixDatagram;

use crate::netlink::{self, attribute, messages, result_code};
use crate::system::{AF_NETLINK, open_raw, set_option};

pub const ROUTE: i32 = 0;
pub const NETFILTER: i32 = 12;
pub const SOL_NETLINK: i32 = 270;
/// A message with the largest packet fits in.
pub const BUFFER: usize = 68 << 10;

const NO_ENOBUFS: i32 = 5;

/// A full receive buffer loses messages, and is not an error.
pub fn open(protocol: i32) -> io::Result<UnixDatagram> {
    let socket = open_raw(AF_NETLINK, protocol)?;
    set_option(&socket, SOL_NETLINK, NO_ENOBUFS, &[1])?;
    Ok(socket)
}

pub fn message(kind: u16, flags: u16, header: &[u8], attributes: &[(u16, &[u8])]) -> Vec<u8> {
    let encode = |(kind, value): &(u16, &[u8])| attribute(*kind, value);
    let attributes: Vec<u8> = attributes.iter().flat_map(encode).collect();
    netlink::message(kind, flags, &[header, &attributes])
}

/// Sends a request for an acknowledgement or a dump, and returns the bodies of the replies.
pub fn ask(socket: &UnixDatagram, request: &[u8]) -> io::Result<Vec<Vec<u8>>> {
    socket.send(request)?;
    let (mut bodies, mut buffer) = (Vec::new(), vec![0; BUFFER]);
    loop {
        for (kind, body) in messages(receive(socket, &mut buffer)?) {
            match result_code(kind, body) {
                None => bodies.push(body.to_vec()),
                Some(0) => return Ok(bodies),
                Some(code) => return Err(io::Error::from_raw_os_error(code.cast_signed())),
            }
        }
    }
}

pub fn receive<'a>(socket: &UnixDatagram, buffer: &'a mut [u8]) -> io::Result<&'a [u8]> {
    loop {
        match socket.recv(buffer) {
            Err(error) if error.kind() == ErrorKind::Interrupted => {}
            length => return Ok(&buffer[..length?]),
        }
    }
}
