//! What has happened so far, at flat memory: the base of the live view, the summary and the exit
//! code.

mod faults;
mod running;
mod subject;
mod tails;

use std::time::Duration;

use crate::event::Outcome;
use crate::event::{Cause, Event, EventKind, Place};
use crate::hashing::FastMap;
use jiff::Timestamp;

pub use faults::LiveHeartbeat;
pub use running::Running;
use tails::Tails;

use subject::index_by_path;
pub use subject::{Done, Failed, Subject, Test};

/// All subjects of a run.
#[derive(Clone, Debug, Default)]
pub struct Progress {
    /// The run as a whole.
    pub run: Run,
    /// In the order in which they began.
    pub subjects: Vec<Subject>,
    /// Their indices by name.
    by_name: FastMap<String, usize>,
    tails: Tails,
}

/// A run as a whole.
#[derive(Clone, Debug, Default)]
pub struct Run {
    pub id: String,
    /// Version of the program.
    pub version: String,
    /// When it began.
    pub started: Option<Timestamp>,
    /// When the last event happened.
    pub last: Option<Timestamp>,
    /// How long it took, once it has ended.
    pub took: Option<Duration>,
    /// The platforms of its subjects.
    pub platforms: Vec<String>,
}

impl Progress {
    /// Takes an event into account.
    pub fn event(&mut self, event: &Event) {
        self.run.last = Some(event.at);
        match &event.kind {
            EventKind::RunStarted {
                run,
                version,
                platforms,
                ..
            } => {
                self.run.platforms.clone_from(platforms);
                self.run.id = run.to_string();
                self.run.version.clone_from(version);
                self.run.started = Some(event.at);
            }
            EventKind::RunFinished { duration, .. } => self.run.took = Some(*duration),
            EventKind::SubjectStarted {
                subject,
                command,
                members,
                suites,
                cluster,
                suite,
                platform,
                combination,
                steps,
                items,
            } => self.add(Subject {
                cluster: *cluster,
                suite: suite.clone(),
                platform: platform.clone(),
                combination: combination.clone(),
                members: members.clone(),
                suites: suites.clone(),
                command: command.clone(),
                by_path: index_by_path(steps),
                steps: steps.iter().filter(|it| it.step.len() == 1).count(),
                planned: steps.clone(),
                items: items.clone(),
                ..Subject::unstarted(subject, event.at)
            }),
            EventKind::PassedWeakly { subject, warning } => {
                if let Some(subject) = self.subject_mut(subject) {
                    subject.weak_passes.push(warning.clone());
                }
            }
            EventKind::Printed {
                stream: banquet_sdk::Stream::Debug,
                ..
            } => {}
            EventKind::Printed { place, text, .. } => self.tails.keep(place, text),
            EventKind::SubjectFinished {
                subject,
                outcome,
                duration,
            } => {
                if self.subject(subject).is_none() {
                    self.add(Subject::unstarted(subject, event.at));
                }
                if let Some(subject) = self.subject_mut(subject) {
                    subject.finish(outcome, *duration);
                }
            }
            kind => {
                self.forget(kind);
                if let Some(subject) = kind
                    .place()
                    .and_then(|place| self.subject_mut(&place.subject))
                {
                    subject.event(event.at, kind);
                }
            }
        }
    }

    fn add(&mut self, subject: Subject) {
        let index = self.subjects.len();
        self.by_name.entry(subject.name.clone()).or_insert(index);
        self.subjects.push(subject);
    }

    pub fn subject(&self, name: &str) -> Option<&Subject> {
        self.subjects.get(*self.by_name.get(name)?)
    }

    fn subject_mut(&mut self, name: &str) -> Option<&mut Subject> {
        self.subjects.get_mut(*self.by_name.get(name)?)
    }

    /// The last lines that the step or action printed before this failure.
    pub fn last_output(&self, failed: &Failed) -> Vec<&str> {
        if failed.place.step.is_empty() {
            self.tails
                .of_failed_action(&failed.place, &failed.what)
                .collect()
        } else {
            self.tails.of(&failed.place).collect()
        }
    }

    /// What goes on at `place`: the subject's index, and the number of its step or action.
    pub fn part(&self, place: &Place) -> Option<(usize, usize)> {
        let index = self.index(place)?;
        Some((index, self.subjects[index].part(place)?.number))
    }

    /// The heartbeat that goes on at `place`: the subject's index, and its own.
    pub fn heartbeat(&self, place: &Place) -> Option<(usize, usize)> {
        let index = self.index(place)?;
        Some((index, self.subjects[index].faults.current(place)?))
    }

    fn index(&self, place: &Place) -> Option<usize> {
        self.by_name.get(&place.subject).copied()
    }

    /// The most important cause of all failures.
    pub fn cause(&self) -> Option<Cause> {
        let failures = self.subjects.iter().flat_map(|subject| &subject.failures);
        failures.map(|failed| failed.failure.cause).max()
    }

    /// What begins has printed nothing yet. Of rounds, the first that failed is reported.
    fn forget(&mut self, kind: &EventKind) {
        match kind {
            EventKind::StepStarted { place, .. } => self.tails.forget(place),
            EventKind::ActionStarted { place, .. } if place.step.is_empty() => {
                self.tails.forget(place);
            }
            EventKind::ActionFinished {
                place,
                action,
                outcome: Outcome::Failed(_),
                ..
            } if place.step.is_empty() => {
                self.tails.keep_failed_action(place, action);
            }
            EventKind::RoundFailed { place, .. } => self.tails.hold(place),
            EventKind::StepRetried { place, .. } => self.tails.release(place),
            _ => {}
        }
    }
}
