//! Writes and reads netlink messages for a little-endian Linux, whatever the workstation is.

use std::io;

/// Numbers of protocols.
pub const ROUTE: u8 = 0;
pub const NETFILTER: u8 = 12;

/// Flags of a message.
pub const EXCLUSIVE: u16 = 0x200;
pub const DUMP: u16 = 0x300;
pub const CREATE: u16 = 0x400;
pub const APPEND: u16 = 0x800;
const REQUEST: u16 = 1;

const HEADER: usize = 16;
const ERROR: u16 = 2;
const NESTED: u16 = 0x8000;

/// A request without acknowledgement: the kernel replies only to a failure or a dump.
pub fn message(kind: u16, flags: u16, body: &[&[u8]]) -> Vec<u8> {
    let body = body.concat();
    let length = ((HEADER + body.len()) as u32).to_le_bytes();
    let flags = (flags | REQUEST).to_le_bytes();
    [&length[..], &kind.to_le_bytes(), &flags, &[0; 8], &body].concat()
}

pub fn attribute(kind: u16, value: &[u8]) -> Vec<u8> {
    let length = (4 + value.len() as u16).to_le_bytes();
    let mut bytes = [&length[..], &kind.to_le_bytes(), value].concat();
    bytes.resize(bytes.len().next_multiple_of(4), 0);
    bytes
}

pub fn text(kind: u16, value: &str) -> Vec<u8> {
    attribute(kind, &[value.as_bytes(), &[0]].concat())
}

pub fn nested(kind: u16, attributes: &[Vec<u8>]) -> Vec<u8> {
    attribute(kind | NESTED, &attributes.concat())
}

/// The 32 bits at `offset`.
pub fn word(bytes: &[u8], offset: usize) -> Option<u32> {
    Some(u32::from_le_bytes(*bytes.get(offset..)?.first_chunk()?))
}

/// The kind and the body of each message in `replies`.
pub fn messages(mut replies: &[u8]) -> impl Iterator<Item = (u16, &[u8])> {
    std::iter::from_fn(move || {
        let (length, kind) = (word(replies, 0)? as usize, word(replies, 4)? as u16);
        let body = replies.get(HEADER..length)?;
        replies = replies
            .get(length.next_multiple_of(4)..)
            .unwrap_or_default();
        Some((kind, body))
    })
}

/// Fails with the first error in `replies`.
pub fn check(replies: &[u8]) -> io::Result<()> {
    let errors = messages(replies).filter(|(kind, _)| *kind == ERROR);
    let mut codes = errors.filter_map(|(_, body)| Some(word(body, 0)?.wrapping_neg()));
    // The workstation's own texts would be those of another system's numbers.
    let reason = match codes.find(|code| *code != 0) {
        None => return Ok(()),
        Some(1) => "not permitted".into(),
        Some(2) => "a module is missing".into(),
        Some(17) => "it exists already".into(),
        Some(95) => "not supported".into(),
        Some(code) => format!("Linux error {code}"),
    };
    Err(io::Error::other(reason))
}
