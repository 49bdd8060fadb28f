//! `setup`.

use banquet_sdk::State;

use super::verifier::{VERIFIER, VERIFIER_CONFIG, VerifierCall, verifier_failure};
use crate::step::*;

#[derive(Serialize)]
pub(crate) struct Setup;

impl Declare for Setup {
    const FORM: Form = Form {
        meaning: "Prepares the member for its verifier. `verify` does this too, if necessary.",
        declared_keys: keys! { VERIFIER; VERIFIER_CONFIG; TRANSPORT; },
        example: "- setup web1",
        plugins: &[Kind::Verifier, Kind::Transport],
        doing: Some("Setting up"),
        done: Some("set up"),
        group: "verify",
        is_read_only: true,
        limits_itself: true,
        shared_case: Some("setup"),
        ..Form::new("setup MEMBERS")
    };

    fn read(_: &mut Fields<'_, '_>, _: &mut Draft<'_>) -> Result<Self, Incomplete> {
        Ok(Self)
    }
}

impl Describe for Setup {}

#[async_trait]
impl Execute for Setup {
    async fn run(&self, cx: StepContext<'_>) -> Result<(), Failure> {
        cx.machine()?.lifecycle().run_with_hooks().await
    }

    async fn perform(&self, machine: &Machine<'_>, state: &mut State) -> Result<(), Failure> {
        let mut call = VerifierCall::prepare(machine, state).await?;
        let connection = machine.lifecycle().connect_for_verifier(state).await?;
        call.start_timeout(machine.scope);
        let result = call.verifier.setup(&call.cx, &*connection, state).await;
        result.map_err(|error| verifier_failure(error, &call.cx))
    }
}

#[cfg(test)]
mod tests {
    use crate::steps::tests::assert_refused;

    #[test]
    fn its_verifier_must_exist() {
        assert_refused("{step: setup a, verifier: nonesuch}", "nonesuch");
    }
}
