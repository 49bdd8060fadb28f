//! The trait and the keys that the network faults share.

use banquet_sdk::LinkFault;
use banquet_sdk::values::parse_percentage;

use crate::step::*;

/// A fault that consists of rules for packets. The engine writes those of all faults together.
pub(crate) trait NetworkFault: Send + Sync + 'static {
    fn effect(&self) -> LinkEffect;

    /// See [`DescribeFault::keys`].
    fn keys(&self) -> Vec<(&'static str, String)> {
        Vec::new()
    }

    /// See [`DescribeFault::summary`].
    fn summary(&self) -> Option<String> {
        None
    }
}

impl<T: NetworkFault> DescribeFault for T {
    fn impact(&self) -> Impact {
        Impact::Links
    }

    fn require(&self, abilities: &Abilities<'_>) -> Result<(), Error> {
        require_effect(&self.effect(), abilities)
    }

    fn keys(&self) -> Vec<(&'static str, String)> {
        NetworkFault::keys(self)
    }

    fn summary(&self) -> Option<String> {
        NetworkFault::summary(self)
    }

    fn is_one_way(&self) -> bool {
        self.effect().peers == PeerSet::FirstGroup
    }
}

#[async_trait]
impl<T: NetworkFault + StoredKind + Serialize> Fault for T {
    async fn set(&self, target: &FaultTarget<'_>) -> Result<(), Failure> {
        target.update_links().await
    }

    async fn undo(&self, target: &FaultTarget<'_>) -> Result<(), Failure> {
        target.update_links().await
    }

    fn link_effect(&self) -> Option<LinkEffect> {
        Some(self.effect())
    }
}

/// Fails if the member cannot have `effect`. The firewall of Windows only cuts whole links, so its peers set the rest.
pub(super) fn require_effect(effect: &LinkEffect, abilities: &Abilities<'_>) -> Result<(), Error> {
    let needs = list_needs(effect);
    if !abilities.is_windows() || effect.cuts_link() {
        if effect.needs_peer_rules() {
            abilities.require_peer_rules()?;
        }
        return needs
            .iter()
            .try_for_each(|need| abilities.require_link(*need));
    }
    let suite = &abilities.member.suite;
    if !effect.sides.is_empty() && !effect.sides.iter().flatten().any(|name| name == suite) {
        return Ok(());
    }
    let abilities = &abilities.with_sides(&effect.sides);
    let only_sends = match effect.peers {
        PeerSet::NameServers => return abilities.require_linux_machine(),
        PeerSet::All => true,
        PeerSet::FirstGroup => abilities.is_sender(),
        PeerSet::OtherGroups => false,
    };
    if effect.disturbs() && !only_sends {
        let message = format!(
            "{suite} has Windows, which cannot hold or change the packets that it receives"
        );
        return Err(Error::unsupported(message).hint(format!(
            "Use the other direction, from Windows to Linux: `{suite} > PEER`."
        )));
    }
    abilities.require_from_peers(needs)
}

/// The abilities that the driver must have.
fn list_needs(effect: &LinkEffect) -> &'static [LinkFault] {
    if effect.is_cut {
        &[LinkFault::Cut]
    } else if effect.delay.is_some() {
        &[LinkFault::Delay]
    } else if effect.loss.is_some() {
        &[LinkFault::Drop]
    } else if effect.disturbs() {
        // Such a filter works in the queue which also delays packets.
        &[LinkFault::Filter, LinkFault::Delay]
    } else {
        &[LinkFault::Filter]
    }
}

pub(super) const PERCENT: Key = key! {
    /// Percentage of the packets, above 0 and up to 100.
    percent: TEXT_OR_NUMBER
};

pub(super) fn read_percent(word: &str, fields: &mut Fields<'_, '_>) -> Result<f64, Incomplete> {
    match fields.parse_spelling("percent", parse_percentage) {
        Some(percent) if percent > 0.0 => Ok(percent),
        _ => Err(incomplete(
            format!("`{word}` says not how many packets"),
            "write `percent:` below it, a number above 0 and up to 100",
        )),
    }
}
