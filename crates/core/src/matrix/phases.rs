//! The names of the work that the kitchen itself adds to a run.

use banquet_sdk::Power;

use crate::matrix::ActionKind;

pub(crate) const GOSSIP: ActionKind = ActionKind::Gossip;
pub(crate) const LATE_GOSSIP: ActionKind = ActionKind::LateGossip;
pub(crate) const SNAPSHOT: ActionKind = ActionKind::Snapshot;
pub(crate) const RESTORE: ActionKind = ActionKind::Restore;
pub(crate) const HEAL: ActionKind = ActionKind::Heal;

pub(crate) fn power_word(power: Power) -> &'static str {
    match power {
        Power::Stop => "stop",
        Power::Start => "start",
        Power::Kill => "kill",
        Power::Reboot => "reboot",
        Power::Pause => "pause",
        Power::Resume => "resume",
    }
}
