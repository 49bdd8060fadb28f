//! The released values for the work that the kitchen itself adds to a suite or a record. They
//! are for building such work. To recognise a step, ask its form.

use banquet_sdk::Power;

use crate::matrix::actions::Form;
use crate::matrix::{Action, ActionKind, Expect, Fault};

pub(crate) const GOSSIP: ActionKind = ActionKind::Gossip;
pub(crate) const LATE_GOSSIP: ActionKind = ActionKind::LateGossip;
pub(crate) const SNAPSHOT: ActionKind = ActionKind::Snapshot;
pub(crate) const RESTORE: ActionKind = ActionKind::Restore;
pub(crate) const HEAL: ActionKind = ActionKind::Heal;

pub(crate) fn power_word(power: Power) -> &'static str {
    Fault::Power(power).kind().word()
}

/// The step whose keys the `ready` of a suite has.
pub(crate) fn ready_form() -> &'static Form {
    ActionKind::Wait.form()
}

/// One command of the `start` of a suite.
pub(crate) fn start_command(command: String) -> Action {
    Action::Exec {
        command,
        environment: Default::default(),
        expect: Expect::default(),
    }
}
