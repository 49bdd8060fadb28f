//! The one way out for events: in order, with back-pressure, secrets masked and long texts shortened.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use banquet_macros::async_trait;
use banquet_sdk::{Line, Output, Stream};
use banquet_system::{Seams, Secrets};
use jiff::Timestamp;
use tokio::sync::mpsc;

use super::shorten::{MESSAGE_BYTES, NAME_BYTES, shorten, shorten_list};
use crate::event::{Event, EventKind, Failure, Outcome, Place};
use crate::matrix::WeakPass;
use crate::run::engine::scope::Scope;
use crate::run::observers::expected_failure::Captured;
use crate::run::observers::line_watcher::LineWatcher;
use crate::run::observers::misread_script;

/// Takes what happened. Cheap to clone.
#[derive(Clone, Debug)]
pub(crate) struct Sink {
    events: mpsc::Sender<Event>,
    pub secrets: Secrets,
    /// Whether it takes lines of [`Stream::Debug`].
    log_debug: bool,
}

impl Sink {
    pub fn new(events: mpsc::Sender<Event>, secrets: Secrets, log_debug: bool) -> Self {
        Self {
            events,
            secrets,
            log_debug,
        }
    }

    /// Says what happened; waits until there is room.
    pub async fn send(&self, mut kind: EventKind) {
        if kind
            .place_mut()
            .is_some_and(|it| it.step.contains(&Place::UNREPORTED))
        {
            // A check that prints without end must leave its time limit a turn.
            return tokio::task::coop::consume_budget().await;
        }
        self.mask(&mut kind);
        let event = Event {
            at: Timestamp::now(),
            kind,
        };
        // Where nobody listens the work goes on.
        let _ = self.events.send(event).await;
    }

    /// Waits until there is room for an event, behind all who wait to send one.
    pub async fn room(&self) {
        // Where nobody listens there is always room.
        let _ = self.events.reserve().await;
    }

    pub async fn warn(&self, subject: &str, message: &str) {
        self.send(EventKind::Warned {
            place: Place {
                subject: subject.into(),
                ..Place::default()
            },
            message: message.into(),
        })
        .await;
    }

    pub(crate) async fn report_weak_passes(&self, subject: &str, warnings: &[WeakPass]) {
        for warning in warnings {
            self.send(EventKind::PassedWeakly {
                subject: subject.into(),
                warning: warning.clone(),
            })
            .await;
        }
    }

    /// Masks and shortens all text that a configuration, a tool or a machine had a part in; names of subjects and
    /// instances, by which events belong together, are none.
    fn mask(&self, kind: &mut EventKind) {
        match kind {
            // A long line has been split already.
            EventKind::Printed { text, .. } => self.mask_within(text, usize::MAX),
            EventKind::Collected { path: text, .. }
            | EventKind::ApprovalRequested { question: text, .. }
            | EventKind::Warned { message: text, .. } => {
                self.mask_text(text);
            }
            EventKind::ApprovalDecided { decision, .. } => self.mask_all(&mut decision.comment),
            EventKind::SubjectStarted { steps, .. } => {
                let texts = steps
                    .iter_mut()
                    .flat_map(|it| [&mut it.title, &mut it.case]);
                self.mask_all(texts);
            }
            EventKind::PassedWeakly { warning, .. } => {
                self.mask_text(&mut warning.message);
                self.mask_text(&mut warning.help);
            }
            EventKind::StepStarted { title, .. } => self.mask_text(title),
            EventKind::HeartbeatSampled { samples, .. } => {
                for error in samples.iter_mut().flat_map(|sample| &mut sample.error) {
                    self.mask_within(error, NAME_BYTES);
                }
            }
            EventKind::HeartbeatFinished { summary, .. } => {
                for outage in &mut summary.outages {
                    self.mask_within(&mut outage.error, NAME_BYTES);
                    self.mask_all(&mut outage.follows);
                }
            }
            EventKind::TestFinished { case, .. } => {
                self.mask_within(&mut case.name, NAME_BYTES);
                self.mask_all(&mut case.message);
            }
            EventKind::StepRetried {
                title: text,
                failure,
                ..
            }
            | EventKind::RoundFailed {
                title: text,
                failure,
                ..
            }
            | EventKind::ActionRetried {
                remedy: text,
                failure,
                ..
            } => {
                self.mask_text(text);
                self.mask_failure(failure);
            }
            EventKind::StepFinished { title, outcome, .. } => {
                self.mask_text(title);
                self.mask_outcome(outcome);
            }
            EventKind::ActionFinished { outcome, .. }
            | EventKind::SubjectFinished { outcome, .. } => self.mask_outcome(outcome),
            EventKind::FaultSet { what, .. } | EventKind::FaultHealed { what, .. } => {
                self.mask_text(what);
            }
            EventKind::RunStarted { .. }
            | EventKind::Partitioned { .. }
            | EventKind::Attempted { .. }
            | EventKind::ActionStarted { .. }
            | EventKind::Interrupted
            | EventKind::RunFinished { .. } => {}
        }
    }

