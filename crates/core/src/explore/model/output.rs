//! The lines that members print in an experiment, and the circumstances by which their news is told.

use std::collections::{BTreeSet, VecDeque};

use banquet_sdk::Stream;

use super::script::Phase;
use super::trace::Trace;
use crate::event::{Event, EventKind, Outcome};
use crate::news::{Circumstances, LogBook, News, Shapes, find_ids, list_outages, shape};
use crate::timeline::Observed;
use crate::timeline::work::Piece;
use crate::verdict::rules::evidence::Evidence;

/// The source of the lines of local commands.
const WORKSTATION: &str = "workstation";
/// One run is not enough: its two streams end in any order, and a proxy has several ways to fail.
const KEPT_ERRORS: usize = 30;

#[derive(Default)]
pub(crate) struct Output {
    book: LogBook,
    circumstances: Circumstances,
    round: usize,
    round_began: u64,
    /// The last line of each of the last runs of the check that failed.
    errors: VecDeque<String>,
}

impl Output {
    /// `checks` is the text of the check, of `write` and of `read`.
    pub fn new(checks: String) -> Self {
        Self {
            circumstances: Circumstances {
                well_until: u64::MAX,
                has_worked: true,
                checks,
                ..Circumstances::default()
            },
            ..Self::default()
        }
    }

    /// `trace` must already know of `event`.
    pub fn add_event(&mut self, event: &Event, trace: &Trace) {
        let at = u64::try_from(event.at.as_microsecond()).unwrap_or_default();
        let circumstances = &mut self.circumstances;
        if trace.last_phase() >= Phase::Fault {
            circumstances.well_until = circumstances.well_until.min(at);
        }
        if trace.last_round() != self.round {
            self.round = trace.last_round();
            self.round_began = at;
        }
        match &event.kind {
            EventKind::Printed {
                place,
                stream: Stream::Out | Stream::Err,
                text,
            } => {
                let suite = place.instance.as_ref().and_then(|name| trace.suite(name));
                self.book.add_line(suite.unwrap_or(WORKSTATION), at, text);
            }
            EventKind::FaultSet { members, took, .. } => {
                let suites = members.iter().filter_map(|name| trace.suite(name));
                self.book
                    .add_strike(suites.map(String::from).collect(), at, *took);
            }
            EventKind::StepStarted { place, .. } if place.step == trace.last_step => {
                circumstances.step = at..at;
            }
            EventKind::StepFinished { place, .. } if place.step == trace.last_step => {
                circumstances.step.end = at;
            }
            // A delay has no failed step, and happened in the outage.
            EventKind::SubjectFinished { outcome, .. } => match outcome {
                Outcome::Failed(failure) => circumstances.ids = find_ids(&failure.message),
                _ => circumstances.step.start = 0,
            },
            EventKind::HeartbeatSampled { samples, place }
                if !trace.is_writers(&place.step) && trace.last_phase() >= Phase::Recovery =>
            {
                for error in samples.iter().filter_map(|sample| sample.error.as_ref()) {
                    if self.errors.len() == KEPT_ERRORS {
                        self.errors.pop_front();
                    }
                    self.errors.push_back(shape(error));
                }
            }
            _ => {}
        }
    }

    /// Call it when `trace` has the whole timeline.
    pub fn add_outages(&mut self, trace: &Trace) {
        let mut evidence = Evidence::default();
        for entry in &trace.entries {
            if matches!(
                entry.observed,
                Observed::SpanBegan { .. } | Observed::SpanEnded { .. }
            ) {
                evidence.add(entry.clone(), |_| {});
            }
        }
        self.circumstances.outages = list_outages(&evidence.faults);
    }

    pub fn error_shapes(&self) -> BTreeSet<&String> {
        self.errors.iter().collect()
    }

    pub fn shapes_before_fault(&self) -> impl Iterator<Item = &String> {
        self.book.list_shapes_until(self.circumstances.well_until)
    }

    /// The lines since the fault that were printed neither before it nor in the `usual` runs. Those with the id of
    /// one of the `pieces` matter most.
    pub fn list_new(&self, usual: &Shapes, pieces: &[Piece], is_last_round: bool) -> News<'_> {
        let mut circumstances = self.circumstances.clone();
        if circumstances.ids.is_empty() {
            circumstances.ids = pieces.iter().map(|piece| piece.id.clone()).collect();
        }
        if is_last_round {
            circumstances.round_began = self.round_began;
        }
        News::new(&self.book, circumstances, usual)
    }

    /// For a cluster that fails without a fault, so that all of its lines are news.
    pub fn quote_setup(&self) -> Vec<String> {
        let circumstances = Circumstances {
            checks: self.circumstances.checks.clone(),
            ..Circumstances::default()
        };
        News::new(&self.book, circumstances, &Shapes::new())
            .quote_for_finding(&[WORKSTATION.into()])
    }
}
