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
    step approve::Approve;
    step converge::Converge;
    step create::Create;
    step destroy::Destroy;
    step fetch::Fetch;
    step reinstall::Reinstall;
    step restore::Restore;
    step setup::Setup;
    step sleep::Sleep;
    step snapshot::Snapshot;
    step upgrade::Upgrade;
    step verify::Verify;
}
