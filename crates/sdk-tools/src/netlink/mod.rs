//! Writes and reads netlink messages for a little-endian Linux, whatever the workstation is.

pub mod nftables;

/// Numbers of protocols.
pub const ROUTE: u8 = 0;
pub const SOCK_DIAG: u8 = 4;
pub const NETFILTER: u8 = 12;

/// Flags of a message.
pub const ACKNOWLEDGE: u16 = 4;
pub const EXCLUSIVE: u16 = 0x200;
pub const DUMP: u16 = 0x300;
pub const CREATE: u16 = 0x400;
pub const APPEND: u16 = 0x800;
const REQUEST: u16 = 1;

const HEADER: usize = 16;
const ERROR: u16 = 2;
const DONE: u16 = 3;
const NESTED: u16 = 0x8000;

/// A request. Without [`ACKNOWLEDGE`], the kernel replies only to a failure or a query.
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

/// The Linux error number of each acknowledgement in `replies`. Zero means success.
pub fn error_codes(replies: &[u8]) -> impl Iterator<Item = u32> {
    let errors = messages(replies).filter(|(kind, _)| *kind == ERROR);
    errors.filter_map(|(_, body)| Some(word(body, 0)?.wrapping_neg()))
}

/// Describes the first error in `replies`. The workstation's own texts would be those of another
/// system's numbers.
pub fn check_replies(replies: &[u8]) -> std::io::Result<()> {
    // A dump has its error in its last message.
    let results = messages(replies).filter(|(kind, _)| [ERROR, DONE].contains(kind));
    let mut codes = results.filter_map(|(_, body)| Some(word(body, 0)?.wrapping_neg()));
    let reason = match codes.find(|code| *code != 0) {
        None => return Ok(()),
        Some(1) => "not permitted".into(),
        Some(2) => "a module is missing".into(),
        Some(17) => "it exists already".into(),
        Some(95) => "not supported".into(),
        Some(code) => format!("Linux error {code}"),
    };
    Err(std::io::Error::other(reason))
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn attributes_nest_and_are_padded() {
        let bytes = message(16, ACKNOWLEDGE, &[&nested(18, &[text(1, "veth")])]);
        assert_eq!(bytes.len(), 16 + 4 + 4 + 8);
        assert_eq!(bytes[..8], [32, 0, 0, 0, 16, 0, 5, 0]);
        assert_eq!(bytes[16..18], 16u16.to_le_bytes());
        assert_eq!(bytes[20..22], 9u16.to_le_bytes());
        assert_eq!(&bytes[24..32], b"veth\0\0\0\0");
    }
}
