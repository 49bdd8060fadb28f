//! Measures whether the helper on the engine's machine reaches a container.
//!
//! That helper starts faster than one on the container's network, and takes no address there. But
//! its machine may have a firewall, or no route, as with a rootless engine or with macvlan.

use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use bollard::models::ContainerInspectResponse;

use crate::containers::container;
use crate::helper::Session;

/// The end of the helper's message for ECONNREFUSED.
const REFUSED: &str = "(os error 111)";

/// A refused connection alone is no proof, because a firewall or a VPN can refuse it too. The
/// helper's machine must also have learnt the container's MAC address.
pub async fn reaches(
    helper: Arc<Session>,
    found: &ContainerInspectResponse,
    closed_port: u16,
    timeout: Duration,
) -> bool {
    let address = container::address(found, None).and_then(|text| text.parse().ok());
    let (Some(address), Some(mac)) = (address, container::mac_address(found)) else {
        return false;
    };
    let target = SocketAddr::new(address, closed_port);
    let answer = helper.clone().connect(target, timeout).await;
    if !matches!(answer, Ok(Err(reason)) if reason.ends_with(REFUSED)) {
        return false;
    }
    let neighbours = helper.read_file("/proc/net/arp").await;
    neighbours.is_ok_and(|table| has_neighbour(&table, address, mac))
}

fn has_neighbour(table: &str, address: IpAddr, mac: &str) -> bool {
    table.lines().any(|line| {
        let columns: Vec<&str> = line.split_whitespace().collect();
        let [listed_address, _, _, listed_mac, ..] = columns[..] else {
            return false;
        };
        listed_address.parse() == Ok(address) && listed_mac.eq_ignore_ascii_case(mac)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn neighbour_needs_the_address_and_the_mac() {
        let table = "\
IP address       HW type     Flags       HW address            Mask     Device
172.18.0.2       0x1         0x2         02:42:ac:12:00:02     *        br-0123456789ab
172.18.0.3       0x1         0x0         00:00:00:00:00:00     *        br-0123456789ab
";
        let has = |address: &str, mac| has_neighbour(table, address.parse().unwrap(), mac);
        assert!(has("172.18.0.2", "02:42:AC:12:00:02"));
        assert!(!has("172.18.0.2", "02:42:ac:12:00:03"));
        assert!(!has("172.18.0.3", "02:42:ac:12:00:03"));
        assert!(!has("172.18.0.20", "02:42:ac:12:00:02"));
    }
}