    fn mask_all<'a>(&self, texts: impl IntoIterator<Item = &'a mut String>) {
        texts.into_iter().for_each(|text| self.mask_text(text));
    }

    fn mask_outcome(&self, outcome: &mut Outcome) {
        match outcome {
            Outcome::Failed(failure) | Outcome::Allowed(failure) => self.mask_failure(failure),
            Outcome::Skipped(reason) => self.mask_text(reason),
            Outcome::Partly(left) => self.mask_all(left),
            Outcome::Passed | Outcome::Reused(_) => {}
        }
    }

    pub(crate) fn mask_failure(&self, failure: &mut Failure) {
        self.mask_text(&mut failure.message);
        self.mask_all(&mut failure.hints);
        shorten_list(&mut failure.hints);
    }

    /// `text` as an event would have it: masked, and shortened if it is long.
    pub(crate) fn masked(&self, text: &str) -> String {
        let mut text = text.to_owned();
        self.mask_text(&mut text);
        text
    }

    fn mask_text(&self, text: &mut String) {
        self.mask_within(text, MESSAGE_BYTES);
    }

    fn mask_within(&self, text: &mut String, limit: usize) {
        if let std::borrow::Cow::Owned(masked) = self.secrets.mask(text) {
            *text = masked;
        }
        shorten(text, limit);
    }
}

/// The output of one action.
#[derive(Clone, Debug)]
pub(crate) struct Printed {
    pub sink: Sink,
    pub place: Place,
    seams: Arc<Seams>,
    mistake: Option<LineWatcher>,
    misread: Option<LineWatcher>,
    has_warned_of_script: Arc<AtomicBool>,
    captured: Option<Captured>,
}

impl Printed {
    pub fn new(sink: &Sink, place: Place, scope: &Scope) -> Self {
        Self {
            sink: sink.clone(),
            place,
            seams: Arc::default(),
            mistake: scope.mistake.clone(),
            misread: scope.misread.clone(),
            has_warned_of_script: Arc::default(),
            captured: scope.captured.clone(),
        }
    }

    /// A check fails by a misread script. Other work gets one warning.
    fn watch_scripts(&self, line: &str) -> Option<EventKind> {
        if let Some(misread) = &self.misread {
            misread.inspect_line(line);
            return None;
        }
        let script = misread_script::find_script(line)?;
        let is_first = !self.has_warned_of_script.swap(true, Ordering::Relaxed);
        is_first.then(|| EventKind::Warned {
            place: self.place.clone(),
            message: misread_script::warning(script),
        })
    }
}

impl Drop for Printed {
    fn drop(&mut self) {
        let Some(seams) = Arc::get_mut(&mut self.seams) else {
            return;
        };
        for Line { stream, text } in seams.rest() {
            let text = self.sink.secrets.mask(&text).into_owned();
            let place = self.place.clone();
            let kind = EventKind::Printed {
                place,
                stream,
                text,
            };
            // The end of a line of 64 KiB; it is lost where a thousand events wait to be reported.
            let _ = self.sink.events.try_send(Event {
                at: Timestamp::now(),
                kind,
            });
        }
    }
}

#[async_trait]
impl Output for Printed {
    fn shows_debug(&self) -> bool {
        self.sink.log_debug
    }

    async fn line(&self, line: Line) {
        if line.stream == Stream::Debug {
            if !self.shows_debug() {
                return;
            }
        } else if let Some(mistake) = &self.mistake {
            mistake.inspect_line(&line.text);
        }
        if let (Some(captured), Stream::Out | Stream::Err) = (&self.captured, line.stream) {
            captured.add_line(&line.text);
        }
        let warning = self.watch_scripts(&line.text);
        let line = self.seams.line(&self.sink.secrets, line);
        self.sink
            .send(EventKind::Printed {
                place: self.place.clone(),
                stream: line.stream,
                text: line.text,
            })
            .await;
        if let Some(warning) = warning {
            self.sink.send(warning).await;
        }
    }
}
