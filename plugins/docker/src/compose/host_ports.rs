//! Assigns the host ports of the file to members.
//!
//! The kitchen forwards most of them, which works wherever the engine is. The engine publishes those
//! that the kitchen cannot forward: UDP, and ports that need privileges.

use std::collections::HashSet;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};

use banquet_sdk::project_copy::{Publisher, ServicePort};
use banquet_stack::compose::Outline;
use banquet_stack::compose::model::PortMapping;
use banquet_system::os::ports::is_privileged;

/// Each member gets the first port of a range that no other has.
pub fn list_ports(outline: &Outline, publishes: bool) -> Vec<ServicePort> {
    let (mut ports, mut taken) = (Vec::new(), HashSet::new());
    for (service, member) in outline.members() {
        let has_own_network = service
            .network_mode
            .as_deref()
            .is_none_or(|it| !["host", "none"].contains(&it));
        for written in service.ports.iter().filter(|_| has_own_network) {
            let mut port = ServicePort {
                suite: member.into(),
                port: written.target,
                is_udp: written.is_udp,
                is_mapped: written.is_mapped,
                ..ServicePort::default()
            };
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

/// The ports of `member` that the engine publishes. It chooses a free one for UDP if the file fixes none.
pub fn list_published(member: &str, ports: &[ServicePort]) -> Vec<PortMapping> {
    let own = ports.iter().filter(|port| port.suite == member);
    let published = own.filter(|port| {
        port.publisher == Publisher::Driver || (port.is_udp && port.host.is_empty())
    });
    let describe = |port: &ServicePort| {
        let host = port.host.first();
        PortMapping {
            host_ip: Some(
                host.map_or(Ipv4Addr::LOCALHOST.into(), SocketAddr::ip)
                    .to_string(),
            ),
            target: port.port,
            published: host.map(|address| address.port().to_string()).into(),
            protocol: if port.is_udp { "udp" } else { "tcp" }.into(),
            ..PortMapping::default()
        }
    };
    published.map(describe).collect()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn replicas_share_a_range_and_the_engine_publishes_udp() {
        let model = banquet_stack::compose::Model::from_json(json!({"services": {
            "a": {"scale": 2, "ports": [{"target": 80, "published": "8000-8005", "host_ip": "0.0.0.0"}]},
            "b": {"ports": [{"target": 53, "published": "8000", "protocol": "udp"}]},
        }}));
        let ports = list_ports(&Outline::from_model(&model.unwrap()).unwrap(), true);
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
