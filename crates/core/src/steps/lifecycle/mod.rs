//! Steps that build, prepare, save and remove machines, and the pauses between them.

pub(crate) mod approve;
pub(crate) mod converge;
pub(crate) mod create;
pub(crate) mod destroy;
pub(crate) mod fetch;
pub(crate) mod reinstall;
pub(crate) mod restore;
pub(crate) mod setup;
pub(crate) mod sleep;
pub(crate) mod snapshot;
mod upgrade;
mod verifier;
pub(crate) mod verify;

use crate::step::entry::steps;

steps! {
    step create::Create;
    step converge::Converge;
    step setup::Setup;
    step verify::Verify;
    step destroy::Destroy;
    step upgrade::Upgrade;
    step reinstall::Reinstall;
    step snapshot::Snapshot;
    step restore::Restore;
    step fetch::Fetch;
    step sleep::Sleep;
    step approve::Approve;
}
