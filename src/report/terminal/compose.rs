//! Keeps off the screen what means nothing to a user of Compose. Logs and records get all events.

use std::collections::HashSet;

use banquet_core::event::FailureKind;
use banquet_core::run::{Event, EventKind, Outcome, Place};
use banquet_core::verdict::progress::Progress;

use crate::report::lines::line::Line;

/// For a run whose members are all Compose services.
#[derive(Default)]
pub(crate) struct ComposeScreen {
    /// The instances that have a container.
    existing: HashSet<String>,
    creating: HashSet<Place>,
    /// The run without the hidden events, for the summary.
    pub progress: Progress,
}

impl ComposeScreen {
    pub fn new(existing: HashSet<String>) -> Self {
        Self {
            existing,
            ..Self::default()
        }
    }

    /// Removes or changes the `lines` of `event`.
    pub fn filter(&mut self, event: &Event, lines: &mut Vec<Line>) {
        let is_hidden = self.follow(event);
        if !is_hidden || matches!(event.kind, EventKind::RunStarted { .. }) {
            self.progress.event(event);
        }
        if is_hidden {
            lines.clear();
        }
        // One member starts the whole project, and reports its progress.
        if matches!(&event.kind, EventKind::Printed { place, .. } if self.creating.contains(place))
        {
            for line in lines {
                line.instance = None;
            }
        }
    }

    /// Returns whether `event` is hidden.
    fn follow(&mut self, event: &Event) -> bool {
        match &event.kind {
            EventKind::RunStarted { .. } => true,
            EventKind::ActionStarted { place, action } => {
                self.creating
                    .extend((action == "create").then(|| place.clone()));
                self.is_idle(place, action)
            }
            EventKind::ActionFinished {
                place,
                action,
                outcome,
                ..
            } => {
                let (is_idle, was_creating) =
                    (self.is_idle(place, action), self.creating.remove(place));
                if let Outcome::Failed(failure) = outcome {
                    return was_creating && failure.kind == FailureKind::Consequence;
                }
                if was_creating {
                    self.existing.extend(place.instance.clone());
                } else if action == "destroy" {
                    self.existing
                        .retain(|it| Some(it) != place.instance.as_ref());
                }
                is_idle
            }
            _ => false,
        }
    }

    fn is_idle(&self, place: &Place, action: &str) -> bool {
        match action {
            "gossip" | "late_gossip" => true,
            "destroy" => {
                place.step.is_empty()
                    && place
                        .instance
                        .as_ref()
                        .is_some_and(|it| !self.existing.contains(it))
            }
            _ => false,
        }
    }
}
