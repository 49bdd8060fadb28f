//! The properties by which scenarios differ.

use std::time::Duration;

use crate::timeline::work::MessageFault;

/// The variation of the scenarios for the leader of a replicated store.
pub(crate) const FAILOVER: &str = "failover";

/// A kind of bug. The schedule wants each one tried on each service, and two findings with different
/// hazards need other evidence to be merged.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Hazard {
    /// A bug of the target.
    Own(&'static str),
    /// A bug of its clients, so it is unlikely if the target has none.
    OfClients(&'static str),
}

impl Hazard {
    pub fn name(self) -> &'static str {
        let (Self::Own(name) | Self::OfClients(name)) = self;
        name
    }
}

/// The ways in which every scenario can be varied.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Form {
    Plain,
    /// No check runs during the fault.
    Idle,
    /// The fault hits while the check runs without a pause.
    Busy,
    Long,
    /// Twice as long. Single replicas do not get it.
    Longer,
}

impl Form {
    pub(super) fn word(self) -> Option<&'static str> {
        match self {
            Self::Plain => None,
            Self::Idle => Some("idle"),
            Self::Busy => Some("busy"),
            Self::Long => Some("long"),
            Self::Longer => Some("longer"),
        }
    }
}

/// The effect of a scenario on its targets. It decides which rules apply, and which findings can have one cause.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Effect {
    SwitchesOff,
    /// The target neither answers nor reaches its servers.
    Silences,
    /// The target loses its peers, and keeps its clients.
    Splits,
    /// The target moves to another release.
    Upgrades,
    /// Both targets are out at once.
    TakesBoth,
    /// The target is replaced within one step.
    Replaces,
    /// The client starts while the server of the link is off.
    Reorders,
    CutsLink,
    /// A delay adds up over the round trips of a check.
    SlowsLink,
    /// Work piles up, or has no room. Requests may be slow meanwhile.
    Overloads,
    /// One fault at each message of the link.
    AtMessages(MessageFault),
    /// There is no fault, only work.
    Nothing,
}

/// How a scenario uses `--write`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Writers {
    /// Before, during and after the fault.
    Throughout,
    /// Very often: the fault meets as many writes as the cluster can work off in this time. It may do that before it
    /// must recover.
    Burst(Duration),
    /// Only after the recovery, because the fault must meet an idle member.
    Afterwards,
    /// Its own steps write, and apply the rules.
    Own,
}

/// The measured time on which the length of a fault depends.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Timing {
    Fixed,
    AfterStart,
    AfterFailover,
    DuringFailover,
}
