//! Tools that a provisioner or verifier needs on the workstation.

use banquet_sdk::Error;

use super::maker::Maker;
use super::obstacle::Obstacle;
use crate::matrix::{Instance, Kind};

/// Reports the result of a plugin's `check_workstation`. A missing tool stops the task, unless
/// something that runs earlier may install it; then it is a warning.
pub(super) fn report_missing_tool(
    result: Result<(), Error>,
    kind: Kind,
    instance: &Instance,
    maker: &mut Maker,
    found: &mut Vec<Obstacle>,
) {
    // An expression in the name of the tool has no value yet.
    let Some(error) = result.err().filter(|error| !error.message.contains("{{")) else {
        return;
    };
    let plugin = &instance.plugin(kind).name;
    let obstacle = Obstacle::new(
        format!("{} {plugin}: {}", kind.key(), error.message),
        error.hints,
    );
    let converges_workstation = matches!(instance.transport.name.as_str(), "exec" | "localhost")
        && instance.provisioner.name != "dummy";
    if maker.has_run_local_command() || (kind == Kind::Verifier && converges_workstation) {
        maker.warn(obstacle);
    } else {
        found.push(obstacle);
    }
}
