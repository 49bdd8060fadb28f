//! The keys and the preparation that `setup` and `verify` share.

use std::sync::Arc;

use banquet_sdk::{Connection, Context, State, Verifier, VerifierKeys};
use banquet_sdk_tools::tool::lookup::{Lookup, look_up};

use crate::step::*;

pub(super) const VERIFIER: Key = key! {
    /// Settings of the verifier, or the name of another one.
    verifier: Either(&[Text, ANY_MAP])
};

pub(super) const VERIFIER_CONFIG: Key = key! {
    /// The same as `verifier`, as a map.
    verifier_config: ANY_MAP
};

/// The verifier of a member, with the tests that it has found.
pub(super) struct VerifierCall {
    pub verifier: Arc<dyn Verifier>,
    pub cx: Context,
    pub keys: VerifierKeys,
    pub lookup: Lookup,
}

impl VerifierCall {
    pub async fn prepare(machine: &Machine<'_>, state: &State) -> Result<Self, Failure> {
        let verifier = machine
            .registry()
            .verifier(&machine.instance().verifier.name)?;
        let mut cx = machine.plugin_context(Kind::Verifier, state).await?;
        let keys = cx.config().map_err(|error| verifier_failure(error, &cx))?;
        let lookup = look_up(&*verifier, &mut cx).map_err(|error| verifier_failure(error, &cx))?;
        cx.environment.insert(TESTS_NAME, cx.tests_name.as_str());
        Ok(Self {
            verifier,
            cx,
            keys,
            lookup,
        })
    }

    /// Starts the verifier's own `timeout`, and returns `scope` within it.
    pub fn start_timeout(&mut self, scope: &Scope) -> Scope {
        let limit = self.keys.timeout.map(|limit| {
            let at = self
                .cx
                .section
                .origin("/timeout")
                .map(|at| format!(", {at}"));
            TimeLimit::new(
                limit.0,
                format!("`timeout` of the verifier{}", at.unwrap_or_default()),
            )
        });
        let scope = scope.within(limit.as_ref());
        self.cx.deadline = scope.deadline;
        scope
    }
}

/// Warns before a converge of the tools that the tests after it will miss. In a cluster, each step
/// can have another verifier, so only other instances are examined.
pub(super) async fn warn_of_missing_tools(
    machine: &Machine<'_>,
    connection: &dyn Connection,
    state: &State,
) {
    let instance = machine.instance();
    if instance.cluster.is_some() || !machine.task().checks() {
        return;
    }
    let examining = async {
        let verifier = machine.registry().verifier(&instance.verifier.name)?;
        let cx = machine.plugin_context(Kind::Verifier, state).await?;
        let found = verifier.missing_tools(&cx, connection).await;
        found.map_err(|error| verifier_failure(error, &cx))
    };
    // The converge or the verify reports the same error.
    for finding in examining.await.unwrap_or_default() {
        let message = format!(
            "the tests will fail unless the converge installs their tool: {}\n{}",
            finding.message, finding.advice
        );
        machine.report().warn(message).await;
    }
}

pub(super) fn verifier_failure(error: Error, cx: &Context) -> Failure {
    Failure::plugin(Cause::Verify, error, cx, Kind::Verifier)
}
