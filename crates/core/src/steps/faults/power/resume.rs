//! `resume`.

use banquet_sdk::{Power, Status};

use crate::step::*;

pub(crate) struct Resume;

impl Declare for Resume {
    const FORM: Form = Form {
        meaning: "Continues members that `pause` froze.",
        example: "- pause web1\n- resume web1",
        ..Form::fault("resume MEMBERS")
    };

    fn read(_: &mut Fields<'_, '_>, _: &mut Draft<'_>) -> Result<Self, Incomplete> {
        Ok(Self)
    }
}

impl DescribeFault for Resume {
    fn impact(&self) -> Impact {
        Impact::Paused
    }

    fn require(&self, abilities: &Abilities<'_>) -> Result<(), Error> {
        abilities.require_power(Power::Resume, &[])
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
    async fn set(&self, target: &FaultTarget<'_>) -> Result<(), Failure> {
        if target.status().await? != Status::Paused {
            let message = format!(
                "{}: {} is not paused",
                target.text,
                target.machine.instance().name
            );
            return Err(Failure::new(Cause::Verify, message)
                .hint("Only what a step `pause` froze can be resumed."));
        }
        target.switch(Power::Resume).await
    }

    async fn undo(&self, _: &FaultTarget<'_>) -> Result<(), Failure> {
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use crate::steps::tests::assert_refused;

    #[test]
    fn takes_no_duration() {
        assert_refused("{step: resume a, for: 1s}", "`for` has no effect");
    }
}
