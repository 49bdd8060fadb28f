//! `reset`.

use banquet_sdk::Filter;

use super::narrowed::{OPTIONAL_SIDES, PORT, narrow};
use super::shared::NetworkFault;
use crate::step::*;

#[derive(Serialize, Deserialize)]
pub(crate) struct Reset;

impl Declare<Box<dyn Fault>> for Reset {
    const FORM: Form = Form {
        meaning: "Resets old and new TCP connections between members and their peers, or only `A | B`. With `A > B`, only A gets resets.",
        declared_keys: keys! { PORT; FOR; },
        example: "- during: reset db\n  steps: [{step: verify web1, expect_failure: true}]   # web1 must use db",
        syntax: OPTIONAL_SIDES,
        ..Form::fault("reset MEMBERS")
    };

    fn read(
        fields: &mut Fields<'_, '_>,
        draft: &mut Draft<'_>,
    ) -> Result<Box<dyn Fault>, Incomplete> {
        Ok(narrow(Self, fields, draft))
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
