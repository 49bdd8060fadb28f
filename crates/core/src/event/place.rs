//! Access to the place of an event.

use super::{EventKind, Place};

impl Place {
    /// Steps count from 1. Work below this number sends no events, because its parent reports for it.
    pub(crate) const UNREPORTED: usize = 0;
}

impl EventKind {
    /// Where the event happened. None for `Attempted`, and for events of a whole run or subject.
    pub fn place(&self) -> Option<&Place> {
        match self {
            Self::Warned { place, .. }
            | Self::StepStarted { place, .. }
            | Self::StepRetried { place, .. }
            | Self::RoundFailed { place, .. }
            | Self::StepFinished { place, .. }
            | Self::ActionStarted { place, .. }
            | Self::ActionRetried { place, .. }
            | Self::ActionFinished { place, .. }
            | Self::ApprovalRequested { place, .. }
            | Self::ApprovalDecided { place, .. }
            | Self::Collected { place, .. }
            | Self::FaultSet { place, .. }
            | Self::FaultHealed { place, .. }
            | Self::HeartbeatSampled { place, .. }
            | Self::HeartbeatFinished { place, .. }
            | Self::TestFinished { place, .. }
            | Self::Printed { place, .. } => Some(place),
            _ => None,
        }
    }

    pub(crate) fn place_mut(&mut self) -> Option<&mut Place> {
        match self {
            Self::Warned { place, .. }
            | Self::StepStarted { place, .. }
            | Self::StepRetried { place, .. }
            | Self::RoundFailed { place, .. }
            | Self::StepFinished { place, .. }
            | Self::Attempted { place, .. }
            | Self::ActionStarted { place, .. }
            | Self::ActionRetried { place, .. }
            | Self::ActionFinished { place, .. }
            | Self::ApprovalRequested { place, .. }
            | Self::ApprovalDecided { place, .. }
            | Self::Collected { place, .. }
            | Self::FaultSet { place, .. }
            | Self::FaultHealed { place, .. }
            | Self::HeartbeatSampled { place, .. }
            | Self::HeartbeatFinished { place, .. }
            | Self::TestFinished { place, .. }
            | Self::Printed { place, .. } => Some(place),
            _ => None,
        }
    }
}
