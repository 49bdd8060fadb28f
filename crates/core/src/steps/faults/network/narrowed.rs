//! Limits any network fault to the links between groups, or to ports.

use crate::step::*;

pub(super) const PORT: Key = key! {
    /// Limits the fault to TCP and UDP packets from or to this port, or these ports.
    port: Either(&[TEXT_OR_NUMBER, List(&TEXT_OR_NUMBER)])
};

/// The syntax of a fault that acts on all peers, or on `A | B` or `A > B`.
pub(super) const OPTIONAL_SIDES: Syntax = Syntax::Groups(Sides::AtLeastOne);

#[derive(Serialize, Deserialize)]
pub(crate) struct Narrowed {
    pub base: Box<dyn Fault>,
    pub extent: Extent,
}

/// A stored format.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct Extent {
    peers: PeerSet,
    ports: Vec<u16>,
    /// See [`LinkEffect::sides`].
    sides: Vec<Vec<String>>,
}

/// Reads the sides and `port`. Returns `base` itself if they change nothing.
pub(super) fn narrow(
    base: impl Fault,
    fields: &mut Fields<'_, '_>,
    draft: &Draft<'_>,
) -> Box<dyn Fault> {
    let own = base.link_effect().unwrap_or_default().peers;
    let extent = Extent {
        peers: read_peers(draft).unwrap_or(own),
        ports: fields.ports("port"),
        sides: draft.sides.clone(),
    };
    if let (Some(0), Some(node)) = (extent.ports.first(), fields.take("port")) {
        fields.wrong::<()>("port", node, "a port from 1 to 65535");
    }
    let base = base.into();
    if extent.peers == own && extent.ports.is_empty() && extent.sides.is_empty() {
        return base;
    }
    Narrowed { base, extent }.into()
}

/// `None` if the step has only one group.
pub(super) fn read_peers(draft: &Draft<'_>) -> Option<PeerSet> {
    if draft.operand.contains('>') {
        Some(PeerSet::FirstGroup)
    } else {
        draft.operand.contains('|').then_some(PeerSet::OtherGroups)
    }
}

impl StoredKind for Narrowed {
    fn kind(&self) -> &'static str {
        Self::KIND
    }
}

impl Narrowed {
    pub const KIND: &str = "narrowed";

    fn format_ports(&self) -> Option<String> {
        match &self.extent.ports[..] {
            [] => None,
            [port] => Some(port.to_string()),
            ports => Some(format!("{ports:?}")),
        }
    }
}

impl DescribeFault for Narrowed {
    fn impact(&self) -> Impact {
        Impact::Links
    }

    fn require(&self, abilities: &Abilities<'_>) -> Result<(), Error> {
        match self.link_effect() {
            Some(effect) => super::shared::require_effect(&effect, abilities),
            None => self.base.require(abilities),
        }
    }

    fn keys(&self) -> Vec<(&'static str, String)> {
        let mut keys = self.base.keys();
        keys.extend(self.format_ports().map(|it| ("port", it)));
        keys
    }

    fn summary(&self) -> Option<String> {
        let ports = self.format_ports().map(|it| format!(", port: {it}"));
        Some(self.base.summary()? + &ports.unwrap_or_default())
    }

    fn is_one_way(&self) -> bool {
        self.extent.peers == PeerSet::FirstGroup
    }
}

#[async_trait]
impl Fault for Narrowed {
    async fn set(&self, target: &FaultTarget<'_>) -> Result<(), Failure> {
        self.base.set(target).await
    }

    async fn undo(&self, target: &FaultTarget<'_>) -> Result<(), Failure> {
        self.base.undo(target).await
    }

    fn word(&self) -> &str {
        self.base.word()
    }

    fn label(&self, text: &str) -> String {
        self.format_ports()
            .map_or_else(|| text.into(), |it| format!("{text} (port {it})"))
    }

    fn link_effect(&self) -> Option<LinkEffect> {
        let Extent {
            peers,
            ports,
            sides,
        } = self.extent.clone();
        Some(LinkEffect {
            peers,
            ports,
            sides,
            ..self.base.link_effect()?
        })
    }
}

#[cfg(test)]
mod tests {
    use crate::steps::tests::{assert_planned, assert_refused};

    #[test]
    fn plan_shows_the_direction_and_the_ports() {
        assert_planned(
            "{step: delay a > b, by: 1s, port: [443, '80', 443]}",
            "a-host > b-host: delay, by 1s, port: [80, 443]",
        );
        assert_planned(
            "{step: reset a | b, port: 80}",
            "a-host | b-host: reset, port: 80",
        );
    }

    #[test]
    fn invalid_ports_are_refused() {
        for port in ["0", "65536", "http", "[]", "[80, x]", "null"] {
            assert_refused(
                &format!("{{step: reset a, port: {port}}}"),
                "`port` must be",
            );
        }
    }

    #[test]
    fn reversed_arrow_is_explained() {
        assert_refused("reset a < b", "the sender comes first");
    }

    #[test]
    fn empty_side_is_refused() {
        assert_refused("reset a |", "is empty");
    }
}
