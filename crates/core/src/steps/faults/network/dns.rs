//! `dns`.

use banquet_sdk::Filter;

use super::narrowed::narrow;
use super::shared::NetworkFault;
use crate::step::*;

#[derive(Serialize, Deserialize)]
pub(crate) struct Dns;

impl Declare<Box<dyn Fault>> for Dns {
    const FORM: Form = Form {
        meaning: "Withholds the answers of name servers. The names of members still resolve.",
        declared_keys: keys! {
            /// The port of the name servers, or several.
            port: Either(&[TEXT_OR_NUMBER, List(&TEXT_OR_NUMBER)]), default "53";
            FOR;
        },
        example: "- during: dns db\n  steps: [verify db]   # a gate fails unless db asks a name server for it",
        ..Form::fault("dns MEMBERS")
    };

    fn read(
        fields: &mut Fields<'_, '_>,
        draft: &mut Draft<'_>,
    ) -> Result<Box<dyn Fault>, Incomplete> {
        Ok(narrow(Self, fields, draft))
    }
}

impl NetworkFault for Dns {
    fn effect(&self) -> LinkEffect {
        LinkEffect {
            peers: PeerSet::NameServers,
            filter: Some(Filter::Dns),
            ..LinkEffect::default()
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::steps::tests::assert_refused;

    #[test]
    fn sides_are_refused() {
        assert_refused("dns a | b", "has no sides");
    }
}
