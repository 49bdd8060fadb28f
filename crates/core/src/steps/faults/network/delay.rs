//! `delay`.

use std::time::Duration;

use banquet_sdk::wording::time;

use super::narrowed::{OPTIONAL_SIDES, PORT, narrow};
use super::shared::NetworkFault;
use crate::step::*;
use crate::steps::faults::step::format_exactly;

#[derive(Serialize, Deserialize)]
pub(crate) struct Delay {
    pub by: Duration,
    pub jitter: Duration,
}

impl Declare<Box<dyn Fault>> for Delay {
    const FORM: Form = Form {
        meaning: "Delays the packets that members send to their peers, or only `A | B` or `A > B`.",
        declared_keys: keys! {
            /// Length of the delay.
            by: DURATION;
            /// How much the delay varies between packets.
            jitter: DURATION, default "0";
            PORT; FOR;
        },
        example: "- during: {step: delay db, by: 100ms, jitter: 10ms}\n  steps: [verify web1]   # web1 must use db",
        needs: Some("by: 100ms"),
        syntax: OPTIONAL_SIDES,
        ..Form::fault("delay MEMBERS")
    };

    fn read(
        fields: &mut Fields<'_, '_>,
        draft: &mut Draft<'_>,
    ) -> Result<Box<dyn Fault>, Incomplete> {
        let by = fields.duration("by").unwrap_or_default();
        let jitter = fields.duration("jitter").unwrap_or_default();
        if !by.is_zero() {
            Ok(narrow(Self { by, jitter }, fields, draft))
        } else {
            Err(incomplete(
                "`delay` says not by how much",
                "write `by: 100ms` below it",
            ))
        }
    }
}

impl NetworkFault for Delay {
    fn effect(&self) -> LinkEffect {
        let Self { by, jitter } = *self;
        LinkEffect {
            delay: Some(banquet_sdk::Delay { by, jitter }),
            ..LinkEffect::default()
        }
    }

    fn keys(&self) -> Vec<(&'static str, String)> {
        vec![
            ("by", format_exactly(self.by)),
            ("jitter", format_exactly(self.jitter)),
        ]
    }

    fn summary(&self) -> Option<String> {
        let jitter = (!self.jitter.is_zero()).then(|| format!(" ± {}", time(self.jitter)));
        Some(format!(
            "by {}{}",
            time(self.by),
            jitter.unwrap_or_default()
        ))
    }
}

#[cfg(test)]
mod tests {
    use crate::steps::tests::assert_planned;

    #[test]
    fn plan_shows_the_jitter() {
        assert_planned(
            "{step: delay a, by: 100ms, jitter: 10ms}",
            "by 100ms ± 10ms",
        );
    }
}
