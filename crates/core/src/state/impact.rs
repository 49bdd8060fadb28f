//! The part of a cluster that a fault acts on. It decides when the fault ends, and in which order
//! faults are undone.

use super::record::{Damage, Site};

/// The entries for a machine that the kitchen itself switches off or pauses.
pub(crate) const OFF: Damage = Damage::Off;
pub(crate) const PAUSED: Damage = Damage::Frozen;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Impact {
    /// The machine is switched off.
    Off,
    /// The machine is frozen.
    Paused,
    /// The links between members.
    Links,
    /// A part of a machine that keeps running.
    At(Site),
}

impl Impact {
    /// Whether the member cannot answer.
    pub fn is_power(self) -> bool {
        matches!(self, Self::Off | Self::Paused)
    }

    pub fn is_links(self) -> bool {
        self == Self::Links
    }

    pub fn site(self) -> Option<Site> {
        match self {
            Self::At(site) => Some(site),
            _ => None,
        }
    }
}
