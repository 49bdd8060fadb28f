//! The effect of one network fault. `rules` combines those of all faults into the links of a member.

use std::net::IpAddr;

use banquet_sdk::{Delay, Filter};

#[derive(Default)]
pub(crate) struct LinkEffect {
    pub peers: PeerSet,
    /// Whether no packet passes between its groups.
    pub is_cut: bool,
    /// Of several delays, the longest applies.
    pub delay: Option<Delay>,
    /// A percentage. Of several losses, the largest applies.
    pub loss: Option<f64>,
    /// One filter for all of `peers`.
    pub filter: Option<Filter>,
    /// Makes the filter for one address of one of `peers`.
    pub peer_filter: Option<Box<dyn Fn(IpAddr) -> Filter + Send + Sync>>,
}

/// The peers whose packets a fault acts on, as one of its members sees them.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum PeerSet {
    #[default]
    All,
    OtherGroups,
    /// The first group, if the member is in the second.
    FirstGroup,
    /// It acts on traffic with name servers instead.
    NameServers,
}
