//! Links, addresses and routes, by the kernel's own messages.

use std::io;
use std::net::Ipv4Addr;
use std::os::fd::{AsRawFd, BorrowedFd, OwnedFd};

use banquet_network::netlink::{
    ACKNOWLEDGE, CREATE, EXCLUSIVE, attribute, error_codes, message, messages, text,
};
use rustix::net::{
    AddressFamily, Protocol, RecvFlags, SendFlags, SocketFlags, SocketType, netdevice, recv, send,
    socket_with,
};

/// A way to the network namespace that the process was in when it was opened.
pub struct Netlink(OwnedFd);

const NEW: u16 = CREATE | EXCLUSIVE;
const VETH_INFO_PEER: u16 = 1;
// From linux/fib_rules.h.
const FIB_RULE_INVERT: u32 = 2;
const FR_ACT_UNREACHABLE: u8 = 7;
const FRA_PRIORITY: u16 = 6;
const FRA_IP_PROTO: u16 = 22;
const FRA_DPORT_RANGE: u16 = 24;
const MAIN_TABLE_PRIORITY: u32 = 32766;
/// Index of the loopback link in every network namespace.
pub const LOOPBACK: u32 = 1;

impl Netlink {
    pub fn open() -> io::Result<Self> {
        // Protocol 0: routes.
        Self::with_protocol(None)
    }

    pub fn with_protocol(protocol: Option<Protocol>) -> io::Result<Self> {
        let (family, flags) = (AddressFamily::NETLINK, SocketFlags::CLOEXEC);
        Ok(Self(socket_with(family, SocketType::RAW, flags, protocol)?))
    }

    /// The index of link `name`.
    pub fn index(&self, name: &str) -> io::Result<u32> {
        // This call wants a socket of another family, but of the same namespace: netlink's will do.
        Ok(netdevice::name_to_index(&self.0, name)?)
    }

    /// A new bridge. Without `mac` it would borrow the address of a port, and change it when that port goes.
    pub fn add_bridge(&self, name: &str, mac: [u8; 6]) -> io::Result<()> {
        let info = attribute(libc::IFLA_LINKINFO, &text(libc::IFLA_INFO_KIND, "bridge"));
        let address = attribute(libc::IFLA_ADDRESS, &mac);
        self.request(
            libc::RTM_NEWLINK,
            NEW,
            &[&named_link(name, 0), &address, &info],
        )
    }

    /// A new pair of links: `name` here, up and a port of bridge `bridge`; `peer` with the address
    /// `mac` in network namespace `other`.
    pub fn add_pair(
        &self,
        name: &str,
        bridge: u32,
        peer: &str,
        mac: [u8; 6],
        other: BorrowedFd<'_>,
    ) -> io::Result<()> {
        let far = [
            named_link(peer, 0),
            attribute(libc::IFLA_ADDRESS, &mac),
            attribute(libc::IFLA_NET_NS_FD, &other.as_raw_fd().to_ne_bytes()),
        ];
        let data = attribute(
            libc::IFLA_INFO_DATA,
            &attribute(VETH_INFO_PEER, &far.concat()),
        );
        let info = [text(libc::IFLA_INFO_KIND, "veth"), data].concat();
        let near = [
            named_link(name, libc::IFF_UP as u32),
            attribute(libc::IFLA_MASTER, &bridge.to_ne_bytes()),
            attribute(libc::IFLA_LINKINFO, &info),
        ];
        self.request(libc::RTM_NEWLINK, NEW, &[&near.concat()])
    }

    /// Removes link `name`, and with it the other end of a pair.
    pub fn remove(&self, name: &str) -> io::Result<()> {
        self.request(libc::RTM_DELLINK, 0, &[&named_link(name, 0)])
    }

    /// Switches a link on.
    pub fn up(&self, index: u32) -> io::Result<()> {
        self.request(libc::RTM_NEWLINK, 0, &[&link(index, libc::IFF_UP as u32)])
    }

    /// Gives a link an address.
    pub fn add_address(&self, index: u32, address: Ipv4Addr, prefix: u8) -> io::Result<()> {
        let body: [&[u8]; 4] = [
            &[libc::AF_INET as u8, prefix, 0, libc::RT_SCOPE_UNIVERSE],
            &index.to_ne_bytes(),
            &attribute(libc::IFA_LOCAL, &address.octets()),
            &attribute(libc::IFA_ADDRESS, &address.octets()),
        ];
        self.request(libc::RTM_NEWADDR, NEW, &body)
    }

