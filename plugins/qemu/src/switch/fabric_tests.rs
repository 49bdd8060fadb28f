//! The faults and the guard, on frames that the tests build.

use std::collections::BTreeSet;
use std::net::{IpAddr, Ipv4Addr, SocketAddrV4};
use std::time::{Duration, Instant};

use banquet_sdk::{Delay, Filter, Links};
use etherparse::PacketBuilder;
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};
use serde_json::{Value, json};

use super::fabric::{Delivery, Destination, Fabric};
use super::guard::Guard;
use super::packet::{Content, Frame, Packet, Transport};
use crate::network::addresses::{GATEWAY, member_mac, uplink_mac};
use crate::network::protocol::{Faults, Wiring};

const A: Ipv4Addr = Ipv4Addr::new(10, 78, 0, 10);
const B: Ipv4Addr = Ipv4Addr::new(10, 78, 0, 11);
const C: Ipv4Addr = Ipv4Addr::new(10, 78, 0, 12);
const WORKSTATION: Ipv4Addr = Ipv4Addr::new(192, 0, 2, 7);

/// Three members that have each sent a frame. Only A has faults and the setting `internet`.
fn fabric(faults: &Faults, internet: &Value) -> Fabric {
    let guard = Guard::new(|address| address != WORKSTATION);
    let mut fabric = Fabric::new(guard, StdRng::seed_from_u64(1));
    for address in [A, B, C] {
        let (faults, internet) = match address {
            A => (faults.clone(), internet.clone()),
            _ => (Faults::default(), json!(false)),
        };
        let wiring = Wiring {
            generation: 1,
            address,
            internet: serde_json::from_value(internet).unwrap(),
        };
        fabric.configure(&wiring, faults, Instant::now());
        fabric.route_from_guest(address, &udp(address, "10.78.0.1:9", 1), Instant::now());
    }
    fabric
}

fn with_links(links: Links) -> Fabric {
    let limits = Vec::new();
    fabric(&Faults { links, limits }, &json!(true))
}

fn towards_b(filter: Filter) -> Fabric {
    with_links(Links {
        peers: vec![B.into()],
        filters: vec![filter],
        ..Links::default()
    })
}

fn ip(from: Ipv4Addr, to: Ipv4Addr) -> etherparse::PacketBuilderStep<etherparse::IpHeaders> {
    let is_member = [A, B, C].contains(&to);
    let mac = if is_member {
        member_mac(to)
    } else {
        uplink_mac(GATEWAY)
    };
    PacketBuilder::ethernet2(member_mac(from), mac).ipv4(from.octets(), to.octets(), 64)
}

fn udp(from: Ipv4Addr, to: &str, length: usize) -> Vec<u8> {
    let (to, mut frame) = (to.parse::<SocketAddrV4>().unwrap(), Vec::new());
    let builder = ip(from, *to.ip()).udp(4000, to.port());
    builder.write_to_vec(&mut frame, &vec![7; length]).unwrap();
    frame
}

fn syn(from: Ipv4Addr, to: &str) -> Vec<u8> {
    let (to, mut frame) = (to.parse::<SocketAddrV4>().unwrap(), Vec::new());
    let builder = ip(from, *to.ip()).tcp(4000, to.port(), 500, 1000).syn();
    builder.write_to_vec(&mut frame, &[]).unwrap();
    frame
}

fn send(fabric: &mut Fabric, from: Ipv4Addr, frame: &[u8], times: usize) -> Vec<Delivery> {
    let now = Instant::now();
    (0..times)
        .flat_map(|_| fabric.route_from_guest(from, frame, now))
        .collect()
}

fn destinations(fabric: &mut Fabric, from: Ipv4Addr, frame: &[u8]) -> Vec<Destination> {
    send(fabric, from, frame, 1)
        .iter()
        .map(|it| it.destination)
        .collect()
}

#[test]
fn a_cut_blocks_both_directions_and_no_other_pair() {
    let mut fabric = with_links(Links {
        cut: vec![B.into()],
        ..Links::default()
    });
    assert_eq!(destinations(&mut fabric, A, &udp(A, "10.78.0.11:9", 1)), []);
    assert_eq!(destinations(&mut fabric, B, &udp(B, "10.78.0.10:9", 1)), []);
    let to_c = destinations(&mut fabric, A, &udp(A, "10.78.0.12:9", 1));
    assert_eq!(to_c, [Destination::Guest(C)]);
    let mut broadcast = udp(B, "10.78.0.255:9", 1);
    broadcast[..6].fill(0xff);
    assert_eq!(
        destinations(&mut fabric, B, &broadcast),
        [Destination::Guest(C)]
    );
}

#[test]
fn a_one_way_loss_takes_its_share_of_incoming_packets_only() {
    let mut fabric = towards_b(Filter::Lose(B.into(), 30.0));
    let arrived = send(&mut fabric, B, &udp(B, "10.78.0.10:9", 1), 1000).len();
    assert!((650..750).contains(&arrived), "{arrived}");
    assert_eq!(
        send(&mut fabric, A, &udp(A, "10.78.0.11:9", 1), 100).len(),
        100
    );
}

