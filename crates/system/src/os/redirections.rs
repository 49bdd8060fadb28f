//! Where the connections of a command lead if it cannot have the host ports.

use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr};

use serde::{Deserialize, Serialize};

/// Loopback addresses that lead to other ports of 127.0.0.1, for one command and its descendants.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Redirections(BTreeMap<SocketAddr, u16>);

impl Redirections {
    /// The variable of a command that has them as JSON. The command itself does not get it.
    pub const VARIABLE: &str = "KITCHEN_REDIRECTED_PORTS";

    pub fn add(&mut self, address: SocketAddr, port: u16) {
        self.0.insert(address, port);
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The port to which a connection to `address` leads. The user's own project answers on every address of the
    /// workstation, so all of them count.
    pub fn find(&self, address: SocketAddr) -> Option<u16> {
        let address = SocketAddr::new(address.ip().to_canonical(), address.port());
        if let Some(port) = self.0.get(&address) {
            return Some(*port);
        }
        let mut entries = self.0.iter();
        let (_, port) = entries.find(|(listed, _)| listed.port() == address.port())?;
        is_own_address(address.ip()).then_some(*port)
    }
}

/// A successful `bind` would prove nothing: Wine allows any address, and so does Linux with `ip_nonlocal_bind`.
fn is_own_address(address: IpAddr) -> bool {
    if address.is_loopback() || address.is_unspecified() {
        return true;
    }
    let interfaces = if_addrs::get_if_addrs().unwrap_or_default();
    interfaces.iter().any(|interface| interface.ip() == address)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_addresses_of_the_workstation_are_redirected() {
        let mut redirections = Redirections::default();
        redirections.add("127.0.0.1:80".parse().unwrap(), 4711);
        let find = |address: &str| redirections.find(address.parse().unwrap());
        assert_eq!(find("[::ffff:127.0.0.1]:80"), Some(4711));
        assert_eq!(find("0.0.0.0:80"), Some(4711));
        assert_eq!(find("127.0.0.1:81"), None);
        assert_eq!(find("198.51.100.7:80"), None);
    }
}
