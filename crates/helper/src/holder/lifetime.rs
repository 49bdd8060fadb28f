//! Waits for the events that end a holder.

use std::io::{self, ErrorKind};
use std::time::Duration;

use super::netlink::{self, BUFFER, NETFILTER, ROUTE, SOL_NETLINK};
use crate::netlink::{ACKNOWLEDGE, DUMP, find_attribute};
use crate::system::set_option;

const TABLE: &[u8] = b"banquet_holders\0";
const INET: u8 = 1;
const GET_CHAIN: u16 = 0xa04;
const CHAIN_TABLE: u16 = 1;
const CHAIN_NAME: u16 = 3;
const ADD_MEMBERSHIP: i32 = 1;
const NFTABLES_GROUP: u32 = 7;

const GET_LINK: u16 = 18;
const LINK_HEADER: usize = 16;
const LINK_NETNSID: u16 = 37;
const LINK_INTERVAL: Duration = Duration::from_millis(250);

/// Looks for the chain after each change of nftables.
pub fn wait_until_deleted(chain: &str) -> io::Result<()> {
    let name = format!("{chain}\0");
    let attributes = [(CHAIN_TABLE, TABLE), (CHAIN_NAME, name.as_bytes())];
    let request = netlink::message(GET_CHAIN, ACKNOWLEDGE, &[INET, 0, 0, 0], &attributes);
    let (queries, changes) = (netlink::open(NETFILTER)?, netlink::open(NETFILTER)?);
    // A socket gets notifications only when it has an address, which its first request assigns.
    changes.send(&request)?;
    set_option(&changes, SOL_NETLINK, ADD_MEMBERSHIP, &[NFTABLES_GROUP])?;
    let mut buffer = vec![0; BUFFER];
    loop {
        match netlink::ask(&queries, &request) {
            Ok(_) => netlink::receive(&changes, &mut buffer)?,
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(()),
            Err(error) => return Err(error),
        };
    }
}

/// Returns when no interface leads to another network namespace. An engine removes these interfaces when
/// their container stops.
pub fn wait_until_disconnected() -> io::Result<()> {
    let socket = netlink::open(ROUTE)?;
    let request = netlink::message(GET_LINK, DUMP, &[0; LINK_HEADER], &[]);
    let leads_outside = |link: &Vec<u8>| {
        let attributes = link.get(LINK_HEADER..).unwrap_or_default();
        find_attribute(attributes, &[LINK_NETNSID]).is_some()
    };
    while netlink::ask(&socket, &request)?.iter().any(leads_outside) {
        std::thread::sleep(LINK_INTERVAL);
    }
    Ok(())
}
