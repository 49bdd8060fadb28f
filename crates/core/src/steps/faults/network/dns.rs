//! `dns`.

use banquet_sdk::Filter;

use super::shared::NetworkFault;
use crate::step::*;

pub(crate) struct Dns;

impl Declare for Dns {
    const FORM: Form = Form {
        meaning: "Withholds the answers of name servers. The names of members still resolve.",
        declared_keys: keys! { FOR; },
        example: "- {step: dns db, for: 5s}",
        ..Form::fault("dns MEMBERS")
    };

    fn read(_: &mut Fields<'_, '_>, _: &mut Draft<'_>) -> Result<Self, Incomplete> {
        Ok(Self)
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
