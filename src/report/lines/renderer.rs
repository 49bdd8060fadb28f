//! Events to lines: which words are said of what happens. The words of actions are Test Kitchen's
//! (lib/kitchen/instance.rb, lib/kitchen/command).

use std::time::Duration;

use banquet_core::event::LOG_NOTE;
use banquet_core::hashing::{FastMap, FastSet};
use banquet_core::run::{Cause, Event, EventKind, Failure, Outcome, Place};
use banquet_core::verdict::progress::{Progress, Subject};
use banquet_sdk::{CONSOLE_PREFIX, CaseStatus, SERVICE_OUTPUT_NOTE, Stream, TestCase, wording};

use super::check_lines::{heartbeat, test};
use super::details::{checks_idempotence, remainder};
use super::line::{Kind, Level, Line, banner, info, whole, word};
use super::text::{AS_EXPECTED, action_title, capital, doing, left_out, minutes, path, reused};

/// Makes lines of events.
#[derive(Debug, Default)]
pub struct Renderer {
    /// Subjects under `test` whose first words have been said: cleaning up, testing.
    cleaned: FastSet<String>,
    testing: FastSet<String>,
    /// Steps of which an action has ended, and whether it passed.
    shown: FastMap<(String, Vec<usize>), bool>,
    /// Tests that failed in the verify that goes on at a place, and all of it.
    tests: FastMap<Place, (usize, usize)>,
    /// The last failure that was reported for each subject.
    failed: FastMap<String, String>,
    /// The places outside of steps at which an action runs.
    acting: FastSet<Place>,
    /// The places at which services print.
    services: FastSet<Place>,
    /// The running steps of which a round has failed.
    failed_rounds: FastSet<(String, Vec<usize>)>,
    /// The lines for the screen, if the last event was about a failure whose reason is printed later.
    /// Log files get the lines with the reason.
    pub abridged: Option<Vec<Line>>,
}

impl Renderer {
    /// The lines of one event, which `progress` knows of already.
    pub fn lines(&mut self, progress: &Progress, event: &Event) -> Vec<Line> {
        self.abridged = None;
        match &event.kind {
            EventKind::PassedWeakly { subject, warning } => {
                vec![word(Level::Warn, &whole(subject), warning.to_string())]
            }
            EventKind::RunStarted { .. } => {
                let text = format!("Starting Test Kitchen (v{})", crate::TEST_KITCHEN);
                vec![banner(&Place::default(), text)]
            }
            EventKind::Warned { place, message } => vec![word(Level::Warn, place, message)],
            EventKind::StepStarted {
                place,
                title,
                attempt,
            } => vec![banner(place, step_title(progress, place, title, *attempt))],
            EventKind::StepRetried {
                place,
                title,
                attempt,
                failure,
            } => {
                let what = format!("{title}: attempt {attempt} failed");
                failed(Level::Warn, place, &what, failure)
            }
            EventKind::RoundFailed {
                place,
                title,
                failure,
                ..
            } => self.round_failed(place, title, failure),
            EventKind::StepFinished {
                place,
                title,
                outcome,
                duration,
                ..
            } => self.step_finished(progress, place, title, outcome, *duration),
            EventKind::ActionStarted { place, action } => {
                self.tests.remove(place);
                self.acting
                    .extend(place.step.is_empty().then(|| place.clone()));
                self.action_started(progress, place, action)
            }
            EventKind::ActionRetried {
                place,
                remedy,
                failure,
                ..
            } => failed(Level::Warn, place, remedy, failure),
            EventKind::ActionFinished {
                place,
                action,
                outcome,
                duration,
            } => {
                self.acting.remove(place);
                self.action_finished(progress, place, action, outcome, *duration)
            }
            EventKind::TestFinished { place, case } => self.test_finished(progress, place, case),
            EventKind::FaultSet {
                place, what, took, ..
            } => vec![info(
                place,
                format!("In force: {what} (after {}).", wording::time(*took)),
            )],
            EventKind::FaultHealed {
                place, what, took, ..
            } => vec![info(
                place,
                format!("Healed: {what} (in {}).", wording::time(*took)),
            )],
            EventKind::ApprovalRequested { place, .. } => {
                vec![info(place, "Waiting for an approval.")]
            }
            EventKind::ApprovalDecided {
                place, decision, ..
            } => vec![info(place, capital(&decision.to_string()))],
            EventKind::Collected { place, path } => {
                vec![info(place, format!("Stored {path}"))]
            }
            EventKind::HeartbeatFinished { place, summary } => heartbeat(place, summary),
            EventKind::Printed {
                place,
                text,
                stream: Stream::Debug,
            } => vec![word(Level::Debug, place, text)],
            EventKind::Printed { place, text, .. } => vec![Line {
                kind: Kind::Output,
                ..info(place, text)
            }],
            EventKind::SubjectFinished {
                subject,
                outcome: Outcome::Passed,
                duration,
            } if self.testing.contains(subject) => {
                let text = format!("Finished testing <{subject}> ({}).", minutes(*duration));
                vec![info(&whole(subject), text)]
            }
            EventKind::Interrupted => vec![word(
                Level::Warn,
                &Place::default(),
                "Interrupted: ending in order. Interrupt again to stop at once.",
            )],
            EventKind::SubjectStarted { .. }
            | EventKind::HeartbeatSampled { .. }
            | EventKind::Attempted { .. }
            | EventKind::Partitioned { .. }
            | EventKind::SubjectFinished { .. }
            | EventKind::RunFinished { .. } => Vec::new(),
        }
    }

