//! Access to the place of an event, for steps that report on behalf of their parts.

use super::{EventKind, Place};

impl Place {
    /// Steps count from 1. Work below this number sends no events, because its parent reports for it.
    pub(crate) const UNREPORTED: usize = 0;
}

impl EventKind {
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
