//! `resume`.

use banquet_sdk::{Power, Status};

use super::options::{PowerOptions, WAIT};
use crate::step::*;

#[derive(Default, Serialize, Deserialize)]
pub(crate) struct Resume(pub PowerOptions);

impl Declare for Resume {
    const FORM: Form = Form {
        meaning: "Continues members that `pause` froze.",
        declared_keys: keys! {
            WAIT;
        },
        example: "- pause web1\n- resume web1\n- verify web1",
        ..Form::fault("resume MEMBERS")
    };

    fn read(fields: &mut Fields<'_, '_>, _: &mut Draft<'_>) -> Result<Self, Incomplete> {
        Ok(Self(PowerOptions::read(fields, &Self::FORM)))
    }
}

impl DescribeFault for Resume {
    fn impact(&self) -> Impact {
        Impact::Paused
    }

    fn require(&self, abilities: &Abilities<'_>) -> Result<(), Error> {
        abilities.require_power(Power::Resume, &[])
    }

    fn keys(&self) -> Vec<(&'static str, String)> {
        self.0.keys()
    }

    fn persistence(&self) -> Persistence {
        Persistence::Repair
    }

    fn ends_fault(&self, impact: Impact) -> bool {
        impact == Impact::Paused
    }
}

#[async_trait]
impl Fault for Resume {
    fn awaits_ready(&self) -> bool {
        !self.0.skips_wait
    }

    async fn set(&self, target: &FaultTarget<'_>) -> Result<(), Failure> {
        if target.status().await? != Status::Paused {
            let message = format!(
                "{}: {} is not paused",
                target.text,
                target.machine.instance().name
            );
            return Err(
                Failure::refusal(message).hint("Only what a step `pause` froze can be resumed.")
            );
        }
        target.switch(Power::Resume).await
    }

    async fn undo(&self, _: &FaultTarget<'_>) -> Result<(), Failure> {
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use crate::steps::tests::{assert_planned, assert_refused};

    #[test]
    fn need_not_wait() {
        assert_planned("{step: resume a, wait: false}", "wait: false");
    }

    #[test]
    fn takes_no_duration() {
        assert_refused("{step: resume a, for: 1s}", "`for` has no effect");
    }
}
