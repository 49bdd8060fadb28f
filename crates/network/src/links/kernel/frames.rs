//! The nftables table that cuts links. Its hooks see every frame of a device, also ARP.

use super::devices::{Device, list_macs};
use super::matching::{LINK_HEADER, compare_remote_mac, compare_source_mac};
use crate::links::rules::{Direction, Remote, Rule, Traffic};
use crate::netlink::nftables::{
    ACCEPT, DROP, EQUAL, Expressions, JUMP, NEW_TABLE, Table, UNEQUAL, compare, load, mask, number,
    verdict,
};
use crate::netlink::{CREATE, attribute, nested, text};

const NETDEV: u8 = 5;
const PRIORITY: i32 = -300;

pub const TABLE: Table = Table {
    name: "banquet_links",
    family: NETDEV,
    flags: 0,
};

/// The messages that create the table with hooks for `directions`. Empty if it would have no effect.
pub fn create(rules: &[Rule], devices: &[Device], directions: &[Direction]) -> Vec<u8> {
    if directions.is_empty() || !rules.iter().any(|it| it.traffic == Traffic::Frames) {
        return Vec::new();
    }
    let mut messages = TABLE.request(NEW_TABLE, CREATE, &[]);
    for &direction in directions {
        let (name, hook) = match direction {
            Direction::Incoming => ("received", 0),
            Direction::Outgoing => ("sent", 1),
        };
        let mut rules = rules.iter().filter(|it| it.direction == direction);
        let cuts = Vec::from_iter(rules.clone().flat_map(drop_frames));
        messages.extend(TABLE.chain(name, &[], &cuts));
        let is_isolated = rules.any(|it| it.traffic == Traffic::VirtualSource);
        for (index, device) in devices.iter().filter(|it| it.is_external).enumerate() {
            let mut own = Vec::new();
            if direction == Direction::Incoming && !device.has_master {
                own.extend(pass_ip_to_filter());
            }
            own.push(verdict(JUMP, Some(name)));
            if is_isolated && !device.has_master {
                own.extend(drop_virtual_sources(device, devices));
            }
            messages.extend(TABLE.chain(&format!("{name}_{index}"), &attach(device, hook), &own));
        }
    }
    messages
}

/// The filter drops these after the monitor has counted them. Only the receiver of a multicast can
/// count it for a link.
fn pass_ip_to_filter() -> [Expressions; 2] {
    [[0x08, 0x00], [0x86, 0xdd]].map(|ether_type| {
        [
            load(LINK_HEADER, 12, 2),
            compare(EQUAL, &ether_type),
            verdict(ACCEPT, None),
        ]
        .concat()
    })
}

fn drop_frames(rule: &Rule) -> Vec<Expressions> {
    let (Remote::Link { macs, .. }, Traffic::Frames) = (&rule.remote, rule.traffic) else {
        return Vec::new();
    };
    let encode = |mac| {
        [
            compare_remote_mac(rule.direction, EQUAL, mac),
            verdict(DROP, None),
        ]
        .concat()
    };
    macs.iter().map(encode).collect()
}

/// The peers cannot tell where a frame comes from if its source is new, or is a virtual address that
/// several members share. A known address may still answer the workstation.
fn drop_virtual_sources(device: &Device, all: &[Device]) -> [Expressions; 2] {
    let is_new = list_macs(all)
        .iter()
        .flat_map(|mac| compare_source_mac(UNEQUAL, mac))
        .collect();
    let is_virtual_multicast = [
        compare_source_mac(UNEQUAL, &device.mac),
        load(LINK_HEADER, 0, 6),
        mask(&[1, 0, 0, 0, 0, 0]),
        compare(UNEQUAL, &[0; 6]),
    ];
    [is_new, is_virtual_multicast.concat()]
        .map(|condition: Expressions| [condition, verdict(DROP, None)].concat())
}

fn attach(device: &Device, hook: u32) -> Vec<u8> {
    let place = [
        number(1, hook),
        number(2, PRIORITY.cast_unsigned()),
        attribute(3, &device.name),
    ];
    [nested(4, &place), text(7, "filter")].concat()
}
