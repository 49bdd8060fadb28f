//! `reorder`.

use banquet_sdk::Filter;

use super::narrowed::{OPTIONAL_SIDES, PORT, narrow};
use super::shared::{NetworkFault, PERCENT, read_percent};
use crate::step::*;

#[derive(Serialize, Deserialize)]
pub(crate) struct Reorder {
    pub percent: f64,
}

impl Declare<Box<dyn Fault>> for Reorder {
    const FORM: Form = Form {
        meaning: "Lets packets to peers overtake others, or only `A | B` or `A > B`.",
        declared_keys: keys! { PERCENT; PORT; FOR; },
        example: "- during: {step: reorder db, percent: 10}\n  steps: [verify web1]   # web1 must use db",
        needs: Some("percent: 10"),
        syntax: OPTIONAL_SIDES,
        ..Form::fault("reorder MEMBERS")
    };

    fn read(
        fields: &mut Fields<'_, '_>,
        draft: &mut Draft<'_>,
    ) -> Result<Box<dyn Fault>, Incomplete> {
        read_percent(draft.word, fields).map(|percent| narrow(Self { percent }, fields, draft))
    }
}

impl NetworkFault for Reorder {
    fn effect(&self) -> LinkEffect {
        LinkEffect {
            filter: Some(Filter::Reorder(self.percent)),
            ..LinkEffect::default()
        }
    }

    fn keys(&self) -> Vec<(&'static str, String)> {
        vec![("percent", self.percent.to_string())]
    }
}

#[cfg(test)]
mod tests {
    use crate::steps::tests::assert_planned;

    #[test]
    fn plan_shows_the_percentage() {
        assert_planned("{step: reorder a, percent: 2.5%}", "reorder, percent: 2.5");
    }
}
