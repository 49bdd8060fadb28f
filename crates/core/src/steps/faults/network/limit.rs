//! `limit`.

use banquet_sdk::Filter;
use banquet_sdk::values::parse_rate;

use super::narrowed::{OPTIONAL_SIDES, PORT, narrow};
use super::shared::NetworkFault;
use crate::step::*;

#[derive(Serialize, Deserialize)]
pub(crate) struct Limit {
    /// Bytes a second.
    pub rate: u64,
}

impl Declare<Box<dyn Fault>> for Limit {
    const FORM: Form = Form {
        meaning: "Limits the speed of each link between members and their peers, or only `A | B` or `A > B`.",
        declared_keys: keys! {
            /// Bytes a second in each direction, such as `100KB`.
            rate: TEXT_OR_NUMBER;
            PORT; FOR;
        },
        example: "- during: {step: limit db, rate: 100KB}\n  steps: [verify web1]   # web1 must use db",
        needs: Some("rate: 100KB"),
        syntax: OPTIONAL_SIDES,
        ..Form::fault("limit MEMBERS")
    };

    fn read(
        fields: &mut Fields<'_, '_>,
        draft: &mut Draft<'_>,
    ) -> Result<Box<dyn Fault>, Incomplete> {
        let rate = fields
            .parse_spelling("rate", parse_rate)
            .filter(|it| *it > 0);
        let rate = rate.ok_or_else(|| {
            incomplete(
                "`limit` without a `rate`",
                "write `rate: 100KB` below it, for bytes a second",
            )
        })?;
        Ok(narrow(Self { rate }, fields, draft))
    }
}

impl NetworkFault for Limit {
    fn effect(&self) -> LinkEffect {
        let rate = self.rate;
        LinkEffect {
            peer_filter: Some(Box::new(move |peer| Filter::Limit(peer, rate))),
            ..LinkEffect::default()
        }
    }

    fn keys(&self) -> Vec<(&'static str, String)> {
        vec![("rate", self.rate.to_string())]
    }
}

#[cfg(test)]
mod tests {
    use crate::steps::tests::assert_planned;

    #[test]
    fn rate_is_in_bytes() {
        assert_planned("{step: limit a, rate: 100KB}", "rate: 100000");
    }
}
