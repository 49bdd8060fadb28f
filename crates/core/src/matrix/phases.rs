//! The names of the work that the kitchen itself adds to a run.

use banquet_sdk::Power;

pub(crate) const GOSSIP: &str = "gossip";
pub(crate) const LATE_GOSSIP: &str = "late_gossip";
pub(crate) const SNAPSHOT: &str = "snapshot";
pub(crate) const RESTORE: &str = "restore";
pub(crate) const HEAL: &str = "heal";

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
