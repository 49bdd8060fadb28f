//! `destroy`.

use banquet_sdk::State;

use crate::step::*;

#[derive(Serialize)]
pub(crate) struct Destroy;

impl Declare for Destroy {
    const FORM: Form = Form {
        meaning: "Removes the member, for a failover test. Its peers notice this only on the \
                  network.",
        example: "- destroy db\n- {step: verify web1, expect_failure: true}   # web1 must use db",
        effect: Effect::Removes,
        doing: Some("Destroying"),
        done: Some("destroyed"),
        group: "destroy",
        limits_itself: true,
        removes_member: true,
        shared_case: Some("destroy"),
        ..Form::new("destroy MEMBERS")
    };

    fn read(_: &mut Fields<'_, '_>, _: &mut Draft<'_>) -> Result<Self, Incomplete> {
        Ok(Self)
    }
}

impl Describe for Destroy {
    fn require(&self, requirements: &mut Requirements<'_>) {
        // Wrong settings must not keep a machine alive.
        requirements.require_plugin(Kind::Driver);
    }

    fn ends_fault(&self, _: Impact) -> bool {
        true
    }
}

#[async_trait]
impl Execute for Destroy {
    async fn run(&self, cx: StepContext<'_>) -> Result<(), Failure> {
        cx.cluster()
            .remove_member(cx.machine()?.lifecycle().run_with_hooks())
            .await
    }

    async fn perform(&self, machine: &Machine<'_>, state: &mut State) -> Result<(), Failure> {
        machine.lifecycle().remove_machine(state).await
    }
}

#[cfg(test)]
mod tests {
    use crate::steps::tests::assert_refused;

    #[test]
    fn later_steps_cannot_use_the_member() {
        assert_refused(
            "destroy a, converge a",
            "acts on a, which was destroyed before",
        );
    }
}
