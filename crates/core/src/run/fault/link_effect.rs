//! The effect of one network fault. `rules` combines those of all faults into the links of a member.

use std::net::{IpAddr, Ipv4Addr};
use std::time::Duration;

use banquet_sdk::link_control::Effect;
use banquet_sdk::{Delay, Filter};
use serde::{Deserialize, Serialize};

use crate::timeline::members::Harm;

/// With such a delay, a service can take its peers for dead.
const LONG_DELAY: Duration = Duration::from_millis(500);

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
    /// Empty for all packets.
    pub ports: Vec<u16>,
    /// The groups of suites, if a fault of `chaos` names them.
    pub sides: Vec<Vec<String>>,
}

impl LinkEffect {
    pub fn harm(&self) -> Harm {
        let is_late = self
            .delay
            .is_some_and(|delay| delay.by + delay.jitter >= LONG_DELAY);
        let loses_packets = self.filter_action().is_some()
            || matches!(self.filter, Some(Filter::Dns | Filter::Corrupt(_)));
        if is_late || loses_packets {
            Harm::Cuts
        } else {
            Harm::Slows
        }
    }

    /// Whether it delays, duplicates, reorders or corrupts packets.
    pub fn disturbs(&self) -> bool {
        self.delay.is_some() || self.filter.is_some_and(|it| it != Filter::Dns)
    }

    pub fn changes_order(&self) -> bool {
        matches!(self.filter, Some(Filter::Reorder(_)))
    }

    /// The percentage of the packets that it acts on, unless these are all.
    pub fn chance(&self) -> Option<f64> {
        let percent = match self.filter {
            Some(
                Filter::Duplicate(percent) | Filter::Reorder(percent) | Filter::Corrupt(percent),
            ) => percent,
            _ => match self.filter_action()? {
                Effect::Lose(percent) => percent,
                _ => return None,
            },
        };
        (percent < 100.0).then_some(percent)
    }

    /// A reason and a help, if its settings leave all packets as they are.
    pub fn explain_futility(&self) -> Option<(&'static str, &'static str)> {
        matches!(self.filter, Some(Filter::Reorder(100.0..))).then_some((
            "all packets go first, so none overtakes another",
            "Use a lower `percent`, such as 50.",
        ))
    }

    /// These cannot act twice on a packet, so both its sender and its receiver have a rule.
    pub fn acts_at_both_ends(&self) -> bool {
        self.is_cut || self.filter_action() == Some(Effect::Reset)
    }

    pub fn cuts_link(&self) -> bool {
        self.is_cut && self.ports.is_empty()
    }

    /// Its effect on the packets of a peer, if it loses or rejects them.
    pub fn filter_action(&self) -> Option<Effect> {
        match self
            .peer_filter
            .as_ref()
            .map(|make| make(Ipv4Addr::UNSPECIFIED.into()))
        {
            Some(Filter::Lose(_, percent)) => Some(Effect::Lose(percent)),
            Some(Filter::Reset(_)) => Some(Effect::Reset),
            Some(Filter::Limit(_, rate)) => Some(Effect::Limit(rate)),
            _ => self.loss.or(self.is_cut.then_some(100.0)).map(Effect::Lose),
        }
    }

    /// Whether `Links` cannot express it.
    pub fn needs_peer_rules(&self) -> bool {
        !self.ports.is_empty()
            || match self.peers {
                PeerSet::OtherGroups => self.disturbs(),
                PeerSet::FirstGroup => !matches!(self.filter_action(), Some(Effect::Lose(_))),
                PeerSet::All | PeerSet::NameServers => false,
            }
    }
}

/// The peers whose packets a fault acts on, as one of its members sees them.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum PeerSet {
    #[default]
    All,
    OtherGroups,
    /// The first group, if the member is in the second.
    FirstGroup,
    /// It acts on traffic with name servers instead.
    NameServers,
}

impl PeerSet {
    pub fn has_sides(self) -> bool {
        matches!(self, Self::OtherGroups | Self::FirstGroup)
    }
}
