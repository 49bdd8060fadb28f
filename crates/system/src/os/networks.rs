//! The IPv4 networks that the workstation already reaches.

use if_addrs::IfAddr;

/// A network other than the default route.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Network {
    /// The name of the interface that leads there.
    pub interface: String,
    /// The first address.
    pub address: u32,
    /// The network mask.
    pub mask: u32,
    /// Whether something is attached to the interface.
    pub has_carrier: bool,
}

/// On Linux the routes, and elsewhere the networks of the interfaces.
pub fn networks() -> Vec<Network> {
    let Ok(table) = std::fs::read_to_string("/proc/net/route") else {
        return of_interfaces();
    };
    let routes = crate::procfs::parse_routes(&table).map(|(interface, address, mask)| {
        let carrier = std::fs::read_to_string(format!("/sys/class/net/{interface}/carrier"));
        Network {
            interface: interface.into(),
            address,
            mask,
            has_carrier: carrier.is_ok_and(|it| it.trim() == "1"),
        }
    });
    routes.collect()
}

fn of_interfaces() -> Vec<Network> {
    let interfaces = if_addrs::get_if_addrs().unwrap_or_default().into_iter();
    let networks = interfaces.filter_map(|interface| {
        let IfAddr::V4(own) = &interface.addr else {
            return None;
        };
        let mask = own.netmask.to_bits();
        (mask != 0).then(|| Network {
            address: own.ip.to_bits() & mask,
            mask,
            has_carrier: interface.is_oper_up(),
            interface: interface.name.clone(),
        })
    });
    networks.collect()
}

#[cfg(all(test, unix))]
mod tests {
    use super::*;

    #[test]
    fn the_interfaces_include_the_loopback_network() {
        let found = of_interfaces();
        let is_loopback = |it: &Network| (it.address, it.mask) == (0x7f00_0000, 0xff00_0000);
        assert!(found.iter().any(is_loopback), "{found:?}");
    }
}
