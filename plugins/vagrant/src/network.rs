//! Addresses of the members of a cluster, chosen before anything boots.

use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;

use banquet_sdk::{Context, Error, Identity, Peer, Peers, Result};
use banquet_system::os;
use serde::{Deserialize, Serialize};

use crate::labels;
use crate::settings::{ClusterNetwork, Settings};
use crate::subnet::Subnet;

/// The first member's number in the network; those below are routers' and the workstation's.
const FIRST: u8 = 10;
const LAST: u8 = 250;
/// VirtualBox's own default, in which most Vagrantfiles have their fixed addresses.
const POPULAR: Subnet = Subnet([192, 168, 56]);
/// How the names of the providers' own bridges begin.
const PROVIDER_BRIDGES: [&str; 4] = ["vboxnet", "virbr", "vmnet", "vnic"];

impl From<Subnet> for String {
    fn from(subnet: Subnet) -> Self {
        subnet.to_string()
    }
}

/// What the members of a cluster share.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Network {
    pub subnet: Subnet,
    /// Its name, where it is made beforehand (provider docker).
    pub name: String,
    /// Whether it was made beforehand, or was about to be.
    pub made: bool,
    /// Whether the subnet may be changed for another: it was chosen, and nobody lives in it.
    pub free: bool,
    /// Members by instance.
    pub hosts: BTreeMap<String, Host>,
}

/// A member's place in the network.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Host {
    /// Last part of its address.
    pub number: u8,
    /// What the others call it.
    pub names: Vec<String>,
}

impl Network {
    /// A network for the cluster of `identity`; none where the provider or the section has none.
    /// `leased` has the addresses of other clusters.
    pub fn choose(
        settings: &Settings,
        identity: &Identity,
        leased: &BTreeSet<Ipv4Addr>,
    ) -> Option<Self> {
        identity.cluster.as_ref()?;
        let subnet = match settings.cluster_network {
            ClusterNetwork::None => return None,
            ClusterNetwork::Given(subnet) => subnet,
            ClusterNetwork::Chosen => {
                let all = candidates(&settings.provider(), identity);
                least_used(&all, &routes(os::networks()), leased)?
            }
        };
        Some(Self {
            subnet,
            name: labels::name(identity.group(), identity),
            made: false,
            free: settings.cluster_network == ClusterNetwork::Chosen,
            hosts: BTreeMap::new(),
        })
    }

    /// The subnets to try, this one first.
    pub fn alternatives(&self, settings: &Settings, identity: &Identity) -> Vec<Subnet> {
        let mut all = vec![self.subnet];
        if self.free {
            let others = candidates(&settings.provider(), identity).into_iter();
            all.extend(others.filter(|it| *it != self.subnet));
        }
        all
    }

    /// Gives every peer a place, in the order of the configuration; who has one keeps it.
    /// Addresses in `leased` are skipped.
    pub fn seat(
        &mut self,
        peers: &Peers,
        cx: &Context,
        host_name: Option<&str>,
        leased: &BTreeSet<Ipv4Addr>,
    ) -> Result<()> {
        let own = Peer {
            suite: cx.identity.suite.clone(),
            instance: cx.identity.instance.clone(),
            hostname: host_name.map(str::to_owned),
            ..Peer::default()
        };
        let others = peers.0.iter().filter(|peer| peer.instance != own.instance);
        // A member that is known by itself alone is the first.
        let mut all: Vec<&Peer> = others.collect();
        let at = peers
            .0
            .iter()
            .position(|peer| peer.instance == own.instance);
        all.insert(at.unwrap_or(all.len()), &own);
        for peer in all {
            let names = || peer.names().into_iter().map(str::to_owned).collect();
            let number = match self.hosts.get(&peer.instance) {
                Some(host) => host.number,
                None => self.vacant(leased)?,
            };
            let host = self
                .hosts
                .entry(peer.instance.clone())
                .or_insert_with(|| Host {
                    number,
                    names: names(),
                });
            if peer.instance == own.instance {
                host.names = names();
            }
        }
        Ok(())
    }

    fn vacant(&self, leased: &BTreeSet<Ipv4Addr>) -> Result<u8> {
        let taken = |number: &u8| {
            leased.contains(&self.subnet.address(*number))
                || self.hosts.values().any(|host| host.number == *number)
        };
        (FIRST..=LAST).find(|number| !taken(number)).ok_or_else(|| {
            Error::machine(format!(
                "give the machine an address: {} is full",
                self.subnet
            ))
        })
    }

