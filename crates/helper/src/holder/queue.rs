//! A queue of the kernel. The numbers are those of `linux/netfilter/nfnetlink_queue.h`.
//!
//! A packet stays in the kernel until its verdict. In a user namespace, a socket may have room for only a few
//! hundred unread packets, so a queue consists of several lanes, each with a number and a socket of its own.
//! The kitchen's chain marks each packet. If a lane is full, the kernel passes the packet on ("fail open"), and
//! the next hook sends it to the next lane. The verdict clears the mark. Only the last lane loses packets.

use std::io::{self, ErrorKind};
use std::os::unix::net::UnixDatagram;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Instant;

use super::netlink::{self, BUFFER, NETFILTER};
use crate::netlink::{ACKNOWLEDGE, find_attribute, messages};
use crate::system::{AF_NETLINK, SOL_SOCKET, open_raw, set_option, wait_for_input};

// `links::holders` of banquet-network has the same three numbers.
const LANES: usize = 32;
const LANE_DISTANCE: u16 = 0x100;
const MARK_PREFIX: u32 = 0xba90_0000;

pub const MAX_PACKETS: u32 = 100_000;
/// For the first lane, and for all others together.
const SOCKET_BYTES: u32 = 16 << 20;
const SO_RCVBUF: i32 = 8;
const SO_RCVBUFFORCE: i32 = 33;
const ENOBUFS: i32 = 105;

const MSG_PACKET: u16 = 0x300;
const MSG_VERDICT: u16 = 0x301;
const MSG_CONFIG: u16 = 0x302;
const MSG_VERDICT_BATCH: u16 = 0x303;
const MESSAGE_HEADER: usize = 4;

const PACKET_HDR: u16 = 1;
const VERDICT_HDR: u16 = 2;
const MARK: u16 = 3;
const IFINDEX_INDEV: u16 = 5;
const PAYLOAD: u16 = 10;
const CAP_LEN: u16 = 13;

const CFG_CMD: u16 = 1;
const CFG_PARAMS: u16 = 2;
const CFG_QUEUE_MAXLEN: u16 = 3;
const CFG_MASK: u16 = 4;
const CFG_FLAGS: u16 = 5;
const CMD_BIND: u8 = 1;
const COPY_PACKET: u8 = 2;
const FLAG_FAIL_OPEN: u32 = 1;
const FLAG_GSO: u32 = 4;

pub struct Packet {
    pub lane: usize,
    /// Unique in its lane.
    pub id: u32,
    pub mark: u32,
    pub arrived: Instant,
    pub interface: u32,
    pub length: usize,
    /// From the IP header on. It may be only the start of the packet.
    pub bytes: Vec<u8>,
}

#[derive(Clone, Copy)]
pub enum Verdict {
    Drop = 0,
    Accept = 1,
}

pub struct Queue {
    number: u16,
    /// By lane, like `last_ids`.
    sockets: Vec<UnixDatagram>,
    last_ids: [AtomicU32; LANES],
}

impl Queue {
    /// With `needs_copies`, the kernel splits offloaded packets and computes their checksums, which is slower.
    pub fn bind(number: u16, needs_copies: bool) -> io::Result<Self> {
        // The kernel tells a packet's length only if it copies at least one byte.
        let (range, flags) = if needs_copies {
            (0xffff, 0)
        } else {
            (1, FLAG_GSO)
        };
        let sockets = (0..LANES).map(|lane| bind_lane(number, lane, range, flags));
        Ok(Self {
            number,
            sockets: sockets.collect::<io::Result<_>>()?,
            last_ids: Default::default(),
        })
    }

    /// Copies the first `range` bytes of each packet. Packets for which the lane has no room pass unseen.
    pub fn bind_one_lane(number: u16, range: u32) -> io::Result<Self> {
        Ok(Self {
            number,
            sockets: vec![bind_lane(number, 0, range, FLAG_GSO)?],
            last_ids: Default::default(),
        })
    }

    /// Calls `take` for each packet, until reading fails.
    pub fn read_packets(&self, mut take: impl FnMut(Packet)) -> io::Error {
        let mut buffer = vec![0; BUFFER];
        loop {
            let read = wait_for_input(&self.sockets).and_then(|lanes| {
                lanes
                    .into_iter()
                    .try_for_each(|lane| self.read_lane(lane, &mut buffer, &mut take))
            });
            if let Err(error) = read {
                return error;
            }
        }
    }

