//! Runs the shared test of effects on the fabric, with a clock that stands still.

use std::net::Ipv4Addr;
use std::time::Instant;

use banquet_network::internet::Internet;
use banquet_test_kit::network_faults::{
    self, Arrival, Family, Flow, Host, Network, check, scenarios,
};
use rand::SeedableRng;
use rand::rngs::StdRng;

use super::fabric::{Destination, Fabric};
use super::guard::Guard;
use super::packet::ETHERNET_HEADER;
use crate::network::addresses::member_mac;
use crate::network::protocol::{Faults, Wiring};

struct Switch {
    fabric: Fabric,
    now: Instant,
}

fn create_network() -> Switch {
    let mut switch = Switch {
        fabric: Fabric::new(Guard::new(|_| false), StdRng::seed_from_u64(1)),
        now: Instant::now(),
    };
    for host in Host::ALL {
        switch.set_faults(host, &network_faults::Faults::default());
    }
    switch
}

fn port_of(host: Host) -> Ipv4Addr {
    host.ipv4().into()
}

impl Network for Switch {
    fn mac_of(&self, host: Host) -> [u8; 6] {
        member_mac(port_of(host))
    }

    fn set_faults(&mut self, host: Host, faults: &network_faults::Faults) {
        let wiring = Wiring {
            generation: 1,
            address: port_of(host),
            former_addresses: Vec::new(),
            internet: Internet::Off,
        };
        let (links, limits) = (faults.links.clone(), faults.limits.clone());
        let rules = faults.peer_rules.clone();
        self.fabric.configure(
            &wiring,
            Faults {
                links,
                limits,
                rules,
            },
            self.now,
        );
    }

    fn send(&mut self, flow: Flow, packets: &[Vec<u8>]) -> Vec<Arrival> {
        let (from, to) = (port_of(flow.from), port_of(flow.to));
        let ether_type = match flow.family {
            Family::V4 => [0x08, 0x00],
            Family::V6 => [0x86, 0xdd],
        };
        let mut deliveries = Vec::new();
        for packet in packets {
            let frame = [&member_mac(to)[..], &member_mac(from), &ether_type, packet].concat();
            deliveries.extend(self.fabric.route_from_guest(from, &frame, self.now));
        }
        deliveries.sort_by_key(|delivery| delivery.delay);
        let arrivals = deliveries.iter().filter_map(|delivery| {
            let is_receiver =
                |host: &Host| delivery.destination == Destination::Guest(port_of(*host));
            Some(Arrival {
                host: [flow.from, flow.to].into_iter().find(is_receiver)?,
                segment: delivery.bytes[ETHERNET_HEADER + flow.family.header_length()..].to_vec(),
                elapsed: delivery.delay,
                is_prompt: delivery.delay.is_zero(),
            })
        });
        arrivals.collect()
    }
}

#[test]
fn switch_loses_packets() {
    check(&mut create_network(), &scenarios::losses());
}

#[test]
fn switch_filters_packets() {
    check(&mut create_network(), &scenarios::filters());
}

#[test]
fn switch_disturbs_packets() {
    check(&mut create_network(), &scenarios::queues());
}

#[test]
fn switch_singles_out_links_and_ports() {
    check(&mut create_network(), &scenarios::ports());
}