    /// The addresses of all members.
    pub fn addresses(&self) -> impl Iterator<Item = Ipv4Addr> {
        let hosts = self.hosts.values();
        hosts.map(|host| self.subnet.address(host.number))
    }

    /// None until the member has a number in this network.
    pub fn address(&self, instance: &str) -> Option<Ipv4Addr> {
        Some(self.subnet.address(self.hosts.get(instance)?.number))
    }
}

/// Subnets that a provider can use, in an order that differs between clusters and runs. VirtualBox
/// allows no others for networks with the workstation (its manual, "Host-Only Networking").
fn candidates(provider: &str, identity: &Identity) -> Vec<Subnet> {
    let all: Vec<Subnet> = match provider {
        // Vagrant cannot make networks of Hyper-V.
        "hyperv" => Vec::new(),
        "virtualbox" => (56..64).map(|c| Subnet([192, 168, c])).collect(),
        "docker" => (0..=255).map(|c| Subnet([10, 213, c])).collect(),
        _ => (0..=255).map(|c| Subnet([10, 214, c])).collect(),
    };
    let hash = labels::hash(&[&identity.project, identity.group(), &identity.run]);
    let start = usize::from(hash[0]) % all.len().max(1);
    all[start..].iter().chain(&all[..start]).copied().collect()
}

/// The best of `candidates`, the first among equals. Sharing a subnet with known addresses is safe,
/// so it is better than sharing it with machines that have no lease.
fn least_used(
    candidates: &[Subnet],
    routes: &[Route],
    leased: &BTreeSet<Ipv4Addr>,
) -> Option<Subnet> {
    candidates.iter().copied().min_by_key(|subnet| {
        let has_route = |kind| {
            let mut routes = routes.iter();
            routes.any(|it| it.kind == kind && subnet.overlaps(it.network, it.mask))
        };
        let leases = leased.iter().filter(|it| subnet.contains(**it)).count();
        let has_strangers = leases == 0 && has_route(RouteKind::BusyBridge);
        let is_foreign = has_route(RouteKind::Foreign);
        (is_foreign, has_strangers, leases, *subnet == POPULAR)
    })
}

/// A route of the workstation.
#[derive(Debug, PartialEq, Eq)]
struct Route {
    network: u32,
    mask: u32,
    kind: RouteKind,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum RouteKind {
    /// It does not belong to a provider.
    Foreign,
    /// A provider's bridge to which a machine is attached.
    BusyBridge,
}

/// Vagrant leaves the bridges of destroyed machines behind and reuses them, so idle ones are left
/// out.
fn routes(networks: Vec<os::Network>) -> Vec<Route> {
    let routes = networks.into_iter().filter_map(|found| {
        let kind = if PROVIDER_BRIDGES
            .iter()
            .any(|it| found.interface.starts_with(it))
        {
            found.has_carrier.then_some(RouteKind::BusyBridge)?
        } else {
            RouteKind::Foreign
        };
        Some(Route {
            network: found.address,
            mask: found.mask,
            kind,
        })
    });
    routes.collect()
}

#[cfg(test)]
mod tests {
    use banquet_sdk_testing::settings as section;
    use serde_json::json;

    use super::*;
    use crate::for_tests::{cx, in_cluster};

    fn routes(table: &str, is_busy: impl Fn(&str) -> bool) -> Vec<Route> {
        let parsed = banquet_system::procfs::parse_routes(table);
        let networks = parsed.map(|(interface, address, mask)| os::Network {
            interface: interface.into(),
            address,
            mask,
            has_carrier: is_busy(interface),
        });
        super::routes(networks.collect())
    }

    const NONE: &BTreeSet<Ipv4Addr> = &BTreeSet::new();

    fn chosen(values: serde_json::Value) -> Option<Network> {
        let cx = in_cluster(section(values));
        Network::choose(&Settings::of(&cx).unwrap(), &cx.identity, NONE)
    }

