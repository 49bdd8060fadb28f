//! Writes and reads netlink messages for a little-endian Linux, whatever the workstation is.
//!
//! The helper cannot have dependencies, so the kitchen and its drivers take this code from here.

/// The flag of a message that asks for a reply also on success.
pub const ACKNOWLEDGE: u16 = 4;
/// The flags of a message that asks for all objects of its kind.
pub const DUMP: u16 = 0x300;
/// The kind of a reply with an error number, which is zero for an acknowledgement.
pub const ERROR: u16 = 2;
/// The flag in the kind of an attribute that consists of attributes.
pub const NESTED: u16 = 0x8000;

const DONE: u16 = 3;
const REQUEST: u16 = 1;
const HEADER: usize = 16;

/// A request. Without [`ACKNOWLEDGE`], the kernel replies only to a failure or a query.
pub fn message(kind: u16, flags: u16, body: &[&[u8]]) -> Vec<u8> {
    let body = body.concat();
    let length = ((HEADER + body.len()) as u32).to_le_bytes();
    let flags = (flags | REQUEST).to_le_bytes();
    [&length[..], &kind.to_le_bytes(), &flags, &[0; 8], &body].concat()
}

/// An attribute with its padding.
pub fn attribute(kind: u16, value: &[u8]) -> Vec<u8> {
    let length = (4 + value.len() as u16).to_le_bytes();
    let mut bytes = [&length[..], &kind.to_le_bytes(), value].concat();
    bytes.resize(bytes.len().next_multiple_of(4), 0);
    bytes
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

/// Splits off the first message if it asks for a dump.
pub fn split_dump(requests: &[u8]) -> Option<(&[u8], &[u8])> {
    let length = word(requests, 0)? as usize;
    let flags = (word(requests, 4)? >> 16) as u16;
    let is_dump = flags & DUMP == DUMP && length >= HEADER;
    requests.split_at_checked(length).filter(|_| is_dump)
}

/// The Linux error number in a message that ends a reply or a dump. Zero means success.
pub fn result_code(kind: u16, body: &[u8]) -> Option<u32> {
    matches!(kind, ERROR | DONE).then(|| word(body, 0).unwrap_or(0).wrapping_neg())
}

/// The kind and the value of each attribute in `bytes`.
pub fn attributes(mut bytes: &[u8]) -> impl Iterator<Item = (u16, &[u8])> {
    std::iter::from_fn(move || {
        let header = word(bytes, 0)?;
        let (length, kind) = (usize::from(header as u16), (header >> 16) as u16);
        let value = bytes.get(4..length)?;
        bytes = bytes.get(length.next_multiple_of(4)..).unwrap_or_default();
        Some((kind & !NESTED, value))
    })
}

/// The value of a nested attribute. `path` has the kind at each level.
pub fn find_attribute<'a>(bytes: &'a [u8], path: &[u16]) -> Option<&'a [u8]> {
    path.iter().try_fold(bytes, |outer, wanted| {
        attributes(outer).find_map(|(kind, value)| (kind == *wanted).then_some(value))
    })
}
