//! Steps that build, prepare, save and remove machines, and the pauses between them.

mod verifier;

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
    step verify::Verify;
}
