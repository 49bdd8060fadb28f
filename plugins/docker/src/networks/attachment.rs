//! One network of a container, as `docker run --network` names it.

use std::net::{Ipv4Addr, Ipv6Addr};

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Attachment {
    pub network: String,
    pub ip: Option<Ipv4Addr>,
    pub ip6: Option<Ipv6Addr>,
    pub aliases: Vec<String>,
}

impl Attachment {
    /// Reads `NAME` or `name=NAME,ip=…,ip6=…,alias=…`.
    pub fn parse(text: &str) -> Result<Self, String> {
        let mut parsed = Self::default();
        for field in text.split(',') {
            let (name, value) = field.split_once('=').unwrap_or(("name", field));
            let invalid = |_| format!("'{value}' is not an address");
            match name {
                "name" if parsed.network.is_empty() => parsed.network = value.into(),
                "ip" => parsed.ip = Some(value.parse().map_err(invalid)?),
                "ip6" => parsed.ip6 = Some(value.parse().map_err(invalid)?),
                "alias" => parsed.aliases.push(value.into()),
                _ => {
                    return Err(format!(
                        "'{text}': give one name, and any of ip, ip6 and alias"
                    ));
                }
            }
        }
        if parsed.network.is_empty() && !text.is_empty() {
            return Err(format!("'{text}' lacks the name of the network"));
        }
        Ok(parsed)
    }
}
