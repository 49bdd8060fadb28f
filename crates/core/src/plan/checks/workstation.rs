//! Tools that a provisioner or verifier needs on the workstation.

use banquet_sdk::{Error, Placement};

use super::maker::Maker;
use crate::matrix::{Instance, Kind};
use crate::plan::obstacle::Obstacle;
use crate::registry::Registry;

/// Reports the result of a plugin's `check_workstation`. A missing tool stops the task, unless
/// something that runs earlier may install it; then it is a warning.
pub(in crate::plan) fn report_missing_tool(
    registry: &Registry,
    result: Result<(), Error>,
    kind: Kind,
    instance: &Instance,
    maker: &mut Maker,
    found: &mut Vec<Obstacle>,
) {
    let Err(error) = result else {
        return;
    };
    let plugin = &instance.plugin(kind).name;
    let obstacle = Obstacle::new(
        format!("{} {plugin}: {}", kind.key(), error.message),
        error.hints,
    );
    let converges_workstation = registry.placement(Kind::Transport, &instance.transport)
        != Placement::Member
        && !registry.is_simulated(Kind::Provisioner, &instance.provisioner);
    if maker.has_run_local_command() || (kind == Kind::Verifier && converges_workstation) {
        maker.warn(obstacle);
    } else {
        found.push(obstacle);
    }
}