    /// Whether `event` is output of a service or a console, or from a log, and not of a step or an action.
    pub fn is_background_output(&mut self, event: &Event) -> bool {
        let EventKind::Printed {
            place,
            stream,
            text,
        } = &event.kind
        else {
            return false;
        };
        let is_heading = text == SERVICE_OUTPUT_NOTE || text.starts_with(LOG_NOTE);
        if *stream == Stream::Note && is_heading && place.step.is_empty() {
            self.services.insert(place.clone());
            return true;
        }
        if *stream == Stream::Note {
            return text.starts_with(CONSOLE_PREFIX);
        }
        self.services.contains(place) && !self.acting.contains(place)
    }

    /// The failure of a step quotes its first failed round.
    fn round_failed(&mut self, place: &Place, title: &str, failure: &Failure) -> Vec<Line> {
        let what = format!("Failed {title}");
        if self.failed_rounds.insert(step_key(place)) {
            self.abridged = Some(vec![word(Level::Warn, place, &what)]);
        }
        failed(Level::Warn, place, &what, failure)
    }

    /// The failure of a verifier quotes its first failed test.
    fn test_finished(&mut self, progress: &Progress, place: &Place, case: &TestCase) -> Vec<Line> {
        let (failed, all) = self.tests.entry(place.clone()).or_default();
        let is_expected = expecting_step(progress, place).is_some() && !case.broken;
        let lines = test(place, case, is_expected);
        *all += 1;
        if case.status == CaseStatus::Failed {
            *failed += 1;
            self.abridged = (*failed == 1).then(|| lines[..1].to_vec());
        }
        lines
    }

    fn action_started(&mut self, progress: &Progress, place: &Place, action: &str) -> Vec<Line> {
        let who = who(place);
        let Some(doing) = doing(action) else {
            return vec![word(Level::Debug, place, format!("{action} of <{who}>"))];
        };
        let mut lines = Vec::new();
        let subject = &place.subject;
        if progress
            .subject(subject)
            .is_some_and(|known| known.command == "test")
        {
            let testing = self.testing.contains(subject);
            if action == "destroy" && !testing {
                if self.cleaned.insert(subject.clone()) {
                    let text = format!("Cleaning up any prior instances of <{subject}>");
                    lines.push(banner(&whole(subject), text));
                }
            } else if self.testing.insert(subject.clone()) {
                lines.push(banner(&whole(subject), format!("Testing <{subject}>")));
            }
        }
        lines.push(banner(place, format!("{doing} <{who}>...")));
        lines
    }

    fn action_finished(
        &mut self,
        progress: &Progress,
        place: &Place,
        action: &str,
        outcome: &Outcome,
        duration: Duration,
    ) -> Vec<Line> {
        let who = who(place);
        let known = doing(action);
        let level = known.map_or(Level::Debug, |_| Level::Info);
        if known.is_some() {
            self.shown
                .insert(step_key(place), *outcome == Outcome::Passed);
        }
        match outcome {
            Outcome::Reused(since) => vec![info(
                place,
                format!("The {action} of <{who}> is {}.", reused(*since)),
            )],
            Outcome::Passed | Outcome::Partly(_) => {
                let doing = known.map_or_else(|| action.to_owned(), str::to_lowercase);
                let text = format!("Finished {doing} <{who}> ({}).", minutes(duration));
                vec![word(level, place, text)]
            }
            Outcome::Skipped(reason) => {
                vec![word(
                    level,
                    place,
                    format!("Skipped {action} of <{who}>: {reason}"),
                )]
            }
            Outcome::Allowed(failure) => failed(
                Level::Warn,
                place,
                &format!("{} failed on instance <{who}>, as it may", capital(action)),
                failure,
            ),
            Outcome::Failed(failure)
                if failure.verdict && expecting_step(progress, place).is_some() =>
            {
                // The end of the step says whether it was the right failure.
                self.shown.remove(&step_key(place));
                failed(
                    Level::Info,
                    place,
                    &format!("The {action} of <{who}> has not passed"),
                    failure,
                )
            }
            Outcome::Failed(failure) => {
                self.failed
                    .insert(place.subject.clone(), failure.message.clone());
                let title = capital(action_title(action));
                let what = format!("{title} failed on instance <{who}>");
                match self.tests.remove(place) {
                    // Each of them has been reported.
                    Some((tests @ 1.., all)) if failure.cause == Cause::Verify => {
                        let text = format!("{what}: {tests} of {all} tests failed");
                        vec![word(Level::Error, place, text)]
                    }
                    _ => self.final_failure(place, &what, failure),
                }
            }
        }
    }

