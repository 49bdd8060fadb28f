//! `reboot`.

use banquet_sdk::Power;

use super::options::{GRACEFUL, NEW_ADDRESS, PowerOptions, STOP_TIMEOUT};
use super::stop::Stop;
use crate::step::*;

#[derive(Default, Serialize, Deserialize)]
pub(crate) struct Reboot(pub PowerOptions);

impl Declare for Reboot {
    const FORM: Form = Form {
        meaning: "Restarts members, reports how they ended, and waits until they are reachable and `ready`.",
        declared_keys: keys! { GRACEFUL; STOP_TIMEOUT; NEW_ADDRESS; },
        example: "- reboot web1\n- verify web1",
        ..Form::fault("reboot MEMBERS")
    };

    fn read(fields: &mut Fields<'_, '_>, _: &mut Draft<'_>) -> Result<Self, Incomplete> {
        Ok(Self(PowerOptions::read(fields, &Self::FORM)))
    }
}

impl DescribeFault for Reboot {
    fn impact(&self) -> Impact {
        Impact::Off
    }

    fn require(&self, abilities: &Abilities<'_>) -> Result<(), Error> {
        abilities.require_power(Power::Reboot, &[])?;
        self.0.require(abilities)
    }

    fn keys(&self) -> Vec<(&'static str, String)> {
        self.0.keys()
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
        target.reboot(self.0.shutdown(), self.0.new_address).await
    }

    async fn undo(&self, target: &FaultTarget<'_>) -> Result<(), Failure> {
        Stop::default().undo(target).await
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
