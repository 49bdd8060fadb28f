//! `drop`.

use banquet_sdk::Filter;

use super::narrowed::{OPTIONAL_SIDES, PORT, narrow, read_peers};
use super::shared::{NetworkFault, PERCENT, read_percent};
use crate::step::*;

#[derive(Serialize, Deserialize)]
pub(crate) struct Loss {
    pub percent: f64,
    pub peers: PeerSet,
}

impl Declare<Box<dyn Fault>> for Loss {
    const FORM: Form = Form {
        meaning: "Loses packets between members and their peers, or only `A | B` or `A > B`.",
        declared_keys: keys! { PERCENT; PORT; FOR; },
        example: "- during: {step: drop db, percent: 30}\n  steps: [verify web1]   # web1 must use db",
        needs: Some("percent: 30"),
        syntax: OPTIONAL_SIDES,
        ..Form::fault("drop MEMBERS")
    };

    fn read(
        fields: &mut Fields<'_, '_>,
        draft: &mut Draft<'_>,
    ) -> Result<Box<dyn Fault>, Incomplete> {
        let peers = read_peers(draft).unwrap_or(PeerSet::All);
        read_percent(draft.word, fields)
            .map(|percent| narrow(Self { percent, peers }, fields, draft))
    }
}

impl NetworkFault for Loss {
    fn effect(&self) -> LinkEffect {
        let Self { percent, peers } = *self;
        if peers == PeerSet::All {
            return LinkEffect {
                loss: Some(percent),
                ..LinkEffect::default()
            };
        }
        LinkEffect {
            peers,
            peer_filter: Some(Box::new(move |peer| Filter::Lose(peer, percent))),
            ..LinkEffect::default()
        }
    }

    fn keys(&self) -> Vec<(&'static str, String)> {
        vec![("percent", self.percent.to_string())]
    }

    fn summary(&self) -> Option<String> {
        (self.peers == PeerSet::All).then(|| format!("{}% of its packets", self.percent))
    }
}

#[cfg(test)]
mod tests {
    use crate::steps::tests::assert_planned;

    #[test]
    fn one_side_loses_packets_with_all_peers() {
        assert_planned("{step: drop a, percent: 30}", "30% of its packets");
    }

    #[test]
    fn arrow_gives_the_direction() {
        assert_planned(
            "{step: drop a > b, percent: 30}",
            "a-host > b-host: drop, percent: 30",
        );
    }
}
