//! `pause`: freezes a machine, or with `process` only these processes.

use banquet_sdk::{Power, Status};

use crate::step::*;
use crate::steps::faults::process::{PROCESS, Signal};

#[derive(Serialize, Deserialize)]
pub(crate) struct Pause;

impl Declare<Box<dyn Fault>> for Pause {
    const FORM: Form = Form {
        meaning: "Freezes members, or only a `process`: connections stay open, but nothing answers.",
        declared_keys: keys! { FOR; PROCESS; },
        example: "- {step: pause web*, for: 500ms}\n- verify web*",
        ..Form::fault("pause MEMBERS")
    };

    fn read(fields: &mut Fields<'_, '_>, _: &mut Draft<'_>) -> Result<Box<dyn Fault>, Incomplete> {
        Ok(Signal::read(fields, "STOP").map_or_else(|| Self.into(), Into::into))
    }
}

impl DescribeFault for Pause {
    fn impact(&self) -> Impact {
        Impact::Paused
    }

    fn require(&self, abilities: &Abilities<'_>) -> Result<(), Error> {
        abilities.require_power(Power::Pause, &[Power::Stop, Power::Kill])?;
        abilities.require_power_to_undo(Power::Resume)
    }
}

#[async_trait]
impl Fault for Pause {
    async fn set(&self, target: &FaultTarget<'_>) -> Result<(), Failure> {
        target.switch(Power::Pause).await
    }

    async fn undo(&self, target: &FaultTarget<'_>) -> Result<(), Failure> {
        match target.status().await? {
            Status::Paused => target.switch(Power::Resume).await,
            _ => Ok(()),
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::steps::tests::assert_planned;

    #[test]
    fn machine_waits_for_resume() {
        assert_planned("pause a", "pause, until `resume`");
    }

    #[test]
    fn process_waits_for_heal() {
        assert_planned(
            "{step: pause a, process: db}",
            r#"pause, process: "db", until it is healed"#,
        );
    }
}
