//! One rule of packet filtering, by the kernel's own messages: connections that members open to
//! the world arrive at the gate. It lives in the group's network namespace and ends with it.

use std::io;
use std::net::Ipv4Addr;

use banquet_network::netlink::nftables::{
    self, META_PROTOCOL, NETWORK_HEADER, NEW_TABLE, REGISTER, TCP, Table, UNEQUAL, compare,
    expression, load, meta, number, value,
};
use banquet_network::netlink::{ACKNOWLEDGE, CREATE};
use rustix::net::netlink::NETFILTER;

use super::netlink::Netlink;

const TABLE: Table = Table {
    name: "banquet",
    family: libc::AF_INET as u8,
    flags: ACKNOWLEDGE,
};
/// Priority of rules that change destinations.
const DESTINATIONS: i32 = -100;

/// Sends every TCP connection that comes from the network `network/prefix` and leads out of it to
/// `port` of this namespace.
pub fn redirect(network: Ipv4Addr, prefix: u8, port: u16) -> io::Result<()> {
    let mask = u32::MAX << (32 - u32::from(prefix));
    let rule = [
        meta(META_PROTOCOL, &[TCP]),
        // The four bytes from the 16th are the destination.
        load(NETWORK_HEADER, 16, 4),
        nftables::mask(&mask.to_be_bytes()),
        compare(UNEQUAL, &(network.to_bits() & mask).to_be_bytes()),
        expression(
            "immediate",
            &[number(1, REGISTER), value(2, &port.to_be_bytes())],
        ),
        expression("redir", &[number(1, REGISTER)]),
    ];
    let hook = nftables::hook("nat", libc::NF_INET_PRE_ROUTING as u32, DESTINATIONS);
    let batch = nftables::transaction(&[
        TABLE.request(NEW_TABLE, CREATE, &[]),
        TABLE.chain("out", &hook, &[rule.concat()]),
    ]);
    // The table, the chain and the rule are each acknowledged.
    Netlink::with_protocol(Some(NETFILTER))?.send_all(&batch, 3)
}
