//! Lists the Ethernet devices of a network stack. The numbers are those of `linux/if_link.h`.

use banquet_sdk::link_control::Mac;

use crate::netlink::{DUMP, find_attribute, message, messages};

/// `ARPHRD_ETHER`.
pub const ETHERNET: u16 = 1;

const NEW_LINK: u16 = 16;
const GET_LINK: u16 = 18;
const LINK_HEADER: usize = 16;
const ADDRESS: u16 = 1;
const NAME: u16 = 3;
const MASTER: u16 = 10;
const OTHER_NAMESPACE: u16 = 37;

pub struct Device {
    /// With a zero byte at the end.
    pub name: Vec<u8>,
    pub mac: Mac,
    /// Whether it leads to another network namespace.
    pub is_external: bool,
    /// Whether it belongs to a bridge or a bond, and so sends the frames of other devices.
    pub has_master: bool,
}

pub fn list() -> Vec<u8> {
    message(GET_LINK, DUMP, &[&[0; LINK_HEADER]])
}

/// The devices in the replies to [`list`].
pub fn parse(replies: &[u8]) -> Vec<Device> {
    let links = messages(replies).filter(|(kind, _)| *kind == NEW_LINK);
    links.filter_map(|(_, body)| parse_device(body)).collect()
}

fn parse_device(body: &[u8]) -> Option<Device> {
    let (header, attributes) = body.split_at_checked(LINK_HEADER)?;
    let find = |kind| find_attribute(attributes, &[kind]);
    (header[2..4] == ETHERNET.to_le_bytes()).then_some(Device {
        name: find(NAME)?.to_vec(),
        mac: find(ADDRESS)?.try_into().ok()?,
        is_external: find(OTHER_NAMESPACE).is_some(),
        has_master: find(MASTER).is_some(),
    })
}

/// Sorted, and without the zeros of unused tunnel devices.
pub fn list_macs(devices: &[Device]) -> Vec<Mac> {
    let mut macs = Vec::from_iter(devices.iter().map(|it| it.mac).filter(|it| *it != [0; 6]));
    macs.sort_unstable();
    macs.dedup();
    macs
}
