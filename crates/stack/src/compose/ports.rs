//! The ports that a service names in `ports` and `expose`.

use std::net::IpAddr;
use std::ops::RangeInclusive;

use banquet_system::text::unquoted;
use serde::{Deserialize, Serialize};

use super::model::Definition;

/// One port of a service.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Port {
    /// The port in the container.
    pub target: u16,
    /// False for TCP.
    pub is_udp: bool,
    /// The host ports from which its replicas take one each. None if the file fixes none.
    pub host_ports: Option<RangeInclusive<u16>>,
    /// The address of the host, if the file names one.
    pub host_address: Option<IpAddr>,
    /// Whether it is in `ports`, and not only in `expose`.
    #[serde(default)]
    pub is_mapped: bool,
}

impl Port {
    /// The host port that both need, if neither has a choice.
    pub fn find_clash(&self, other: &Self) -> Option<u16> {
        let range = self.host_ports.as_ref().filter(|range| range.len() == 1)?;
        let [own_address, other_address] = [self, other].map(|port| {
            port.host_address
                .filter(|address| !address.is_unspecified())
        });
        let is_apart = own_address
            .zip(other_address)
            .is_some_and(|(one, other)| one != other);
        (self.host_ports == other.host_ports && self.is_udp == other.is_udp && !is_apart)
            .then_some(*range.start())
    }
}

pub(super) fn read_ports(service: &Definition) -> Vec<Port> {
    let mapped = service.ports.iter().filter(|port| port.protocol != "sctp");
    let mapped = mapped.map(|port| Port {
        target: port.target,
        is_udp: port.protocol == "udp",
        host_ports: parse_range(&unquoted(&port.published)),
        host_address: port.host_ip.as_ref().and_then(|text| text.parse().ok()),
        is_mapped: true,
    });
    let ranges = service
        .expose
        .iter()
        .filter_map(|range| parse_range(unquoted(range).trim_end_matches("/tcp")));
    let exposed = ranges.flatten().map(|target| Port {
        target,
        is_udp: false,
        host_ports: None,
        host_address: None,
        is_mapped: false,
    });
    mapped.chain(exposed).collect()
}

/// Port 0 stands for any free one.
fn parse_range(text: &str) -> Option<RangeInclusive<u16>> {
    let (first, last) = text.split_once('-').unwrap_or((text, text));
    Some(first.parse().ok().filter(|it| *it > 0)?..=last.parse().ok()?)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn reads_ranges_and_ports_without_a_host_port() {
        let service = serde_json::from_value(json!({
            "ports": [{"target": 80, "published": "8000-8002"}, {"target": 81, "published": "0"}],
            "expose": [1, "2-3/tcp", "4/udp"],
        }));
        let ports = read_ports(&service.unwrap());
        let found = Vec::from_iter(ports.into_iter().map(|it| (it.target, it.host_ports)));
        assert_eq!(
            found,
            [
                (80, Some(8000..=8002)),
                (81, None),
                (1, None),
                (2, None),
                (3, None)
            ]
        );
    }
}
