//! Rules that name the link to a peer, virtual Ethernet addresses, and members at a new address.

use std::net::Ipv4Addr;
use std::time::{Duration, Instant};

use banquet_network::internet::Internet;
use banquet_sdk::link_control::{Effect, PeerRule};
use banquet_sdk::{Delay, Links};
use etherparse::ArpOperation;

use super::fabric::Destination::{Guest, Uplink};
use super::fabric::Fabric;
use super::fabric_tests::{A, B, C, destinations, send, syn, udp, with_links};
use super::meter_tests::arp;
use super::packet::ETHERNET_HEADER;
use crate::network::addresses::{GATEWAY, Mac, member_mac};
use crate::network::protocol::{Faults, Wiring};

const FLOATING: Ipv4Addr = Ipv4Addr::new(10, 78, 0, 200);
const VIRTUAL_MAC: Mac = [0, 0, 0x5e, 0, 1, 1];
const BROADCAST: Mac = [0xff; 6];

fn configure(fabric: &mut Fabric, address: Ipv4Addr, former: &[Ipv4Addr], rules: Vec<PeerRule>) {
    let wiring = Wiring {
        generation: 1,
        address,
        former_addresses: former.to_vec(),
        internet: Internet::Off,
    };
    let faults = Faults {
        rules,
        ..Faults::default()
    };
    fabric.configure(&wiring, faults, Instant::now());
}

/// Only A has rules.
fn with_rules(rules: Vec<PeerRule>) -> Fabric {
    let mut fabric = with_links(Links::default());
    configure(&mut fabric, A, &[], rules);
    fabric
}

fn from_b(effect: Effect, ports: &[u16]) -> PeerRule {
    let mut rule = PeerRule::new(effect);
    (rule.addresses, rule.macs, rule.ports) = (vec![B.into()], vec![member_mac(B)], ports.to_vec());
    rule
}

fn cut_from_b() -> Fabric {
    let mut rules = vec![from_b(Effect::Cut, &[]); 2];
    rules[1].is_outgoing = true;
    with_rules(rules)
}

fn with_macs(mut frame: Vec<u8>, source: Mac, destination: Mac) -> Vec<u8> {
    frame[..12].copy_from_slice(&[destination, source].concat());
    frame
}

fn announce_virtual_mac(fabric: &mut Fabric, owner: Ipv4Addr) {
    let frame = with_macs(
        arp(FLOATING, FLOATING, ArpOperation::REQUEST),
        VIRTUAL_MAC,
        BROADCAST,
    );
    send(fabric, owner, &frame, 1);
}

#[test]
fn a_cut_stops_every_frame_between_two_ports_and_no_other() {
    let mut fabric = cut_from_b();
    let request = arp(FLOATING, C, ArpOperation::REQUEST);
    for content in [udp(FLOATING, "224.0.0.18:9", 1), request, vec![0x88; 60]] {
        for (from, to) in [(A, B), (B, A)] {
            let mut reached = |mac| {
                destinations(
                    &mut fabric,
                    from,
                    &with_macs(content.clone(), VIRTUAL_MAC, mac),
                )
            };
            assert_eq!(reached(member_mac(to)), []);
            for mac in [BROADCAST, [1, 0, 0x5e, 0, 0, 18], [2; 6], member_mac(C)] {
                assert_eq!(reached(mac), [Guest(C)], "{from} to {mac:?}");
            }
        }
    }
    let request = arp(A, GATEWAY, ArpOperation::REQUEST);
    assert_eq!(destinations(&mut fabric, A, &request), [Uplink(A)]);
}

#[test]
fn a_virtual_mac_leads_to_its_owner_on_the_side_of_the_sender() {
    let mut fabric = cut_from_b();
    let request = with_macs(udp(A, "10.78.0.200:9", 1), member_mac(A), VIRTUAL_MAC);
    for owner in [B, C, B] {
        announce_virtual_mac(&mut fabric, owner);
        assert_eq!(destinations(&mut fabric, A, &request), [Guest(C)]);
    }
    configure(&mut fabric, A, &[], Vec::new());
    assert_eq!(destinations(&mut fabric, A, &request), [Guest(B)]);
}

#[test]
fn an_incoming_disturbance_hits_one_link_and_port() {
    let by = Duration::from_millis(100);
    let delay = Delay {
        by,
        jitter: Duration::ZERO,
    };
    let effect = Effect::Disturb {
        delay,
        duplicate: 100.0,
        reorder: 0.0,
        corrupt: 0.0,
    };
    let mut fabric = with_rules(vec![from_b(effect, &[80])]);
    let mut delays = |from, to| {
        let sent = send(&mut fabric, from, &syn(FLOATING, to), 1);
        Vec::from_iter(sent.iter().map(|it| it.delay))
    };
    assert_eq!(delays(B, "10.78.0.10:80"), [by, by]);
    assert_eq!(delays(B, "10.78.0.10:81"), [Duration::ZERO]);
    assert_eq!(delays(C, "10.78.0.10:80"), [Duration::ZERO]);
    assert_eq!(delays(A, "10.78.0.11:80"), [Duration::ZERO]);
}

#[test]
fn a_rule_for_a_port_hits_the_first_fragment() {
    let mut fabric = with_rules(vec![from_b(Effect::Lose(100.0), &[9])]);
    let mut fragment = udp(B, "10.78.0.10:9", 64);
    // The flag "more fragments", and then an offset.
    fragment[20] = 0x20;
    assert_eq!(destinations(&mut fabric, B, &fragment), []);
    fragment[21] = 1;
    assert_eq!(destinations(&mut fabric, B, &fragment), [Guest(A)]);
}

#[test]
fn the_owner_of_a_virtual_mac_resets() {
    let mut fabric = with_rules(vec![from_b(Effect::Reset, &[])]);
    announce_virtual_mac(&mut fabric, A);
    let request = with_macs(syn(B, "10.78.0.200:80"), member_mac(B), VIRTUAL_MAC);
    assert_eq!(destinations(&mut fabric, B, &request), [Guest(B)]);
}

#[test]
fn a_member_that_moves_keeps_its_cut_and_gets_nothing_for_its_old_address() {
    let (mut fabric, moved) = (cut_from_b(), Ipv4Addr::new(10, 78, 0, 13));
    configure(&mut fabric, moved, &[B], Vec::new());
    let hello = with_macs(udp(moved, "10.78.0.255:9", 1), member_mac(B), BROADCAST);
    assert_eq!(destinations(&mut fabric, moved, &hello), [Guest(C)]);
    assert_eq!(destinations(&mut fabric, C, &syn(C, "10.78.0.11:80")), []);
    let request = with_macs(syn(C, "10.78.0.13:80"), member_mac(C), member_mac(B));
    assert_eq!(destinations(&mut fabric, C, &request), [Guest(moved)]);
    let probe = fabric
        .route_from_stack(&request[ETHERNET_HEADER..])
        .unwrap();
    assert_eq!(probe.bytes[..6], member_mac(B));

    // As after the restore of a snapshot.
    configure(&mut fabric, B, &[], Vec::new());
    send(&mut fabric, B, &hello, 1);
    assert_eq!(
        destinations(&mut fabric, C, &syn(C, "10.78.0.11:80")),
        [Guest(B)]
    );
}
