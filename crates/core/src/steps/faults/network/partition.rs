//! `partition`.

use super::drop::Loss;
use super::narrowed::{PORT, narrow};
use super::shared::NetworkFault;
use crate::step::*;

#[derive(Serialize, Deserialize)]
pub(crate) struct Partition {
    pub is_one_way: bool,
}

impl Declare<Box<dyn Fault>> for Partition {
    const FORM: Form = Form {
        meaning: "Blocks the network between the groups. `A > B` blocks only one direction.",
        declared_keys: keys! { PORT; FOR; },
        example: "- during: partition db | web1 web2\n  steps: [{step: verify web1, expect_failure: true}]   # web1 must use db",
        syntax: Syntax::Groups(Sides::AtLeastTwo),
        ..Form::fault("partition MEMBERS | MEMBERS")
    };

    fn read(
        fields: &mut Fields<'_, '_>,
        draft: &mut Draft<'_>,
    ) -> Result<Box<dyn Fault>, Incomplete> {
        Ok(narrow(
            Self {
                is_one_way: draft.operand.contains('>'),
            },
            fields,
            draft,
        ))
    }
}

impl NetworkFault for Partition {
    fn effect(&self) -> LinkEffect {
        if self.is_one_way {
            let (percent, peers) = (100.0, PeerSet::FirstGroup);
            return Loss { percent, peers }.effect();
        }
        LinkEffect {
            peers: PeerSet::OtherGroups,
            is_cut: true,
            ..LinkEffect::default()
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::steps::tests::{assert_planned, assert_refused};

    #[test]
    fn needs_two_sides() {
        assert_refused("partition a", "has one side");
    }

    #[test]
    fn arrow_gives_the_direction() {
        assert_planned("partition a > b", "a-host > b-host: partition, until");
    }
}
