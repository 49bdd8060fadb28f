//! `reset`.

use banquet_sdk::Filter;

use super::shared::NetworkFault;
use crate::step::*;

pub(crate) struct Reset;

impl Declare for Reset {
    const FORM: Form = Form {
        meaning: "Resets TCP connections between members and their peers, old and new ones.",
        declared_keys: keys! { FOR; },
        example: "- {step: reset db, for: 5s}",
        ..Form::fault("reset MEMBERS")
    };

    fn read(_: &mut Fields<'_, '_>, _: &mut Draft<'_>) -> Result<Self, Incomplete> {
        Ok(Self)
    }
}

impl NetworkFault for Reset {
    fn effect(&self) -> LinkEffect {
        LinkEffect {
            peer_filter: Some(Box::new(Filter::Reset)),
            ..LinkEffect::default()
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::steps::tests::assert_planned;

    #[test]
    fn lasts_until_healed() {
        assert_planned("reset a", "reset, until it is healed");
    }
}
