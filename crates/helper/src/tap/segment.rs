//! Reads the headers of a TCP packet, and writes packets in the name of either side.

use std::net::{IpAddr, SocketAddr};

pub const FIN: u8 = 1;
pub const SYN: u8 = 2;
pub const RST: u8 = 4;
pub const PSH: u8 = 8;
pub const ACK: u8 = 16;

const TCP: u8 = 6;
const TCP_HEADER: u8 = 20;
const IPV4_HEADER: u8 = 20;
const IPV6_HEADER: usize = 40;
const HOP_LIMIT: u8 = 64;

#[derive(Clone, Copy)]
pub struct Segment {
    pub from: SocketAddr,
    pub to: SocketAddr,
    pub sequence: u32,
    pub acknowledged: u32,
    pub flags: u8,
    pub payload_start: usize,
    pub payload_length: usize,
}

/// A packet that the tap sends.
pub struct Forgery {
    pub from: SocketAddr,
    pub to: SocketAddr,
    pub sequence: u32,
    pub acknowledged: u32,
    pub flags: u8,
    pub payload: Vec<u8>,
}

fn read_array<const N: usize>(bytes: &[u8], offset: usize) -> Option<[u8; N]> {
    bytes.get(offset..)?.first_chunk().copied()
}

impl Segment {
    /// `bytes` are the start of a packet of this `length`. IPv6 with extension headers gives `None`.
    pub fn parse(bytes: &[u8], length: usize) -> Option<Self> {
        let first = *bytes.first()?;
        let (from, to, start): (IpAddr, IpAddr, usize) = match first >> 4 {
            4 if *bytes.get(9)? == TCP => (
                read_array::<4>(bytes, 12)?.into(),
                read_array::<4>(bytes, 16)?.into(),
                usize::from(first & 0xf) * 4,
            ),
            6 if *bytes.get(6)? == TCP => (
                read_array::<16>(bytes, 8)?.into(),
                read_array::<16>(bytes, 24)?.into(),
                IPV6_HEADER,
            ),
            _ => return None,
        };
        let header = bytes.get(start..)?;
        let payload_start = start + usize::from(header.get(12)? >> 4) * 4;
        Some(Self {
            from: (from, u16::from_be_bytes(read_array(header, 0)?)).into(),
            to: (to, u16::from_be_bytes(read_array(header, 2)?)).into(),
            sequence: u32::from_be_bytes(read_array(header, 4)?),
            acknowledged: u32::from_be_bytes(read_array(header, 8)?),
            flags: *header.get(13)?,
            payload_start,
            payload_length: length.checked_sub(payload_start)?,
        })
    }

    pub fn has_any(&self, flags: u8) -> bool {
        self.flags & flags != 0
    }

    /// The sequence number after its payload.
    pub fn end(&self) -> u32 {
        self.sequence.wrapping_add(self.payload_length as u32)
    }

    /// A reset counts only with the very number that its receiver expects next.
    pub fn reset_receiver(&self) -> Forgery {
        Forgery {
            flags: RST | ACK,
            payload: Vec::new(),
            from: self.from,
            to: self.to,
            sequence: self.sequence,
            acknowledged: self.acknowledged,
        }
    }

    pub fn reset_sender(&self) -> Forgery {
        Forgery {
            flags: RST | ACK,
            payload: Vec::new(),
            from: self.to,
            to: self.from,
            sequence: self.acknowledged,
            acknowledged: self.sequence.wrapping_add(self.has_any(SYN).into()),
        }
    }
}

impl Forgery {
    /// The kernel adds the checksum of an IPv4 header.
    pub fn encode(&self) -> Vec<u8> {
        let addresses = [self.from, self.to].map(|side| match side.ip() {
            IpAddr::V4(address) => address.octets().to_vec(),
            IpAddr::V6(address) => address.octets().to_vec(),
        });
        let addresses = addresses.concat();
        let length = u16::from(TCP_HEADER) + self.payload.len() as u16;
        let window = if self.flags & RST == 0 { u16::MAX } else { 0 };
        let mut tcp = [self.from.port(), self.to.port()]
            .map(u16::to_be_bytes)
            .concat();
        tcp.extend(self.sequence.to_be_bytes());
        tcp.extend(self.acknowledged.to_be_bytes());
        tcp.extend([(TCP_HEADER / 4) << 4, self.flags]);
        tcp.extend(window.to_be_bytes());
        let pseudo_header = [&addresses[..], &[0, TCP], &length.to_be_bytes()].concat();
        let sum = checksum(&[&pseudo_header[..], &tcp, &self.payload].concat());
        tcp.extend(sum.to_be_bytes());
        tcp.extend([0, 0]);
        let start = if self.to.is_ipv6() {
            [
                &[0x60, 0, 0, 0],
                &length.to_be_bytes()[..],
                &[TCP, HOP_LIMIT],
            ]
            .concat()
        } else {
            let total = (u16::from(IPV4_HEADER) + length).to_be_bytes();
            [&[0x45, 0], &total[..], &[0, 0, 0, 0, HOP_LIMIT, TCP, 0, 0]].concat()
        };
        [&start[..], &addresses, &tcp, &self.payload].concat()
    }
}

/// Sequence numbers wrap around.
pub fn is_after(number: u32, other: u32) -> bool {
    number.wrapping_sub(other).cast_signed() > 0
}

/// RFC 1071.
fn checksum(bytes: &[u8]) -> u16 {
    let read_word = |word: &[u8]| u16::from_be_bytes([word[0], word.get(1).copied().unwrap_or(0)]);
    let mut sum: u32 = bytes.chunks(2).map(|word| u32::from(read_word(word))).sum();
    while sum > 0xffff {
        sum = (sum & 0xffff) + (sum >> 16);
    }
    !(sum as u16)
}
