//! The names of the work that the kitchen itself adds to a run.

use banquet_sdk::Power;

pub(crate) const GOSSIP: &str = "gossip";
pub(crate) const LATE_GOSSIP: &str = "late_gossip";
pub(crate) const SNAPSHOT: &str = "snapshot";
pub(crate) const RESTORE: &str = "restore";
pub(crate) const HEAL: &str = "heal";

/// Whether the kitchen adds `action` to the creation of each cluster. It is worth a line only if it fails.
pub fn is_routine(action: &str) -> bool {
    [GOSSIP, LATE_GOSSIP].contains(&action)
}

/// What people read for `action`. Only the kitchen's own phases need other words than their names.
pub fn action_title(action: &str) -> &str {
    match action {
        GOSSIP => "network setup (gossip)",
        LATE_GOSSIP => "address exchange (late_gossip)",
        _ => action,
    }
}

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
