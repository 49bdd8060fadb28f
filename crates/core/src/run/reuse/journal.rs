//! What has passed in a stage, so that a run which reuses the stage can report it.

use std::collections::BTreeMap;
use std::sync::Mutex;

use banquet_sdk::TestCase;
use banquet_system::Secrets;

use crate::event::{EventKind, Outcome};
use crate::reuse::Passed;
use crate::run::mutex::locked;

/// It is none once anything has not simply passed: an allowed failure runs again.
#[derive(Default)]
pub(crate) struct Journal(Mutex<Option<BTreeMap<Vec<usize>, Passed>>>);

impl Journal {
    pub fn begin(&self) {
        *locked(&self.0) = Some(BTreeMap::new());
    }

    pub fn see(&self, event: &EventKind, secrets: &Secrets) {
        let mut journal = locked(&self.0);
        let Some(steps) = &mut *journal else { return };
        match event {
            EventKind::StepFinished {
                place,
                outcome: Outcome::Passed,
                duration,
                ..
            }
            | EventKind::ActionFinished {
                place, duration, ..
            } => steps.entry(place.step.clone()).or_default().duration = *duration,
            EventKind::StepFinished { .. } => *journal = None,
            EventKind::StepStarted { place, .. } => drop(steps.remove(&place.step)),
            EventKind::TestFinished { place, case } => {
                let case = TestCase {
                    name: secrets.mask(&case.name).into(),
                    message: None,
                    ..case.clone()
                };
                steps
                    .entry(place.step.clone())
                    .or_default()
                    .cases
                    .push(case);
            }
            _ => {}
        }
    }

    /// Sorted by their paths.
    pub fn end(&self) -> Option<Vec<Passed>> {
        let steps = locked(&self.0).take()?;
        Some(
            steps
                .into_iter()
                .map(|(path, it)| Passed { path, ..it })
                .collect(),
        )
    }
}