    /// Sends all that has no better way to `gateway`.
    pub fn add_default_route(&self, gateway: Ipv4Addr) -> io::Result<()> {
        self.add_default_route_to(libc::RT_TABLE_MAIN, gateway)
    }

    /// Adds a default route that only `ip route get` finds, which asks for UDP without a port. Real
    /// packets still get "Network is unreachable", and the main table stays free for the user's routes.
    pub fn add_nominal_route(&self, gateway: Ipv4Addr) -> io::Result<()> {
        let udp = attribute(FRA_IP_PROTO, &[libc::IPPROTO_UDP as u8]);
        self.add_unreachable_rule(FIB_RULE_INVERT, &udp)?;
        let ports = [1, u16::MAX - 1].map(u16::to_ne_bytes).concat();
        self.add_unreachable_rule(0, &attribute(FRA_DPORT_RANGE, &ports))?;
        self.add_default_route_to(libc::RT_TABLE_DEFAULT, gateway)
    }

    /// The rule comes after the main table, and before the table `default`.
    fn add_unreachable_rule(&self, flags: u32, selector: &[u8]) -> io::Result<()> {
        let body: [&[u8]; 4] = [
            &[libc::AF_INET as u8, 0, 0, 0, 0, 0, 0, FR_ACT_UNREACHABLE],
            &flags.to_ne_bytes(),
            &attribute(FRA_PRIORITY, &MAIN_TABLE_PRIORITY.to_ne_bytes()),
            selector,
        ];
        self.request(libc::RTM_NEWRULE, CREATE, &body)
    }

    fn add_default_route_to(&self, table: u8, gateway: Ipv4Addr) -> io::Result<()> {
        let body: [&[u8]; 4] = [
            &[libc::AF_INET as u8, 0, 0, 0, table],
            &[
                libc::RTPROT_STATIC,
                libc::RT_SCOPE_UNIVERSE,
                libc::RTN_UNICAST,
            ],
            &[0; 4],
            &attribute(libc::RTA_GATEWAY, &gateway.octets()),
        ];
        self.request(libc::RTM_NEWROUTE, NEW, &body)
    }

    /// What the routes of this namespace do with `to`: `RTN_UNICAST`, `RTN_LOCAL`, …
    pub fn kind_of_route(&self, to: Ipv4Addr) -> io::Result<u8> {
        let destination = attribute(libc::RTA_DST, &to.octets());
        let body: [&[u8]; 3] = [&[libc::AF_INET as u8, 32], &[0; 10], &destination];
        send(
            &self.0,
            &message(libc::RTM_GETROUTE, 0, &body),
            SendFlags::empty(),
        )?;
        match messages(&self.receive()?).next() {
            // The route's type is its 8th byte.
            Some((libc::RTM_NEWROUTE, route)) if route.len() > 7 => Ok(route[7]),
            _ => Err(io::Error::other(
                "the kernel gave another answer than a route",
            )),
        }
    }

    fn request(&self, kind: u16, flags: u16, body: &[&[u8]]) -> io::Result<()> {
        self.send_all(&message(kind, flags | ACKNOWLEDGE, body), 1)
    }

    /// Sends messages, and waits for this number of acknowledgements.
    pub fn send_all(&self, batch: &[u8], mut expected: usize) -> io::Result<()> {
        send(&self.0, batch, SendFlags::empty())?;
        while expected > 0 {
            match error_codes(&self.receive()?).count() {
                0 => return Err(io::Error::other("the kernel's answer is cut off")),
                count => expected = expected.saturating_sub(count),
            }
        }
        Ok(())
    }

    /// The next replies of the kernel. Fails if one of them is an error.
    fn receive(&self) -> io::Result<Vec<u8>> {
        let mut buffer = [0; 8192];
        let (_, read) = recv(&self.0, &mut buffer[..], RecvFlags::empty())?;
        match error_codes(&buffer[..read]).find(|code| *code != 0) {
            Some(code) => Err(io::Error::from_raw_os_error(code.cast_signed())),
            None => Ok(buffer[..read].to_vec()),
        }
    }
}

/// The fixed part of a message about a link. The given flags are set, and the others are kept.
fn link(index: u32, flags: u32) -> Vec<u8> {
    [0, index, flags, flags].map(u32::to_ne_bytes).concat()
}

fn named_link(name: &str, flags: u32) -> Vec<u8> {
    [link(0, flags), text(libc::IFLA_IFNAME, name)].concat()
}
