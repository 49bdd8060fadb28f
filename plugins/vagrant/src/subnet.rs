//! A private network of 256 addresses.

use std::fmt;
use std::net::Ipv4Addr;
use std::str::FromStr;

use banquet_sdk::Result;
use serde::{Deserialize, Serialize};

/// 256 addresses: `10.1.2.0/24`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct Subnet(pub [u8; 3]);

impl Subnet {
    /// Address number `host`.
    pub fn address(self, host: u8) -> Ipv4Addr {
        let [a, b, c] = self.0;
        Ipv4Addr::new(a, b, c, host)
    }

    pub(crate) fn contains(self, address: Ipv4Addr) -> bool {
        address.octets().starts_with(&self.0)
    }

    pub(crate) fn overlaps(self, network: u32, mask: u32) -> bool {
        let both = mask & 0xffff_ff00;
        u32::from(self.address(0)) & both == network & both
    }
}

impl fmt::Display for Subnet {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/24", self.address(0))
    }
}

impl FromStr for Subnet {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let address = text.strip_suffix(".0/24").map(|three| format!("{three}.0"));
        let address = address.and_then(|it| it.parse::<Ipv4Addr>().ok());
        let [a, b, c, _] = address
            .ok_or_else(|| format!("{text:?} is no network of the form 10.1.2.0/24"))?
            .octets();
        Ok(Self([a, b, c]))
    }
}

impl TryFrom<String> for Subnet {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        text.parse()
    }
}
