//! Parses `/proc/net/tcp` and `tcp6`, for the helper and for the kitchen.

use std::fs;
use std::net::{IpAddr, SocketAddr};

/// The state of a listening socket.
pub const LISTEN: u8 = 10;

/// A line of a table.
#[derive(Debug, PartialEq, Eq)]
pub struct Socket {
    /// The kernel's number for the state, such as [`LISTEN`].
    pub state: u8,
    /// An IPv4 address of an IPv6 socket is a plain one.
    pub local: SocketAddr,
    /// Its port is zero if the socket has no peer.
    pub remote: SocketAddr,
    /// The links in `/proc/PID/fd` name the socket by it.
    pub inode: Option<u64>,
}

/// The sockets of this process's network namespace. Other systems than Linux have none.
pub fn read_own() -> Vec<Socket> {
    let tables = ["/proc/net/tcp", "/proc/net/tcp6"].map(fs::read_to_string);
    let lines = tables.iter().flatten().flat_map(|table| table.lines());
    lines.filter_map(parse_line).collect()
}

/// Returns `None` for the heading.
pub fn parse_line(line: &str) -> Option<Socket> {
    let mut fields = line.split_whitespace().skip(1);
    Some(Socket {
        local: parse_address(fields.next()?)?,
        remote: parse_address(fields.next()?)?,
        state: u8::from_str_radix(fields.next()?, 16).ok()?,
        inode: fields.nth(5).and_then(|field| field.parse().ok()),
    })
}

/// Each 32 bits are in the byte order of the processor. All that the kitchen supports are little-endian.
fn parse_address(text: &str) -> Option<SocketAddr> {
    let (digits, port) = text.split_once(':')?;
    let mut bytes = Vec::new();
    for start in (0..digits.len()).step_by(8) {
        let word = u32::from_str_radix(digits.get(start..start + 8)?, 16).ok()?;
        bytes.extend(word.to_le_bytes());
    }
    Some(
        (
            address_from_bytes(&bytes)?,
            u16::from_str_radix(port, 16).ok()?,
        )
            .into(),
    )
}

/// Takes 4 or 16 bytes. An IPv4 address of an IPv6 socket becomes a plain one.
pub fn address_from_bytes(bytes: &[u8]) -> Option<IpAddr> {
    let ipv4 = <[u8; 4]>::try_from(bytes).map(IpAddr::from);
    let address = ipv4.or_else(|_| <[u8; 16]>::try_from(bytes).map(IpAddr::from));
    Some(address.ok()?.to_canonical())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lines_of_both_tables_give_plain_addresses() {
        let expected = Some(Socket {
            state: 1,
            local: "10.77.0.2:8080".parse().unwrap(),
            remote: "10.77.0.3:40000".parse().unwrap(),
            inode: Some(4711),
        });
        for prefix in ["", "0000000000000000FFFF0000"] {
            let ends = format!("{prefix}02004D0A:1F90 {prefix}03004D0A:9C40");
            let line = format!("  0: {ends} 01 0:0 00:0 0 1000 0 4711 1");
            assert_eq!(parse_line(&line), expected);
        }
        let loopback = parse_address("00000000000000000000000001000000:0016");
        assert_eq!(loopback, "[::1]:22".parse().ok());
        assert_eq!(parse_line("  sl  local_address rem_address   st"), None);
    }
}
