//! Knows which member has each address, and which one had it before it moved.

use std::collections::HashMap;
use std::net::IpAddr;

#[derive(Default)]
pub(super) struct Addresses {
    /// The member that last had each address.
    owners: HashMap<IpAddr, String>,
    /// By member.
    current: HashMap<String, Vec<IpAddr>>,
    former_owners: HashMap<IpAddr, String>,
}

impl Addresses {
    /// `addresses` are all that `member` has now.
    pub fn assign(&mut self, member: &str, addresses: &[IpAddr]) {
        let addresses: Vec<IpAddr> = addresses.iter().map(IpAddr::to_canonical).collect();
        let earlier = self.current.insert(member.into(), addresses.clone());
        for address in earlier.into_iter().flatten() {
            if !addresses.contains(&address) {
                self.former_owners.insert(address, member.into());
            }
        }
        for address in addresses {
            self.owners.insert(address, member.into());
            if self.find_former_owner(address) == Some(member) {
                self.former_owners.remove(&address);
            }
        }
    }

    pub fn find_owner(&self, address: IpAddr) -> Option<&str> {
        self.owners.get(&address.to_canonical()).map(String::as_str)
    }

    /// The member that has left `address` for another one.
    pub fn find_former_owner(&self, address: IpAddr) -> Option<&str> {
        let owner = self.former_owners.get(&address.to_canonical());
        owner.map(String::as_str)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn address_is_former_until_its_member_gets_it_back() {
        let [first, second] = [1, 2].map(|host| IpAddr::from([192, 0, 2, host]));
        let mut addresses = Addresses::default();
        addresses.assign("db", &[first]);
        addresses.assign("db", &[second]);
        addresses.assign("web", &[first]);
        assert_eq!(addresses.find_former_owner(first), Some("db"));
        assert_eq!(addresses.find_owner(first), Some("web"));
        addresses.assign("db", &[first]);
        assert_eq!(addresses.find_former_owner(first), None);
    }
}