#[test]
fn a_delay_stays_within_its_jitter_and_spares_other_members() {
    let milliseconds = Duration::from_millis;
    let mut fabric = with_links(Links {
        peers: vec![B.into()],
        delay: Some(Delay {
            by: milliseconds(100),
            jitter: milliseconds(20),
        }),
        ..Links::default()
    });
    let sent = send(&mut fabric, A, &udp(A, "10.78.0.11:9", 1), 500);
    let delays: BTreeSet<_> = sent.iter().map(|it| it.delay.as_millis()).collect();
    assert_eq!((delays.first(), delays.last()), (Some(&80), Some(&119)));
    assert!(
        send(&mut fabric, A, &udp(A, "10.78.0.12:9", 1), 1)[0]
            .delay
            .is_zero()
    );
}

#[test]
fn duplicate_reorder_and_corrupt_take_their_shares() {
    let frame = udp(A, "10.78.0.11:9", 50);
    let sent = |filter| send(&mut towards_b(filter), A, &frame, 1000);
    let duplicates = sent(Filter::Duplicate(25.0)).len() - 1000;
    let overtaking = sent(Filter::Reorder(25.0))
        .iter()
        .filter(|it| it.delay.is_zero())
        .count();
    let corrupted = sent(Filter::Corrupt(25.0))
        .iter()
        .filter(|it| it.bytes != frame)
        .count();
    for count in [duplicates, overtaking, corrupted] {
        assert!(
            (200..300).contains(&count),
            "{duplicates} {overtaking} {corrupted}"
        );
    }
}

#[test]
fn reset_answers_the_sender_on_either_side() {
    let mut fabric = towards_b(Filter::Reset(B.into()));
    for (from, to) in [(A, "10.78.0.11:80"), (B, "10.78.0.10:80")] {
        let answers = send(&mut fabric, from, &syn(from, to), 1);
        assert_eq!(
            (answers.len(), answers[0].destination),
            (1, Destination::Guest(from))
        );
        let content = Frame::parse(&answers[0].bytes).unwrap().content;
        let Content::Ip(Packet {
            transport: Transport::Tcp(tcp),
            ..
        }) = content
        else {
            panic!("{content:?}");
        };
        assert_eq!((tcp.is_reset, tcp.acknowledgment), (true, Some(501)));
    }
}

#[test]
fn a_limit_passes_its_burst_and_then_its_rate() {
    let limits = vec![([IpAddr::from(B)].into(), 100_000)];
    let links = Links::default();
    let mut fabric = fabric(&Faults { links, limits }, &json!(false));
    let (frame, start) = (udp(A, "10.78.0.11:9", 958), Instant::now());
    let mut passed_at = |now| {
        (0..500)
            .flat_map(|_| fabric.route_from_guest(A, &frame, now))
            .count()
    };
    assert_eq!(passed_at(start), 165);
    assert_eq!(passed_at(start + Duration::from_secs(1)), 100);
}

#[test]
fn the_dns_fault_also_blocks_the_name_server_of_the_uplink() {
    let question = udp(A, "10.78.0.2:53", 20);
    let healthy = destinations(&mut with_links(Links::default()), A, &question);
    assert_eq!(healthy, [Destination::Uplink(A)]);
    assert_eq!(destinations(&mut towards_b(Filter::Dns), A, &question), []);
}

#[test]
fn the_guard_passes_only_what_the_setting_internet_allows() {
    let allow = json!({"allow": ["127.0.0.1:8080", "192.0.2.7:22"]});
    for (target, off, on, allowed) in [
        ("198.51.100.1:443", false, true, true),
        ("10.78.0.2:53", false, true, true),
        ("10.78.0.1:8080", false, false, true),
        ("192.0.2.7:22", false, false, true),
        ("10.78.0.1:8081", false, false, false),
        ("10.78.0.2:80", false, false, false),
        ("10.78.0.99:8080", false, false, false),
        ("192.0.2.7:23", false, false, false),
        ("127.0.0.2:8080", false, false, false),
        ("0.0.0.0:8080", false, false, false),
        ("169.254.169.254:80", false, false, false),
        ("255.255.255.255:8080", false, false, false),
    ] {
        for (internet, passes) in [(&json!(false), off), (&json!(true), on), (&allow, allowed)] {
            let mut fabric = fabric(&Faults::default(), internet);
            let expected = if passes {
                Destination::Uplink(A)
            } else {
                Destination::Guest(A)
            };
            for frame in [syn(A, target), udp(A, target, 1)] {
                assert_eq!(
                    destinations(&mut fabric, A, &frame),
                    [expected],
                    "{target} {internet}"
                );
            }
        }
    }
}

#[test]
fn fragments_do_not_pass_by_a_rule_for_one_port() {
    let mut fabric = fabric(&Faults::default(), &json!({"allow": ["127.0.0.1:8080"]}));
    let mut fragment = syn(A, "10.78.0.1:8080");
    // The flag "more fragments".
    fragment[20] = 0x20;
    assert_eq!(destinations(&mut fabric, A, &fragment), []);
}

#[test]
fn damaged_frames_neither_panic_nor_reach_the_uplink_of_another_member() {
    let (mut fabric, mut random) = (towards_b(Filter::Corrupt(100.0)), StdRng::seed_from_u64(2));
    for round in 0..5000 {
        let mut frame = syn(A, ["10.78.0.11:80", "10.78.0.1:80"][round % 2]);
        let index = random.random_range(0..frame.len());
        frame[index] = random.random();
        frame.truncate(random.random_range(0..80));
        let reached = destinations(&mut fabric, A, &frame);
        assert!(!reached.contains(&Destination::Uplink(B)));
    }
}
