//! Messages and expressions of nftables. The numbers are those of `linux/netfilter/nf_tables.h`.

use super::{APPEND, CREATE, DUMP, attribute, find_attribute, message, messages, nested, text};

pub const NEW_TABLE: u8 = 0;
pub(crate) const GET_TABLE: u8 = 1;
pub(crate) const DELETE_TABLE: u8 = 2;
const NEW_CHAIN: u8 = 3;
const NEW_RULE: u8 = 6;
pub(crate) const DELETE_RULES: u8 = 8;
const BATCH_BEGIN: u16 = 16;
const BATCH_END: u16 = 17;
const SUBSYSTEM: u8 = 10;

/// The register that every expression reads or writes.
pub const REGISTER: u32 = 1;
pub const META_PROTOCOL: u32 = 16;
pub const NETWORK_HEADER: u32 = 1;
pub(crate) const EQUAL: u32 = 0;
pub const UNEQUAL: u32 = 1;
pub const TCP: u8 = 6;
pub(crate) const UDP: u8 = 17;
pub(crate) const ICMPV6: u8 = 58;
pub const INET: u8 = 1;
pub(crate) const IPV4: u8 = 2;
pub(crate) const IPV6: u8 = 10;
pub(crate) const META_FAMILY: u32 = 15;
pub(crate) const META_INPUT_INTERFACE: u32 = 4;
pub(crate) const META_OUTPUT_INTERFACE: u32 = 5;
pub(crate) const TRANSPORT_HEADER: u32 = 2;
pub(crate) const LESS: u32 = 2;
pub(crate) const ACCEPT: i32 = 1;
pub const DROP: i32 = 0;
pub(crate) const JUMP: i32 = -3;
/// Offsets in the headers of TCP and UDP.
pub(crate) const SOURCE_PORT: u32 = 0;
pub(crate) const DESTINATION_PORT: u32 = 2;
const TCP_FLAGS: u32 = 13;
const LOOPBACK: u32 = 1;

/// The encoded expressions of a rule, or some of them.
pub type Expressions = Vec<u8>;

/// A table with a constant name.
pub type Table = NamedTable<'static>;

/// Makes the messages about one table.
pub struct NamedTable<'a> {
    pub name: &'a str,
    pub family: u8,
    /// Flags for every message, such as [`ACKNOWLEDGE`](super::ACKNOWLEDGE).
    pub flags: u16,
}

impl NamedTable<'_> {
    pub fn request(&self, kind: u8, flags: u16, attributes: &[Vec<u8>]) -> Vec<u8> {
        let kind = u16::from_be_bytes([SUBSYSTEM, kind]);
        let (header, name) = ([self.family, 0, 0, 0], text(1, self.name));
        message(
            kind,
            flags | self.flags,
            &[&header, &name, &attributes.concat()],
        )
    }

    /// `replies` answer `list_tables`.
    pub fn is_listed_in(&self, replies: &[u8]) -> bool {
        let name = [self.name.as_bytes(), &[0]].concat();
        let mut tables = messages(replies).filter_map(|(_, body)| body.split_at_checked(4));
        tables.any(|(header, rest)| {
            header[0] == self.family && find_attribute(rest, &[1]) == Some(&name)
        })
    }

    /// One message for the chain, and one for each rule. `hook` is empty or from [`hook`].
    pub fn chain(&self, name: &str, hook: &[u8], rules: &[Expressions]) -> Vec<u8> {
        let mut messages = self.request(NEW_CHAIN, CREATE, &[text(3, name), hook.to_vec()]);
        for rule in rules {
            let rule = [text(2, name), nested(4, std::slice::from_ref(rule))];
            messages.extend(self.request(NEW_RULE, CREATE | APPEND, &rule));
        }
        messages
    }
}

/// Asks for the tables of all families.
pub(crate) fn list_tables() -> Vec<u8> {
    message(u16::from_be_bytes([SUBSYSTEM, GET_TABLE]), DUMP, &[&[0; 4]])
}

/// Makes `messages` take effect together or not at all.
pub fn transaction(messages: &[Vec<u8>]) -> Vec<u8> {
    [dry_run(messages), mark_batch(BATCH_END)].concat()
}

/// A transaction without its end, which the kernel checks and then discards.
pub(crate) fn dry_run(messages: &[Vec<u8>]) -> Vec<u8> {
    [mark_batch(BATCH_BEGIN), messages.concat()].concat()
}

fn mark_batch(kind: u16) -> Vec<u8> {
    message(kind, 0, &[&[0, 0, 0, SUBSYSTEM]])
}

/// The attributes that attach a chain of the type `kind` to a hook.
pub fn hook(kind: &str, number: u32, priority: i32) -> Vec<u8> {
    let place = nested(4, &numbers(&[number, priority.cast_unsigned()]));
    [place, text(7, kind)].concat()
}

/// Matches packets whose property `key` is `wanted`.
pub fn meta(key: u32, wanted: &[u8]) -> Expressions {
    let load = expression("meta", &numbers(&[REGISTER, key]));
    [load, compare(EQUAL, wanted)].concat()
}

/// Matches packets whose interface `key` is the loopback interface.
pub(crate) fn match_loopback(key: u32) -> Expressions {
    meta(key, &LOOPBACK.to_le_bytes())
}

/// Compares the bytes at `offset` of the transport header.
pub(crate) fn match_field(offset: u32, operator: u32, bytes: &[u8]) -> Expressions {
    let field = load(TRANSPORT_HEADER, offset, bytes.len() as u32);
    [field, compare(operator, bytes)].concat()
}

/// Matches TCP packets that have exactly the `wanted` ones of the flags `among`.
pub(crate) fn match_flags(among: u8, wanted: u8) -> Expressions {
    let tcp = meta(META_PROTOCOL, &[TCP]);
    let flags = load(TRANSPORT_HEADER, TCP_FLAGS, 1);
    [tcp, flags, mask(&[among]), compare(EQUAL, &[wanted])].concat()
}

pub fn load(header: u32, offset: u32, length: u32) -> Expressions {
    expression("payload", &numbers(&[REGISTER, header, offset, length]))
}

/// Clears the bits of the register that are not in `bits`.
pub fn mask(bits: &[u8]) -> Expressions {
    let mut attributes = numbers(&[REGISTER, REGISTER, bits.len() as u32]);
    attributes.extend([value(4, bits), value(5, &vec![0; bits.len()])]);
    expression("bitwise", &attributes)
}

pub fn compare(operator: u32, bytes: &[u8]) -> Expressions {
    let attributes = [number(1, REGISTER), number(2, operator), value(3, bytes)];
    expression("cmp", &attributes)
}

pub fn verdict(code: i32, chain: Option<&str>) -> Expressions {
    let verdict_register = 0;
    let chain = chain.map(|name| text(2, name)).unwrap_or_default();
    let verdict = nested(2, &[nested(2, &[number(1, code.cast_unsigned()), chain])]);
    expression("immediate", &[number(1, verdict_register), verdict])
}

pub fn expression(name: &str, attributes: &[Vec<u8>]) -> Expressions {
    nested(1, &[text(1, name), nested(2, attributes)])
}

pub fn value(kind: u16, bytes: &[u8]) -> Vec<u8> {
    nested(kind, &[attribute(1, bytes)])
}

pub fn number(kind: u16, value: u32) -> Vec<u8> {
    attribute(kind, &value.to_be_bytes())
}

/// The attributes 1, 2, 3 and so on, with these values.
pub(crate) fn numbers(values: &[u32]) -> Vec<Vec<u8>> {
    let values = (1..).zip(values);
    values.map(|(kind, value)| number(kind, *value)).collect()
}
