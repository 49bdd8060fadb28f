//! Rules that drop all packets of a network stack. They end with the stack.

use banquet_network::netlink::nftables::{
    DROP, INET, NEW_TABLE, Table, hook, transaction, verdict,
};
use banquet_network::netlink::{self, ACKNOWLEDGE, CREATE};
use banquet_sdk::{Error, Result};

const TABLE: Table = Table {
    name: "banquet_silence",
    family: INET,
    flags: ACKNOWLEDGE,
};
/// Before the chains of network faults, which may answer or hold a packet.
const PRIORITY: i32 = -1000;

/// The name of a chain, and the number of its hook.
pub type Direction = (&'static str, u32);
pub const INCOMING: Direction = ("prerouting", 0);
pub const OUTGOING: Direction = ("postrouting", 4);

pub fn drop_all(directions: &[Direction]) -> Vec<u8> {
    let mut messages = vec![TABLE.request(NEW_TABLE, CREATE, &[])];
    for (name, number) in directions {
        messages.push(TABLE.chain(
            name,
            &hook("filter", *number, PRIORITY),
            &[verdict(DROP, None)],
        ));
    }
    transaction(&messages)
}

pub fn check_replies(replies: &[u8]) -> Result<()> {
    netlink::check_replies(replies).map_err(|error| {
        Error::unsupported(format!(
            "the kernel of the engine refused the nftables rules: {error}"
        ))
        .hint("`silent` and `new_address` need nftables in that kernel.")
    })
}
