//! Gives copies of packets to the member. Except for multicast, they arrive through its loopback
//! interface, and the kernel verifies their checksums.

use std::fs;
use std::io::{self, ErrorKind};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, SocketAddrV6, UdpSocket};

use crate::system::{SOL_SOCKET, open_raw, set_option};

const AF_INET: i32 = 2;
const AF_INET6: i32 = 10;
const IPPROTO_IP: i32 = 0;
const IPPROTO_IPV6: i32 = 41;
const IPPROTO_RAW: i32 = 255;
const SO_MARK: i32 = 36;
const IP_MULTICAST_IF: i32 = 32;
const IPV6_MULTICAST_IF: i32 = 17;

/// Offsets in the IP headers.
const IPV4_TTL: usize = 8;
const IPV4_DESTINATION: usize = 16;
const IPV6_HOP_LIMIT: usize = 7;
const IPV6_DESTINATION: usize = 24;

pub struct Injector {
    ipv4: UdpSocket,
    /// A kernel may have no IPv6.
    ipv6: Option<UdpSocket>,
}

impl Injector {
    pub fn open() -> io::Result<Self> {
        let open = |family| {
            let socket: UdpSocket = open_raw(family, IPPROTO_RAW)?;
            socket.set_nonblocking(true).map(|()| socket)
        };
        Ok(Self {
            ipv4: open(AF_INET)?,
            ipv6: open(AF_INET6).ok(),
        })
    }

    /// Gives all its packets this mark of the firewall.
    pub fn set_mark(&self, mark: u32) -> io::Result<()> {
        let mut sockets = self.ipv6.iter().chain([&self.ipv4]);
        sockets.try_for_each(|socket| set_option(socket, SOL_SOCKET, SO_MARK, &[mark]))
    }

    /// Sends a whole IP packet, also to another host.
    pub fn send_to(&self, packet: &[u8], address: IpAddr) -> io::Result<()> {
        let socket = match &self.ipv6 {
            Some(socket) if address.is_ipv6() => socket,
            _ => &self.ipv4,
        };
        socket.send_to(packet, (address, 0)).map(drop)
    }

    /// `interface` is the one on which the original arrived.
    pub fn inject(&self, mut packet: Vec<u8>, interface: u32) -> io::Result<()> {
        match &self.ipv6 {
            Some(socket) if is_ipv6(&packet) => inject_ipv6(socket, &mut packet, interface),
            _ => inject_ipv4(&self.ipv4, &mut packet, interface),
        }
    }
}

/// A copy for a multicast group comes back through the group's interface, and so into the queue. It has a
/// hop limit of zero, which keeps it off the network.
pub fn is_multicast_copy(packet: &[u8]) -> bool {
    let offset = if is_ipv6(packet) {
        IPV6_HOP_LIMIT
    } else {
        IPV4_TTL
    };
    is_multicast(packet) && packet.get(offset) == Some(&0)
}

pub fn is_multicast(packet: &[u8]) -> bool {
    if is_ipv6(packet) {
        packet.get(IPV6_DESTINATION) == Some(&0xff)
    } else {
        matches!(packet.get(IPV4_DESTINATION), Some(224..240))
    }
}

pub fn header_length(packet: &[u8]) -> usize {
    match packet.first() {
        Some(first) if !is_ipv6(packet) => usize::from(first & 0xf) * 4,
        _ => 40,
    }
}

fn is_ipv6(packet: &[u8]) -> bool {
    packet.first().is_some_and(|first| first >> 4 == 6)
}

fn inject_ipv4(socket: &UdpSocket, packet: &mut [u8], interface: u32) -> io::Result<()> {
    let address = Ipv4Addr::from(read_address::<4>(packet, IPV4_DESTINATION)?);
    if address.is_multicast() {
        packet[IPV4_TTL] = 0;
        set_option(socket, IPPROTO_IP, IP_MULTICAST_IF, &[0, 0, interface])?;
    } else if !is_local_or_forwarded((address, 0).into(), "ipv4") {
        return Ok(());
    }
    // The socket may not send a broadcast, which would leave the member.
    let sent = socket.send_to(packet, (address, 0));
    match sent {
        Err(error) if address.is_broadcast() || error.kind() == ErrorKind::PermissionDenied => {
            socket.send_to(packet, (Ipv4Addr::LOCALHOST, 0)).map(drop)
        }
        _ => sent.map(drop),
    }
}

fn inject_ipv6(socket: &UdpSocket, packet: &mut [u8], interface: u32) -> io::Result<()> {
    let address = Ipv6Addr::from(read_address::<16>(packet, IPV6_DESTINATION)?);
    let destination = SocketAddrV6::new(address, 0, 0, interface).into();
    let is_wanted = if address.is_multicast() {
        packet[IPV6_HOP_LIMIT] = 0;
        set_option(socket, IPPROTO_IPV6, IPV6_MULTICAST_IF, &[interface])?;
        has_joined(address, interface)?
    } else {
        is_local_or_forwarded(destination, "ipv6")
    };
    if is_wanted {
        socket.send_to(packet, destination)?;
    }
    Ok(())
}

fn read_address<const N: usize>(packet: &[u8], offset: usize) -> io::Result<[u8; N]> {
    let address = packet.get(offset..).and_then(<[u8]>::first_chunk);
    address
        .copied()
        .ok_or_else(|| ErrorKind::InvalidData.into())
}

/// If the member discards the original, the copy must not travel on to the owner of the address.
fn is_local_or_forwarded(destination: SocketAddr, family: &str) -> bool {
    let forwarding = || fs::read(format!("/proc/sys/net/{family}/conf/all/forwarding"));
    UdpSocket::bind(destination).is_ok() || forwarding().is_ok_and(|it| it.starts_with(b"1"))
}

/// IPv6 sends a packet for any other group to the network, whatever its hop limit is.
fn has_joined(group: Ipv6Addr, interface: u32) -> io::Result<bool> {
    let (interface, group) = (format!("{interface} "), format!("{:032x}", group.to_bits()));
    let groups = fs::read_to_string("/proc/net/igmp6")?;
    Ok(groups
        .lines()
        .any(|line| line.starts_with(&interface) && line.contains(&group)))
}
