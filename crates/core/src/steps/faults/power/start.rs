//! `start`.

use banquet_sdk::Power;

use crate::step::*;

pub(crate) struct Start;

impl Declare for Start {
    const FORM: Form = Form {
        meaning: "Switches members on, and waits until they are reachable and `ready`.",
        example: "- kill web1\n- start web1",
        ..Form::fault("start MEMBERS")
    };

    fn read(_: &mut Fields<'_, '_>, _: &mut Draft<'_>) -> Result<Self, Incomplete> {
        Ok(Self)
    }
}

impl DescribeFault for Start {
    fn impact(&self) -> Impact {
        Impact::Off
    }

    fn require(&self, abilities: &Abilities<'_>) -> Result<(), Error> {
        abilities.require_power(Power::Start, &[])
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
    async fn set(&self, target: &FaultTarget<'_>) -> Result<(), Failure> {
        target.boot(Power::Start).await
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
