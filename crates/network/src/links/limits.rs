//! Groups rate limits by peer. [`Links`] has no field for that, so the context carries the groups.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::net::IpAddr;

use banquet_sdk::{Context, Filter, Links};

/// The variable of the context that has the addresses of each peer, as a JSON list of lists.
const PEER_ADDRESSES: &str = "KITCHEN_PEER_ADDRESSES";

/// The addresses of one peer, which share a rate in bytes a second in each direction.
pub type SharedLimit = (BTreeSet<IpAddr>, u64);

/// Notes in `cx` which addresses belong to the same peer, for [`shared_limits`].
pub fn share_limits(cx: &mut Context, links: &Links, peers: &[Vec<IpAddr>]) {
    if links
        .filters
        .iter()
        .any(|it| matches!(it, Filter::Limit(..)))
    {
        let list = serde_json::json!(peers).to_string();
        cx.environment.insert(PEER_ADDRESSES, list);
    }
}

/// Each [`Filter::Limit`] of `links`, grouped by peer. `cx` is the context of
/// [`Network::set`](banquet_sdk::Network::set).
pub fn shared_limits(cx: &Context, links: &Links) -> Vec<SharedLimit> {
    let list = cx.environment.get(PEER_ADDRESSES);
    let peers: Option<Vec<Vec<IpAddr>>> = list.and_then(|it| serde_json::from_str(it).ok());
    group_limits(links, &peers.unwrap_or_default())
}

pub(super) fn group_limits(links: &Links, peers: &[Vec<IpAddr>]) -> Vec<SharedLimit> {
    let first_of_peer: HashMap<&IpAddr, &IpAddr> = peers
        .iter()
        .flat_map(|peer| peer.iter().map(|address| (address, &peer[0])))
        .collect();
    let mut groups: BTreeMap<(IpAddr, u64), BTreeSet<IpAddr>> = BTreeMap::new();
    for filter in &links.filters {
        if let Filter::Limit(address, rate) = filter {
            let peer = first_of_peer.get(address).copied().unwrap_or(address);
            groups.entry((*peer, *rate)).or_default().insert(*address);
        }
    }
    let groups = groups.into_iter();
    groups.map(|((_, rate), group)| (group, rate)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn addresses_of_one_peer_share_a_limit() {
        let [a4, a6, b] = ["10.0.0.2", "fd00::2", "10.0.0.3"].map(|it| it.parse().unwrap());
        let links = Links {
            filters: [a4, a6, b].map(|it| Filter::Limit(it, 1000)).into(),
            ..Links::default()
        };
        let limits = group_limits(&links, &[vec![a4, a6], vec![b]]);
        assert_eq!(limits, [([a4, a6].into(), 1000), ([b].into(), 1000)]);
    }
}