    #[test]
    fn every_member_has_an_address_before_it_is_there_and_keeps_it() {
        let cx = in_cluster(section(json!({"cluster_network": "10.1.2.0/24"})));
        let mut network = Network::choose(&Settings::of(&cx).unwrap(), &cx.identity, NONE).unwrap();
        let peer = |suite: &str| Peer {
            suite: suite.into(),
            instance: format!("{suite}-linux"),
            ..Peer::default()
        };
        network
            .seat(
                &Peers(vec![peer("db"), peer("web")]),
                &cx,
                Some("w.x"),
                NONE,
            )
            .unwrap();
        assert_eq!(
            network.address("db-linux").unwrap().to_string(),
            "10.1.2.10"
        );
        assert_eq!(
            network.address("web-linux").unwrap().to_string(),
            "10.1.2.11"
        );
        assert_eq!(
            network.hosts["web-linux"].names,
            ["web", "web-linux", "w.x", "w"]
        );
        let later = Peers(vec![peer("new"), peer("db"), peer("web")]);
        network.seat(&later, &cx, None, NONE).unwrap();
        assert_eq!(
            network.address("db-linux").unwrap().to_string(),
            "10.1.2.10"
        );
        assert_eq!(
            network.address("new-linux").unwrap().to_string(),
            "10.1.2.12"
        );
        assert_eq!(network.address("other"), None);
    }

    #[test]
    fn a_full_network_says_so() {
        let cx = in_cluster(section(json!({"cluster_network": "10.1.2.0/24"})));
        let mut network = Network::choose(&Settings::of(&cx).unwrap(), &cx.identity, NONE).unwrap();
        let many = (0..=255).map(|i| Peer {
            instance: format!("i{i}"),
            ..Peer::default()
        });
        let error = network
            .seat(&Peers(many.collect()), &cx, None, NONE)
            .unwrap_err();
        assert!(error.message.contains("10.1.2.0/24 is full"), "{error}");
    }

    #[test]
    fn who_has_a_network_and_where() {
        assert!(chosen(json!({"provider": "hyperv"})).is_none());
        assert!(chosen(json!({"cluster_network": false})).is_none());
        let alone = cx(section(json!({})));
        assert!(Network::choose(&Settings::of(&alone).unwrap(), &alone.identity, NONE).is_none());
        let network = chosen(json!({"provider": "virtualbox"})).unwrap();
        assert!(
            network.subnet.to_string().starts_with("192.168."),
            "{network:?}"
        );
    }

    #[test]
    fn runs_begin_with_different_subnets() {
        let mut cx = in_cluster(section(json!({})));
        let starts: BTreeSet<String> = (0..20)
            .map(|run| {
                cx.identity.run = run.to_string();
                candidates("docker", &cx.identity)[0].to_string()
            })
            .collect();
        assert!(starts.len() > 5, "{starts:?}");
        assert_eq!(candidates("docker", &cx.identity).len(), 256);
    }

    #[test]
    fn a_given_network_has_no_alternative() {
        let cx = in_cluster(section(json!({"cluster_network": "10.1.2.0/24"})));
        let settings = Settings::of(&cx).unwrap();
        let mut network = Network::choose(&settings, &cx.identity, NONE).unwrap();
        assert_eq!(network.alternatives(&settings, &cx.identity).len(), 1);
        network.free = true;
        assert!(network.alternatives(&settings, &cx.identity).len() > 1);
    }

    #[test]
    fn subnets_with_routes_or_machines_are_chosen_last() {
        let table = "Iface Destination Gateway Flags RefCnt Use Metric Mask MTU Window IRTT\n\
            eth0 00000000 0100A8C0 0003 0 0 0 00000000 0 0 0\n\
            eth0 003CA8C0 00000000 0001 0 0 0 00FCFFFF 0 0 0\n\
            vboxnet1 0039A8C0 00000000 0001 0 0 0 00FFFFFF 0 0 0\n\
            vboxnet2 003AA8C0 00000000 0001 0 0 0 00FFFFFF 0 0 0\n\
            vboxnet3 003BA8C0 00000000 0001 0 0 0 00FFFFFF 0 0 0\n";
        let routes = routes(table, |name| name != "vboxnet3");
        let leased = BTreeSet::from([Ipv4Addr::new(192, 168, 58, 10)]);
        let mut left: Vec<Subnet> = (56..62).map(|c| Subnet([192, 168, c])).collect();
        let mut order = Vec::new();
        while let Some(best) = least_used(&left, &routes, &leased) {
            left.retain(|it| *it != best);
            order.push(best.0[2]);
        }
        assert_eq!(order, [59, 56, 58, 57, 60, 61]);
    }
}
