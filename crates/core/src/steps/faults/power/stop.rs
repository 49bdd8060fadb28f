//! `stop`.

use banquet_sdk::power_control::Switch;

use banquet_sdk::{Power, Status};

use super::options::{GRACEFUL, NEW_ADDRESS, PowerOptions, STOP_TIMEOUT};
use crate::step::*;

#[derive(Default, Serialize, Deserialize)]
pub(crate) struct Stop(pub PowerOptions);

impl Declare for Stop {
    const FORM: Form = Form {
        meaning: "Shuts members down in order, and reports how they ended.",
        declared_keys: keys! { FOR; GRACEFUL; STOP_TIMEOUT; NEW_ADDRESS; },
        example: "- stop web1\n- start web1\n- verify web1",
        ..Form::fault("stop MEMBERS")
    };

    fn read(fields: &mut Fields<'_, '_>, _: &mut Draft<'_>) -> Result<Self, Incomplete> {
        Ok(Self(PowerOptions::read(fields, &Self::FORM)))
    }
}

impl DescribeFault for Stop {
    fn impact(&self) -> Impact {
        Impact::Off
    }

    fn require(&self, abilities: &Abilities<'_>) -> Result<(), Error> {
        abilities.require_power(Power::Stop, &[Power::Kill, Power::Pause])?;
        abilities.require_power_to_undo(Power::Start)?;
        self.0.require(abilities)
    }

    fn keys(&self) -> Vec<(&'static str, String)> {
        self.0.keys()
    }

    fn changes_address(&self) -> bool {
        self.0.new_address
    }
}

#[async_trait]
impl Fault for Stop {
    async fn prepare(&self, target: &FaultTarget<'_>) -> Result<(), Failure> {
        target.machine.mark_logs().await;
        Ok(())
    }

    async fn set(&self, target: &FaultTarget<'_>) -> Result<(), Failure> {
        target.shut_down(self.0.shutdown()).await
    }

    async fn undo(&self, target: &FaultTarget<'_>) -> Result<(), Failure> {
        if target.status().await? == Status::Paused {
            target.switch(Power::Resume).await?;
            // Only a start repairs what an interrupted silent kill has left.
            if !target.machine.driver()?.can_switch(Switch::SilentKill) {
                return Ok(());
            }
        }
        target.boot(false).await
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
