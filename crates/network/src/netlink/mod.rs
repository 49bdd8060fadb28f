//! Netlink messages. Their encoding is in the helper, which needs it too.

pub mod nftables;

pub use banquet_helper::netlink::{
    ACKNOWLEDGE, DUMP, attribute, attributes, find_attribute, message, messages, word,
};
use banquet_helper::netlink::{ERROR, NESTED, result_code};

/// Numbers of protocols.
pub(crate) const ROUTE: u8 = 0;
pub(crate) const SOCK_DIAG: u8 = 4;
pub const NETFILTER: u8 = 12;

/// Flags of a message.
pub const EXCLUSIVE: u16 = 0x200;
pub const CREATE: u16 = 0x400;
pub(crate) const APPEND: u16 = 0x800;

pub fn text(kind: u16, value: &str) -> Vec<u8> {
    attribute(kind, &[value.as_bytes(), &[0]].concat())
}

pub(crate) fn nested(kind: u16, attributes: &[Vec<u8>]) -> Vec<u8> {
    attribute(kind | NESTED, &attributes.concat())
}

/// The Linux error number of each acknowledgement in `replies`. Zero means success.
pub fn error_codes(replies: &[u8]) -> impl Iterator<Item = u32> {
    let errors = messages(replies).filter(|(kind, _)| *kind == ERROR);
    errors.filter_map(|(kind, body)| result_code(kind, body))
}

/// Describes the first error in `replies`. The workstation's own texts would be those of another
/// system's numbers.
pub fn check_replies(replies: &[u8]) -> std::io::Result<()> {
    let mut codes = messages(replies).filter_map(|(kind, body)| result_code(kind, body));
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
