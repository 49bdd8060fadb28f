//! `reboot`.

use banquet_sdk::Power;

use super::stop::Stop;
use crate::step::*;

pub(crate) struct Reboot;

impl Declare for Reboot {
    const FORM: Form = Form {
        meaning: "Restarts members, and waits until they are reachable and `ready`.",
        example: "- reboot web1",
        ..Form::fault("reboot MEMBERS")
    };

    fn read(_: &mut Fields<'_, '_>, _: &mut Draft<'_>) -> Result<Self, Incomplete> {
        Ok(Self)
    }
}

impl DescribeFault for Reboot {
    fn impact(&self) -> Impact {
        Impact::Off
    }

    fn require(&self, abilities: &Abilities<'_>) -> Result<(), Error> {
        abilities.require_power(Power::Reboot, &[])
    }

    fn persistence(&self) -> Persistence {
        Persistence::Momentary
    }

    fn ends_fault(&self, impact: Impact) -> bool {
        impact.is_power()
    }
}

#[async_trait]
impl Fault for Reboot {
    async fn prepare(&self, target: &FaultTarget<'_>) -> Result<(), Failure> {
        target.machine.mark_logs().await;
        Ok(())
    }

    async fn set(&self, target: &FaultTarget<'_>) -> Result<(), Failure> {
        target.boot(Power::Reboot).await
    }

    async fn undo(&self, target: &FaultTarget<'_>) -> Result<(), Failure> {
        Stop.undo(target).await
    }
}

#[cfg(test)]
mod tests {
    use crate::steps::tests::assert_refused;

    #[test]
    fn takes_no_duration() {
        assert_refused("{step: reboot a, for: 1s}", "`for` has no effect");
    }
}
