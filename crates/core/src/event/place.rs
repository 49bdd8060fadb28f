//! Access to the place of an event.

use super::{EventKind, Place};

impl Place {
    /// Steps count from 1. Work below this number sends no events, because its parent reports for it.
    pub(crate) const UNREPORTED: usize = 0;
}

/// The pattern of all events that have a place.
macro_rules! event_at {
    ($place:ident) => {
        EventKind::Warned { place: $place, .. }
            | EventKind::StepStarted { place: $place, .. }
            | EventKind::StepRetried { place: $place, .. }
            | EventKind::RoundFailed { place: $place, .. }
            | EventKind::StepFinished { place: $place, .. }
            | EventKind::Attempted { place: $place, .. }
            | EventKind::ActionStarted { place: $place, .. }
            | EventKind::ActionRetried { place: $place, .. }
            | EventKind::ActionFinished { place: $place, .. }
            | EventKind::ApprovalRequested { place: $place, .. }
            | EventKind::ApprovalDecided { place: $place, .. }
            | EventKind::Collected { place: $place, .. }
            | EventKind::FaultSet { place: $place, .. }
            | EventKind::FaultHealed { place: $place, .. }
            | EventKind::HeartbeatSampled { place: $place, .. }
            | EventKind::HeartbeatFinished { place: $place, .. }
            | EventKind::TestFinished { place: $place, .. }
            | EventKind::Printed { place: $place, .. }
    };
}

impl EventKind {
    /// Where the event happened. None for `Attempted`, and for events of a whole run or subject.
    pub fn place(&self) -> Option<&Place> {
        match self {
            event_at!(place) if !matches!(self, Self::Attempted { .. }) => Some(place),
            _ => None,
        }
    }

    pub(crate) fn place_mut(&mut self) -> Option<&mut Place> {
        match self {
            event_at!(place) => Some(place),
            _ => None,
        }
    }
}