    fn step_finished(
        &mut self,
        progress: &Progress,
        place: &Place,
        title: &str,
        outcome: &Outcome,
        duration: Duration,
    ) -> Vec<Line> {
        self.failed_rounds.remove(&step_key(place));
        let shown = self.shown.remove(&step_key(place));
        let (number, took) = (path(&place.step), minutes(duration));
        let step = format!("step {number}: {title}");
        let expecting = expecting_step(progress, place);
        let say = |text: String| vec![info(place, text)];
        match outcome {
            Outcome::Passed if expecting == Some(&place.step) => {
                say(format!("Step {number} {AS_EXPECTED}: {title} ({took})."))
            }
            Outcome::Failed(failure)
                if failure.verdict && expecting.is_some_and(|it| it.len() < place.step.len()) =>
            {
                let what = format!("Step {number} {AS_EXPECTED}");
                failed(Level::Info, place, &what, failure)
            }
            Outcome::Passed if shown == Some(true) => Vec::new(),
            Outcome::Passed => say(format!("Finished {step} ({took}).")),
            Outcome::Reused(since) => say(format!("Step {number} is {}.", reused(*since))),
            Outcome::Partly(left) => say(format!(
                "Ran a part of {step} ({took}); {}.",
                left_out(left)
            )),
            Outcome::Skipped(reason) => say(format!("Skipped {step}: {reason}")),
            Outcome::Allowed(failure) => failed(
                Level::Warn,
                place,
                &format!("Failed, as it may, {step}"),
                failure,
            ),
            Outcome::Failed(_) if shown == Some(false) => Vec::new(),
            Outcome::Failed(failure) => {
                self.step_failed(progress, place, &format!("Failed {step}"), failure)
            }
        }
    }

    /// On the screen, a block says only what it adds to the failures of its steps.
    fn step_failed(
        &mut self,
        progress: &Progress,
        place: &Place,
        what: &str,
        failure: &Failure,
    ) -> Vec<Line> {
        let last = self
            .failed
            .insert(place.subject.clone(), failure.message.clone());
        let lines = self.final_failure(place, what, failure);
        let inner = inner_failures(progress, place);
        if !inner.is_empty() {
            let rest = remainder(&failure.message, inner);
            let text = rest.map(|it| format!("{what}: {}", it.replace('\n', " ")));
            self.abridged = Some(Vec::from_iter(text.map(|it| word(Level::Error, place, it))));
        }
        if last.is_some_and(|last| last == failure.message) {
            // A step within has said why.
            return vec![word(Level::Error, place, what)];
        }
        lines
    }

    fn final_failure(&mut self, place: &Place, what: &str, failure: &Failure) -> Vec<Line> {
        self.abridged = Some(vec![word(Level::Error, place, what)]);
        failed(Level::Error, place, what, failure)
    }
}

/// The messages of the failed steps inside a block.
fn inner_failures<'a>(progress: &'a Progress, place: &Place) -> Vec<&'a str> {
    let is_inside = |step: &[usize]| step.len() > place.step.len() && step.starts_with(&place.step);
    let failures = progress
        .subject(&place.subject)
        .into_iter()
        .flat_map(|it| &it.failures);
    let inner = failures.filter(|it| is_inside(&it.place.step));
    inner.map(|it| it.failure.message.as_str()).collect()
}

fn expecting_step<'a>(progress: &Progress, place: &'a Place) -> Option<&'a [usize]> {
    progress
        .subject(&place.subject)?
        .expecting_step(&place.step)
}

fn step_key(place: &Place) -> (String, Vec<usize>) {
    (place.subject.clone(), place.step.clone())
}

fn who(place: &Place) -> &str {
    place.instance.as_deref().unwrap_or(&place.subject)
}

fn step_title(progress: &Progress, place: &Place, title: &str, attempt: u32) -> String {
    let number = path(&place.step);
    let subject = progress.subject(&place.subject);
    let of = match place.step.len() {
        1 => format!(" of {}", subject.map_or(0, Subject::steps)),
        _ => String::new(),
    };
    let mut text = format!("Step {number}{of}: {title}");
    if subject.is_some_and(|subject| checks_idempotence(subject, &place.step)) {
        text += " (must change nothing)";
    }
    if attempt > 1 {
        text += &format!(" (attempt {attempt})");
    }
    text
}

fn failed(level: Level, place: &Place, what: &str, failure: &Failure) -> Vec<Line> {
    format!("{what}: {}", failure.message)
        .lines()
        .map(|text| word(level, place, text))
        .collect()
}
