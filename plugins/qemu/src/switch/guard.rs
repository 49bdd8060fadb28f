//! Decides which packets of a guest reach its uplink, from where QEMU sends them on as the user.

use std::collections::HashMap;
use std::net::{IpAddr, Ipv4Addr, SocketAddrV4, UdpSocket};
use std::time::{Duration, Instant};

use banquet_network::internet::{Internet, is_local, within};

use super::packet::{Packet, Transport};
use crate::network::addresses::{GATEWAY, NAME_SERVER, NETWORK, PREFIX};

const DHCP_SERVER_PORT: u16 = 67;
const DNS_PORT: u16 = 53;
/// An address can become the workstation's own at any time.
const ANSWER_LIFETIME: Duration = Duration::from_secs(1);

pub struct Guard {
    is_other_host: fn(Ipv4Addr) -> bool,
    answers: HashMap<Ipv4Addr, bool>,
    cleared: Instant,
}

impl Guard {
    /// `is_other_host` says whether the workstation's routes lead to another machine for an address.
    pub fn new(is_other_host: fn(Ipv4Addr) -> bool) -> Self {
        Self {
            is_other_host,
            answers: HashMap::new(),
            cleared: Instant::now(),
        }
    }

    pub fn permits(&mut self, internet: &Internet, packet: &Packet, now: Instant) -> bool {
        let IpAddr::V4(address) = packet.destination else {
            return false;
        };
        // The workstation's connections come from the gateway. QEMU resets segments of any other.
        let is_answer = matches!(packet.transport, Transport::Tcp(tcp) if !tcp.is_syn || tcp.acknowledgment.is_some());
        if is_dhcp(packet) || (address == GATEWAY && is_answer) {
            return true;
        }
        let Internet::On(allowed) = internet else {
            return false;
        };
        // Fragments have no port, and pass only if every port would.
        let port = packet.destination_port().unwrap_or(0);
        let is_allowed = |address| {
            allowed
                .iter()
                .any(|it| it.contains(SocketAddrV4::new(address, port)))
        };
        match address {
            NAME_SERVER => port == DNS_PORT,
            GATEWAY => is_allowed(Ipv4Addr::LOCALHOST) || is_allowed(GATEWAY),
            // QEMU would take these for the workstation's loopback.
            _ if within(address, NETWORK, PREFIX) || address.is_broadcast() => false,
            _ => is_allowed(address) || (!is_local(address.into()) && self.is_beyond(address, now)),
        }
    }

    fn is_beyond(&mut self, address: Ipv4Addr, now: Instant) -> bool {
        if now.saturating_duration_since(self.cleared) > ANSWER_LIFETIME {
            self.answers.clear();
            self.cleared = now;
        }
        let ask = self.is_other_host;
        *self.answers.entry(address).or_insert_with(|| ask(address))
    }
}

pub fn is_dhcp(packet: &Packet) -> bool {
    let is_for_server = [GATEWAY, Ipv4Addr::BROADCAST]
        .map(IpAddr::from)
        .contains(&packet.destination);
    is_for_server
        && matches!(
            packet.transport,
            Transport::Udp {
                destination: DHCP_SERVER_PORT,
                ..
            }
        )
}

/// Asks the kernel without sending anything: connecting a UDP socket only selects a route. It fails for
/// a broadcast address, and for a source address that is not the workstation's own.
pub fn is_other_host(address: Ipv4Addr) -> bool {
    let connects_from = |source: Ipv4Addr| {
        let socket = UdpSocket::bind((source, 0));
        socket.and_then(|it| it.connect((address, 9))).is_ok()
    };
    connects_from(Ipv4Addr::UNSPECIFIED) && !connects_from(address)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn addresses_of_the_workstation_are_not_other_hosts() {
        assert!(!is_other_host(Ipv4Addr::LOCALHOST));
        assert!(!is_other_host(Ipv4Addr::new(127, 1, 2, 3)));
        let (route, example) = (
            UdpSocket::bind("0.0.0.0:0").unwrap(),
            Ipv4Addr::new(198, 51, 100, 1),
        );
        if route.connect((example, 9)).is_ok()
            && let IpAddr::V4(own) = route.local_addr().unwrap().ip()
        {
            assert!(!is_other_host(own), "{own}");
            assert!(is_other_host(example));
        }
    }
}
