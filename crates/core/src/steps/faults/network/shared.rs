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
        list_needs(&self.effect())
            .iter()
            .try_for_each(|it| abilities.require_link(*it))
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
