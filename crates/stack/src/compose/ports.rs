//! The ports that a service names in `ports` and `expose`.

use std::net::IpAddr;
use std::ops::RangeInclusive;

use banquet_system::text::unquoted;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::model::items;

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
}

pub(super) fn read_ports(service: &Value) -> Vec<Port> {
    let mapped = items(&service["ports"]).filter(|it| it["protocol"] != "sctp");
    let mut ports = Vec::from_iter(mapped.filter_map(|it| {
        Some(Port {
            target: it["target"].as_u64()?.try_into().ok()?,
            is_udp: it["protocol"] == "udp",
            host_ports: parse_range(&unquoted(&it["published"])),
            host_address: it["host_ip"].as_str().and_then(|it| it.parse().ok()),
        })
    }));
    let exposed = items(&service["expose"])
        .filter_map(|it| parse_range(unquoted(it).trim_end_matches("/tcp")));
    ports.extend(exposed.flatten().map(|target| Port {
        target,
        is_udp: false,
        host_ports: None,
        host_address: None,
    }));
    ports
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
        let ports = read_ports(&json!({
            "ports": [{"target": 80, "published": "8000-8002"}, {"target": 81, "published": "0"}],
            "expose": [1, "2-3/tcp", "4/udp"],
        }));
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