    fn read_lane(
        &self,
        lane: usize,
        buffer: &mut [u8],
        take: &mut impl FnMut(Packet),
    ) -> io::Result<()> {
        loop {
            let bytes = match netlink::receive(&self.sockets[lane], buffer) {
                Ok(bytes) => bytes,
                Err(error) if error.kind() == ErrorKind::WouldBlock => return Ok(()),
                Err(error) if error.raw_os_error() == Some(ENOBUFS) => continue,
                Err(error) => return Err(error),
            };
            // The other messages refuse verdicts for packets that the kernel has discarded.
            let packets = messages(bytes)
                .filter(|(kind, _)| *kind == MSG_PACKET)
                .filter_map(|(_, body)| parse_packet(lane, body.get(MESSAGE_HEADER..)?));
            for packet in packets {
                self.last_ids[lane].store(packet.id, Ordering::Relaxed);
                take(packet);
            }
        }
    }

    pub fn decide(&self, packet: &Packet, verdict: Verdict) -> io::Result<()> {
        let is_our_mark = packet.mark == MARK_PREFIX | u32::from(self.number);
        let mark = if is_our_mark { 0 } else { packet.mark };
        self.send_verdict(MSG_VERDICT, packet.lane, packet.id, verdict, mark)
    }

    /// Accepts the packets that have no verdict yet, also the unread ones.
    pub fn accept_remaining(&self) -> io::Result<()> {
        for (lane, last_id) in self.last_ids[..self.sockets.len()].iter().enumerate() {
            // Ids wrap around, so there is no largest one.
            let future_id = last_id.load(Ordering::Relaxed).wrapping_add(1 << 30);
            self.send_verdict(MSG_VERDICT_BATCH, lane, future_id, Verdict::Accept, 0)?;
        }
        Ok(())
    }

    fn send_verdict(
        &self,
        kind: u16,
        lane: usize,
        id: u32,
        verdict: Verdict,
        mark: u32,
    ) -> io::Result<()> {
        let value = [verdict as u32, id].map(u32::to_be_bytes);
        let attributes = [
            (VERDICT_HDR, value.as_flattened()),
            (MARK, &mark.to_be_bytes()),
        ];
        let request = netlink::message(kind, 0, &encode_header(self.number, lane), &attributes);
        self.sockets[lane].send(&request).map(drop)
    }
}

fn encode_header(queue: u16, lane: usize) -> [u8; MESSAGE_HEADER] {
    u32::from(queue.wrapping_add(lane as u16 * LANE_DISTANCE)).to_be_bytes()
}

fn bind_lane(queue: u16, lane: usize, range: u32, mut flags: u32) -> io::Result<UnixDatagram> {
    // Unlike that of `netlink::open`, this socket stays full until it is empty, which keeps a burst in order.
    let socket: UnixDatagram = open_raw(AF_NETLINK, NETFILTER)?;
    let size = if lane == 0 {
        SOCKET_BYTES
    } else {
        SOCKET_BYTES / LANES as u32
    };
    // Only a real root may exceed the system's limit.
    set_option(&socket, SOL_SOCKET, SO_RCVBUFFORCE, &[size])
        .or_else(|_| set_option(&socket, SOL_SOCKET, SO_RCVBUF, &[size]))?;

    if lane + 1 < LANES {
        flags |= FLAG_FAIL_OPEN;
    }
    let attributes: [(u16, &[u8]); 5] = [
        (CFG_CMD, &[CMD_BIND, 0, 0, 0]),
        (
            CFG_PARAMS,
            &[&range.to_be_bytes()[..], &[COPY_PACKET]].concat(),
        ),
        (CFG_QUEUE_MAXLEN, &MAX_PACKETS.to_be_bytes()),
        (CFG_MASK, &(FLAG_GSO | FLAG_FAIL_OPEN).to_be_bytes()),
        (CFG_FLAGS, &flags.to_be_bytes()),
    ];
    let header = encode_header(queue, lane);
    let request = netlink::message(MSG_CONFIG, ACKNOWLEDGE, &header, &attributes);
    netlink::ask(&socket, &request)?;
    socket.set_nonblocking(true)?;
    Ok(socket)
}

fn parse_packet(lane: usize, attributes: &[u8]) -> Option<Packet> {
    let number = |kind| {
        Some(u32::from_be_bytes(
            *find_attribute(attributes, &[kind])?.first_chunk()?,
        ))
    };
    let bytes = find_attribute(attributes, &[PAYLOAD]).unwrap_or_default();
    Some(Packet {
        lane,
        id: number(PACKET_HDR)?,
        mark: number(MARK).unwrap_or(0),
        arrived: Instant::now(),
        interface: number(IFINDEX_INDEV).unwrap_or(0),
        length: number(CAP_LEN).map_or(bytes.len(), |length| length as usize),
        bytes: bytes.to_vec(),
    })
}
