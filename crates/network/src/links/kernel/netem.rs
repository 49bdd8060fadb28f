//! The queues that delay, duplicate, reorder and corrupt packets. On each interface a `prio` queue
//! sends the packets for the peers through `netem`. The numbers are those of `linux/pkt_sched.h`
//! and `linux/pkt_cls.h`.

use std::net::IpAddr;
use std::time::Duration;

use crate::links::rules::{Disturbance, QUEUE_PACKETS, Queue};
use crate::netlink::{
    CREATE, DUMP, EXCLUSIVE, attribute, error_codes, find_attribute, message, messages, text, word,
};

const NEW_QUEUE: u16 = 36;
const DELETE_QUEUE: u16 = 37;
const GET_QUEUE: u16 = 38;
const NEW_FILTER: u16 = 44;
const DELETE_FILTER: u16 = 45;

/// `NLM_F_REPLACE`.
const REPLACE: u16 = 0x100;
const QUEUE_HEADER: usize = 20;
const OPTIONS: u16 = 2;
const TICK: Duration = Duration::from_nanos(64);
/// `TCA_STATS_QUEUE` in `TCA_STATS2`, which begins with the number of waiting packets.
const QUEUE_STATISTICS: [u16; 2] = [7, 3];

/// `ETH_P_IP` and `ETH_P_IPV6` in `linux/if_ether.h`.
const IPV4: u16 = 0x0800;
const IPV6: u16 = 0x86dd;

const LOOPBACK: u32 = 1;
const ROOT: u32 = u32::MAX;
/// The handles `ba9:`, `ba9:1`, `ba9:4` and `ba8:`.
const PRIO: u32 = 0xba9 << 16;
const FAST_BAND: u32 = PRIO | 1;
const SLOW_BAND: u32 = PRIO | 4;
const NETEM: u32 = 0xba8 << 16;

/// The root queue of an interface.
pub struct Root {
    interface: u32,
    handle: u32,
}

pub fn list() -> Vec<u8> {
    message(GET_QUEUE, DUMP, &[&words(&[0; 5])])
}

/// Asks for both kinds of queue without their options, which fails and changes nothing.
pub fn probe() -> Vec<u8> {
    let place = words(&[0, LOOPBACK, PRIO, ROOT, 0]);
    let request = |kind| message(NEW_QUEUE, CREATE | EXCLUSIVE, &[&place, &text(1, kind)]);
    ["prio", "netem"].map(request).concat()
}

/// Whether the replies to [`probe`] refuse the options, and not the kinds.
pub fn is_available(replies: &[u8]) -> bool {
    let invalid_argument = 22;
    error_codes(replies).eq([invalid_argument; 2])
}

/// The root queues in the replies to [`list`], without that of the loopback interface.
pub fn roots(replies: &[u8]) -> Vec<Root> {
    let root = |(kind, body)| {
        let (interface, handle) = (word(body, 4)?, word(body, 8)?);
        let is_wanted = kind == NEW_QUEUE && word(body, 12)? == ROOT && interface != LOOPBACK;
        is_wanted.then_some(Root { interface, handle })
    };
    messages(replies).filter_map(root).collect()
}

/// The delay of a queue of ours that holds packets, in the replies to [`list`]. The kernel reports at most
/// about four minutes.
pub fn find_backlog(replies: &[u8]) -> Option<Duration> {
    messages(replies)
        .filter(|(kind, body)| *kind == NEW_QUEUE && word(body, 8) == Some(NETEM))
        .find_map(|(_, body)| {
            let attributes = body.get(QUEUE_HEADER..)?;
            let packets = word(find_attribute(attributes, &QUEUE_STATISTICS)?, 0)?;
            let ticks = word(find_attribute(attributes, &[OPTIONS])?, 0)?;
            (packets > 0).then(|| TICK * ticks)
        })
}

/// Removes our queues with the packets in them, and no other queues.
pub fn remove(roots: &[Root]) -> Vec<u8> {
    delete_on_our_roots(roots, DELETE_QUEUE, PRIO, ROOT)
}

/// Lets new packets bypass netem.
pub fn remove_filters(roots: &[Root]) -> Vec<u8> {
    delete_on_our_roots(roots, DELETE_FILTER, 0, PRIO)
}

fn delete_on_our_roots(roots: &[Root], kind: u16, handle: u32, parent: u32) -> Vec<u8> {
    let ours = roots.iter().filter(|root| root.handle == PRIO);
    ours.flat_map(|root| message(kind, 0, &[&words(&[0, root.interface, handle, parent, 0])]))
        .collect()
}

/// Adds our queues, or changes them in place, which keeps their packets.
pub fn set(roots: &[Root], queue: &Queue<'_>) -> Vec<u8> {
    let netem = netem_options(&queue.disturbance);
    let mut all = remove_filters(roots);
    for root in roots {
        let mut create = |kind, [handle, parent, info]: [u32; 3], name, options: &[u8]| {
            let place = words(&[0, root.interface, handle, parent, info]);
            let body = [&place[..], &text(1, name), &attribute(OPTIONS, options)];
            let mode = if handle == NETEM { REPLACE } else { EXCLUSIVE };
            all.extend(message(kind, CREATE | mode, &body));
        };
        if root.handle != PRIO {
            // Four bands, and all priorities go to the first.
            create(NEW_QUEUE, [PRIO, ROOT, 0], "prio", &words(&[4, 0, 0, 0, 0]));
        }
        create(NEW_QUEUE, [NETEM, SLOW_BAND, 0], "netem", &netem);
        for kind in &queue.exempt_types {
            // Preference 1 comes before those that the kernel chooses.
            let info = (1 << 16) | u32::from(IPV6.swap_bytes());
            create(NEW_FILTER, [0, PRIO, info], "u32", &encode_exemption(*kind));
        }
        for peer in queue.destinations {
            let (protocol, options) = filter_options(*peer);
            let info = protocol.swap_bytes().into();
            create(NEW_FILTER, [0, PRIO, info], "u32", &options);
        }
    }
    all
}

