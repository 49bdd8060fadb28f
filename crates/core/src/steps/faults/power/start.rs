//! `start`.

use banquet_sdk::{Power, Status};

use super::options::{NEW_ADDRESS, PowerOptions, WAIT};
use crate::step::*;

#[derive(Default, Serialize, Deserialize)]
pub(crate) struct Start(pub PowerOptions);

impl Declare for Start {
    const FORM: Form = Form {
        meaning: "Switches members on, and waits until they are reachable and `ready`.",
        declared_keys: keys! {
            NEW_ADDRESS;
            WAIT;
        },
        example: "- kill web1\n- start web1\n- verify web1",
        ..Form::fault("start MEMBERS")
    };

    fn read(fields: &mut Fields<'_, '_>, _: &mut Draft<'_>) -> Result<Self, Incomplete> {
        Ok(Self(PowerOptions::read(fields, &Self::FORM)))
    }
}

impl DescribeFault for Start {
    fn impact(&self) -> Impact {
        Impact::Off
    }

    fn require(&self, abilities: &Abilities<'_>) -> Result<(), Error> {
        abilities.require_power(Power::Start, &[])?;
        self.0.require(abilities)
    }

    fn keys(&self) -> Vec<(&'static str, String)> {
        self.0.keys()
    }

    fn persistence(&self) -> Persistence {
        Persistence::Repair
    }

    fn ends_fault(&self, impact: Impact) -> bool {
        impact.is_power()
    }
}

#[async_trait]
impl Fault for Start {
    fn awaits_ready(&self) -> bool {
        !self.0.skips_wait
    }

    async fn prepare(&self, target: &FaultTarget<'_>) -> Result<(), Failure> {
        if self.0.new_address && matches!(target.status().await?, Status::Running | Status::Paused)
        {
            let name = &target.machine.instance().name;
            let message = format!("{name} is not off, so it cannot start at a new address");
            return Err(Failure::refusal(message)
                .hint("Stop or kill it first, or use `reboot` with `new_address`."));
        }
        Ok(())
    }

    async fn set(&self, target: &FaultTarget<'_>) -> Result<(), Failure> {
        target.boot(self.0.new_address).await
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
        assert_refused("{step: start a, for: 1s}", "`for` has no effect");
    }
}
