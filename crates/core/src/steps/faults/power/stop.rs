//! `stop`.

use banquet_sdk::{Power, Status};

use crate::step::*;

pub(crate) struct Stop;

impl Declare for Stop {
    const FORM: Form = Form {
        meaning: "Shuts members down in order.",
        declared_keys: keys! { FOR; },
        example: "- stop web1\n- start web1",
        ..Form::fault("stop MEMBERS")
    };

    fn read(_: &mut Fields<'_, '_>, _: &mut Draft<'_>) -> Result<Self, Incomplete> {
        Ok(Self)
    }
}

impl DescribeFault for Stop {
    fn impact(&self) -> Impact {
        Impact::Off
    }

    fn require(&self, abilities: &Abilities<'_>) -> Result<(), Error> {
        abilities.require_power(Power::Stop, &[Power::Kill, Power::Pause])?;
        abilities.require_power_to_undo(Power::Start)
    }
}

#[async_trait]
impl Fault for Stop {
    async fn prepare(&self, target: &FaultTarget<'_>) -> Result<(), Failure> {
        target.machine.mark_logs().await;
        Ok(())
    }

    async fn set(&self, target: &FaultTarget<'_>) -> Result<(), Failure> {
        target.switch(Power::Stop).await
    }

    async fn undo(&self, target: &FaultTarget<'_>) -> Result<(), Failure> {
        match target.status().await? {
            Status::Paused => target.switch(Power::Resume).await,
            _ => target.boot(Power::Start).await,
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::steps::tests::assert_planned;

    #[test]
    fn lasts_until_start() {
        assert_planned("stop a", "a-host: stop, until `start`");
    }
}