fn netem_options(disturbance: &Disturbance) -> Vec<u8> {
    let probability = |percent: f64| (percent / 100.0 * f64::from(u32::MAX)).round() as u32;
    let Disturbance {
        delay,
        duplicate,
        reorder,
        corrupt,
    } = *disturbance;
    let nanos = |time: Duration| i64::try_from(time.as_nanos()).unwrap_or(i64::MAX);
    let ticks = |time| u32::try_from(nanos(time) / nanos(TICK)).unwrap_or(u32::MAX);
    let (loss, gap) = (0, u32::from(reorder > 0.0));
    let (latency, jitter) = (ticks(delay.by), ticks(delay.jitter));
    let mut options = words(&[
        latency,
        QUEUE_PACKETS,
        loss,
        gap,
        probability(duplicate),
        jitter,
    ]);
    // A probability and its correlation. A changed queue would keep one that is left out.
    for (kind, percent) in [(3, reorder), (4, corrupt)] {
        options.extend(attribute(kind, &words(&[probability(percent), 0])));
    }
    options.extend(attribute(10, &nanos(delay.by).to_le_bytes()));
    options.extend(attribute(11, &nanos(delay.jitter).to_le_bytes()));
    options
}

/// The Ethernet protocol, and a filter that sends the packets for `peer` to the slow band.
fn filter_options(peer: IpAddr) -> (u16, Vec<u8>) {
    let (protocol, offset, bytes) = match peer {
        IpAddr::V4(address) => (IPV4, 16, address.octets().to_vec()),
        IpAddr::V6(address) => (IPV6, 24, address.octets().to_vec()),
    };
    let parts = bytes.chunks(4).zip((offset..).step_by(4));
    let keys: Vec<_> = parts
        .map(|(part, offset)| encode_key([0xff; 4], part, offset))
        .collect();
    (protocol, encode_filter(&keys, SLOW_BAND))
}

/// A filter that sends ICMPv6 messages of this type to the fast band.
fn encode_exemption(kind: u8) -> Vec<u8> {
    let is_icmpv6 = encode_key([0, 0, 0xff, 0], &[0, 0, 58, 0], 4);
    let has_type = encode_key([0xff, 0, 0, 0], &[kind, 0, 0, 0], 40);
    encode_filter(&[is_icmpv6, has_type], FAST_BAND)
}

/// Compares the four bytes at `offset` of the IP packet.
fn encode_key(mask: [u8; 4], value: &[u8], offset: u32) -> Vec<u8> {
    [&mask, value, &words(&[offset, 0])].concat()
}

fn encode_filter(keys: &[Vec<u8>], band: u32) -> Vec<u8> {
    let (terminal, count) = (1, keys.len() as u8);
    let selector = [&[terminal, 0, count][..], &[0; 13], &keys.concat()].concat();
    [attribute(1, &band.to_le_bytes()), attribute(5, &selector)].concat()
}

fn words(values: &[u32]) -> Vec<u8> {
    values
        .iter()
        .flat_map(|value| value.to_le_bytes())
        .collect()
}

#[cfg(test)]
mod tests {
    use crate::links::rules::{derive_rules, find_queue};
    use banquet_sdk::{Delay, Filter, Links};

    use super::*;

    fn hex(bytes: &[u8]) -> String {
        bytes.iter().map(|byte| format!("{byte:02x}")).collect()
    }

    /// The expected bytes are those that `tc` of iproute2 6.1 sends for the script's commands.
    #[test]
    fn options_are_those_that_tc_sends() {
        let links = Links {
            peers: vec![[10, 0, 0, 3].into(), "fd00::2".parse().unwrap()],
            delay: Some(Delay {
                by: Duration::from_millis(100),
                jitter: Duration::from_millis(5),
            }),
            filters: vec![
                Filter::Duplicate(5.0),
                Filter::Reorder(25.0),
                Filter::Corrupt(0.5),
            ],
            ..Links::default()
        };
        let root = Root {
            interface: 2,
            handle: 0,
        };
        let rules = derive_rules(&links, &[], &[]);
        let sent = hex(&set(&[root], &find_queue(&rules).unwrap()));
        for expected in [
            "0400000000000000000000000000000000000000",
            "84d71700a08601000000000001000000cdcccc0c2d3101000c00030000000040000000000c00040014ae470100000000",
            "080001000400a90b2400050001000100000000000000000000000000ffffffff0a0000031000000000000000",
            "5400050001000400000000000000000000000000fffffffffd0000001800000000000000",
            "ffffffff000000022400000000000000",
        ] {
            assert!(sent.contains(expected), "{expected} in {sent}");
        }
    }

    #[test]
    fn only_our_queues_are_removed() {
        let queue =
            |interface, handle| message(NEW_QUEUE, 0, &[&words(&[0, interface, handle, ROOT, 0])]);
        let roots = roots(&[queue(1, 0), queue(2, PRIO), queue(3, 0x8001 << 16)].concat());
        let removal = remove(&roots);
        let interfaces: Vec<_> = messages(&removal).map(|(_, body)| word(body, 4)).collect();
        assert_eq!(interfaces, [Some(2)]);
    }
}
