//! What every member of a cluster may know of the others.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};

/// Longest list of peers that goes into a variable, in bytes: Linux refuses to start a process
/// with one of 128 KiB.
pub(crate) const LONGEST_VARIABLE: usize = 100 * 1024;

/// A member of a cluster.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Peer {
    /// The suite of the instance (`web1`).
    pub suite: String,
    /// The suite and the platform in one name (`web1-centos-7`).
    pub instance: String,
    /// The platform of the instance (`centos-7`).
    pub platform: String,
    /// The driver that created the member (`docker`).
    pub driver: String,
    /// Address under which the others reach it, where known.
    #[serde(default)]
    pub address: Option<String>,
    /// Host name, where known.
    #[serde(default)]
    pub hostname: Option<String>,
    /// Roles of the suite.
    #[serde(default)]
    pub roles: Vec<String>,
}

impl Peer {
    /// Every name by which others may call this member, without repetition: its host name with and
    /// without the domain. `localhost` is everybody's own name.
    pub fn names(&self) -> Vec<&str> {
        let mut names = vec![self.suite.as_str()];
        let hostname = self.hostname.as_deref();
        let is_address = |name: &str| name.parse::<std::net::IpAddr>().is_ok();
        let short = hostname
            .filter(|name| !is_address(name))
            .and_then(|name| name.split('.').next());
        for name in [Some(self.instance.as_str()), hostname, short]
            .into_iter()
            .flatten()
        {
            let is_everybodys = name == "localhost" || name.starts_with("localhost.");
            if !name.is_empty() && !names.contains(&name) && !is_everybodys {
                names.push(name);
            }
        }
        names
    }
}

/// The living members of a cluster, by suite, in the order of the configuration. During `gossip`, an
/// address is known only if the driver chose it beforehand.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Peers(pub Vec<Peer>);

impl Peers {
    /// The member of suite `suite`.
    pub fn suite(&self, suite: &str) -> Option<&Peer> {
        self.0.iter().find(|peer| peer.suite == suite)
    }

    /// The facts of each member, by suite: the form in which configuration tools get it.
    pub fn by_suite(&self) -> Map<String, Value> {
        let peers = self.0.iter();
        peers
            .map(|peer| (peer.suite.clone(), json!(peer)))
            .collect()
    }

    /// Variables for the user's processes: `KITCHEN_PEERS` (JSON list, left out where it is
    /// too long for a variable) and `KITCHEN_<SUITE>_ADDRESS`, every character that is no letter or digit as `_`.
    pub fn environment(&self) -> BTreeMap<String, String> {
        let mut environment = BTreeMap::new();
        if self.0.is_empty() {
            return environment;
        }
        // Strings only: there is nothing that JSON could refuse.
        let list = serde_json::to_string(&self.0).unwrap_or_default();
        if list.len() <= LONGEST_VARIABLE {
            environment.insert("KITCHEN_PEERS".into(), list);
        }
        for peer in &self.0 {
            if let Some(address) = &peer.address {
                let suite: String = peer
                    .suite
                    .chars()
                    .map(|c| {
                        if c.is_ascii_alphanumeric() {
                            c.to_ascii_uppercase()
                        } else {
                            '_'
                        }
                    })
                    .collect();
                environment.insert(format!("KITCHEN_{suite}_ADDRESS"), address.clone());
            }
        }
        environment
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_host_name_counts_with_and_without_its_domain() {
        let names = |hostname: &str| {
            let peer = Peer {
                suite: "db".into(),
                instance: "db-debian".into(),
                hostname: Some(hostname.into()),
                ..Peer::default()
            };
            peer.names().join(" ")
        };
        assert_eq!(names("main.lab.test"), "db db-debian main.lab.test main");
        assert_eq!(names("db.lab.test"), "db db-debian db.lab.test");
        assert_eq!(names("10.0.0.2"), "db db-debian 10.0.0.2");
        assert_eq!(names("localhost.localdomain"), "db db-debian");
    }
}
