//! Assigns the host ports of the file to members.
//!
//! The kitchen forwards most of them, which works wherever the engine is. The engine publishes those
//! that the kitchen cannot forward: UDP, and ports that need privileges.

use std::collections::HashSet;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};

use banquet_sdk::project_copy::{Publisher, ServicePort};
use banquet_stack::compose::Outline;
use banquet_system::os::ports::is_privileged;
use serde_json::{Value, json};

/// Each member gets the first port of a range that no other has.
pub fn list_ports(outline: &Outline, publishes: bool) -> Vec<ServicePort> {
    let (mut ports, mut taken) = (Vec::new(), HashSet::new());
    for (service, member) in outline.members() {
        let has_own_network = service
            .network_mode
            .as_deref()
            .is_none_or(|it| !["host", "none"].contains(&it));
        for written in service.ports.iter().filter(|_| has_own_network) {
            let mut port = ServicePort::default();
            (port.suite, port.port, port.is_udp) = (member.into(), written.target, written.is_udp);
            for number in written.host_ports.clone().into_iter().flatten() {
                let addresses = loopback_addresses(written.host_address)
                    .into_iter()
                    .map(|it| SocketAddr::new(it, number));
                port.host = addresses
                    .filter(|it| taken.insert((*it, written.is_udp)))
                    .collect();
                if !port.host.is_empty() {
                    break;
                }
            }
            port.publisher = match port.host.first().filter(|_| publishes) {
                Some(address)
                    if port.is_udp || is_privileged(Some(address.ip()), address.port()) =>
                {
                    Publisher::Driver
                }
                Some(_) => Publisher::Kitchen,
                None => Publisher::Nobody,
            };
            ports.push(port);
        }
    }
    ports
}

/// Adds the ports of the release with these `words` to those of other releases.
pub fn add_release(ports: &mut Vec<ServicePort>, added: Vec<ServicePort>, words: &[String]) {
    for mut port in added {
        let is_same = |other: &&mut ServicePort| {
            (&other.suite, other.port, other.is_udp, &other.host)
                == (&port.suite, port.port, port.is_udp, &port.host)
        };
        if let Some(known) = ports.iter_mut().find(is_same) {
            known.releases.push(words.into());
        } else {
            port.releases.push(words.into());
            ports.push(port);
        }
    }
}

/// `localhost` can mean either family, so a port of 127.0.0.1 needs that of ::1 too.
fn loopback_addresses(written: Option<IpAddr>) -> Vec<IpAddr> {
    match written {
        Some(address) if address.is_loopback() && address != Ipv4Addr::LOCALHOST => vec![address],
        _ => vec![Ipv4Addr::LOCALHOST.into(), Ipv6Addr::LOCALHOST.into()],
    }
}

/// Gives the definition of `member` the ports that the engine publishes.
pub fn add_published(service: &mut Value, member: &str, ports: &[ServicePort]) {
    let own = ports
        .iter()
        .filter(|it| it.suite == member && it.publisher == Publisher::Driver);
    let published = Vec::from_iter(own.filter_map(|it| {
        let (host, protocol) = (it.host.first()?, if it.is_udp { "udp" } else { "tcp" });
        Some(json!({"target": it.port, "host_ip": host.ip(), "published": host.port().to_string(), "protocol": protocol}))
    }));
    if !published.is_empty() {
        service["ports"] = published.into();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn replicas_share_a_range_and_the_engine_publishes_udp() {
        let outline = Outline::from_model(&json!({"services": {
            "a": {"scale": 2, "ports": [{"target": 80, "published": "8000-8005", "host_ip": "0.0.0.0"}]},
            "b": {"ports": [{"target": 53, "published": "8000", "protocol": "udp"}]},
        }}));
        let ports = list_ports(&outline.unwrap(), true);
        let found = Vec::from_iter(
            ports
                .iter()
                .map(|it| format!("{} {:?}", it.host[0], it.publisher)),
        );
        assert_eq!(
            found,
            [
                "127.0.0.1:8000 Kitchen",
                "127.0.0.1:8001 Kitchen",
                "127.0.0.1:8000 Driver"
            ]
        );
    }
}
