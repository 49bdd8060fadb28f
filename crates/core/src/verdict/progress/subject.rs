//! How far one cluster or instance is.

use std::collections::{HashMap, HashSet};
use std::time::Duration;

use crate::event::{EventKind, Failure, FailureKind, Outcome, Place, Planned};
use crate::matrix::{Form, PlatformChoice, WeakPass};
use banquet_sdk::TestCase;
use jiff::Timestamp;

use super::faults::FaultsAndHeartbeats;
use super::running::{AllRunning, Running};
use crate::verdict::approval::{self, Approval};
use crate::verdict::text::doing;

/// A cluster, or an instance by itself.
#[derive(Clone, Debug, Default)]
pub struct Subject {
    pub name: String,
    pub cluster: bool,
    /// Name of its multisuite, or of its suite.
    pub suite: String,
    pub platform: String,
    pub combination: Vec<PlatformChoice>,
    /// Names of its members.
    pub members: Vec<String>,
    /// The suite of each member, in the same order.
    pub suites: Vec<String>,
    /// The command's word.
    pub command: String,
    /// All steps, each block before the steps in it.
    pub planned: Vec<Planned>,
    /// What the plan has, in order.
    pub items: Vec<String>,
    /// When it began.
    pub started: Timestamp,
    /// What runs now.
    pub running: AllRunning,
    /// The last action that succeeded, by member.
    pub reached: HashMap<String, String>,
    /// What has ended, in order: actions outside of steps and steps.
    pub done: Vec<Done>,
    /// What has failed.
    pub failures: Vec<Failed>,
    /// Tests that have ended, in order.
    pub tests: Vec<Test>,
    /// Faults and heartbeats.
    pub faults: FaultsAndHeartbeats,
    pub weak_passes: Vec<WeakPass>,
    pub approvals: Vec<Approval>,
    /// Paths of the steps of which a round has failed: what failed in it is reported, whatever later
    /// rounds do.
    pub(super) failed_rounds: Vec<Vec<usize>>,
    /// Paths of the steps with `expect_failure` that have passed.
    pub(super) expected_failures: HashSet<Vec<usize>>,
    /// Actions outside of steps and steps that have begun.
    pub(super) begun: usize,
    /// Indices in `planned`, and how many steps are in no block.
    pub(super) by_path: HashMap<Vec<usize>, usize>,
    pub(super) steps: usize,
    /// How it ended, and how long it took.
    pub ended: Option<(Outcome, Duration)>,
}

/// An action or a step that has ended.
#[derive(Clone, Debug)]
pub struct Done {
    pub place: Place,
    /// The action's word, or the step's title.
    pub what: String,
    pub outcome: Outcome,
    pub duration: Duration,
    pub attempts: u32,
    /// When it began.
    pub since: Timestamp,
    /// Counts what the subject has begun, from 0.
    pub number: usize,
    /// Why earlier attempts failed.
    pub retried: Vec<Failure>,
}

/// A test that has ended.
#[derive(Clone, Debug)]
pub struct Test {
    pub place: Place,
    /// [`Done::number`] of what it belongs to.
    pub part: Option<usize>,
    /// When, among the rounds and attempts of its part.
    pub time: Time,
    /// What the tool says.
    pub case: TestCase,
}

/// A round, and an attempt in it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Time {
    /// Counts from 0.
    pub round: usize,
    /// Counts from 0, over all rounds.
    pub(crate) attempt: usize,
}

/// A failure that counts.
#[derive(Clone, Debug)]
pub struct Failed {
    pub place: Place,
    /// The action's word, or the step's title.
    pub what: String,
    pub failure: Failure,
}

impl Running {
    fn done(self, outcome: &Outcome, duration: Duration, attempts: u32) -> Done {
        Done {
            place: self.place,
            what: self.what,
            outcome: outcome.clone(),
            duration,
            // An action that is done again is so in its step's first attempt, too.
            attempts: attempts.max(u32::try_from(self.retried.len() + 1).unwrap_or(u32::MAX)),
            since: self.since,
            number: self.number,
            retried: self.retried,
        }
    }
}

impl Subject {
    /// A subject that was ended before it began.
    pub(super) fn unstarted(name: &str, at: Timestamp) -> Self {
        Self {
            name: name.into(),
            suite: name.into(),
            command: "work".into(),
            started: at,
            ..Self::default()
        }
    }

    pub(super) fn event(&mut self, at: Timestamp, kind: &EventKind) {
        approval::update(&mut self.approvals, at, kind);
        match kind {
            EventKind::ActionStarted { place, action } => {
                self.start(place, action, false, at);
            }
            EventKind::StepStarted {
                place,
                title,
                attempt,
            } => {
                let goes_on = self.running.step(&place.step).map(|it| it.number);
                match goes_on.and_then(|number| self.running.numbered(number)) {
                    Some(running) if *attempt <= 1 => running.round += 1,
                    _ => {}
                }
                self.start(place, title, true, at);
            }
            EventKind::RoundFailed { place, .. } => {
                self.release(&place.step);
                if !self.failed_round_at(&place.step) {
                    self.failed_rounds.push(place.step.clone());
                }
            }
            EventKind::StepRetried { place, failure, .. }
            | EventKind::ActionRetried { place, failure, .. } => {
                let number = self.part(place).map(|part| part.number);
                if let Some(running) = number.and_then(|number| self.running.numbered(number)) {
                    running.retried.push(failure.clone());
                }
                if matches!(kind, EventKind::StepRetried { .. }) {
                    self.release(&place.step);
                }
            }
            EventKind::TestFinished { place, case } => {
                let part = self.part(place);
                self.tests.push(Test {
                    place: place.clone(),
                    part: part.map(|part| part.number),
                    time: part.map_or_else(Time::default, |part| Time {
                        round: part.round,
                        attempt: part.retried.len(),
                    }),
                    case: case.clone(),
                });
            }
            EventKind::ActionFinished {
                place,
                action,
                outcome,
                duration,
            } => {
                let begun = self.running.take_action(place, action);
                let begun = begun.unwrap_or_else(|| self.unheard_of(at));
                match (outcome, &place.instance) {
                    (Outcome::Failed(failure), _) => self.fail(place, action, failure),
                    // Gossip changes nothing of what a member is.
                    (Outcome::Passed, Some(instance)) if doing(action).is_some() => {
                        self.reached.insert(instance.clone(), action.clone());
                    }
                    _ => {}
                }
                if place.step.is_empty() {
                    self.done.push(Done {
                        what: action.clone(),
                        place: place.clone(),
                        ..begun.done(outcome, *duration, 1)
                    });
                }
            }
            EventKind::StepFinished {
                place,
                title,
                attempts,
                outcome,
                duration,
            } => {
                let begun = self.running.take_step(&place.step);
                let begun = begun.unwrap_or_else(|| self.unheard_of(at));
                self.failed_rounds.retain(|it| *it != place.step);
                if self.expecting_step(&place.step) == Some(&place.step) {
                    match outcome {
                        Outcome::Passed => self.expected_failures.insert(place.step.clone()),
                        _ => self.expected_failures.remove(&place.step),
                    };
                }
                match outcome {
                    Outcome::Failed(failure) => self.fail_step(place, title, failure),
                    _ => self.forgive(&place.step),
                }
                self.done.push(Done {
                    what: title.clone(),
                    place: place.clone(),
                    ..begun.done(outcome, *duration, *attempts)
                });
            }
            _ => {
                let part = kind.place().and_then(|place| self.part(place));
                let title = part.map(|part| part.what.clone());
                self.faults.event(at, kind, title.as_deref());
            }
        }
    }

    /// What goes on at `place`: the step, else the action of the instance.
    pub(super) fn part(&self, place: &Place) -> Option<&Running> {
        if !place.step.is_empty() {
            self.running.step(&place.step)
        } else {
            self.running.action(place)
        }
    }

    /// Number and title of each step that is in no block.
    pub fn titles(&self) -> impl Iterator<Item = (usize, &str)> {
        self.planned
            .iter()
            .filter_map(|planned| match planned.step[..] {
                [number] => Some((number, planned.title.as_str())),
                _ => None,
            })
    }

    /// The innermost step with `expect_failure` that is `step` or has it.
    pub fn expecting_step<'a>(&self, step: &'a [usize]) -> Option<&'a [usize]> {
        let expects = |path: &&[usize]| {
            self.by_path
                .get(*path)
                .is_some_and(|index| self.planned[*index].expects_failure)
        };
        (1..=step.len()).rev().map(|end| &step[..end]).find(expects)
    }

    /// Whether the step at `step` had to fail, or is in a block that had to, and that has passed.
    pub fn has_failed_as_expected(&self, step: &[usize]) -> bool {
        self.expecting_step(step)
            .is_some_and(|path| self.expected_failures.contains(path))
    }

    /// Whether the step at `path` can have children that its tests have requested.
    pub(crate) fn can_request_steps(&self, path: &[usize]) -> bool {
        let form = self
            .find_planned(path)
            .and_then(|step| Form::named(&step.action));
        form.is_some_and(|form| !form.is_block())
    }

    pub(crate) fn find_planned(&self, path: &[usize]) -> Option<&Planned> {
        self.by_path.get(path).map(|index| &self.planned[*index])
    }

    /// How many steps are in no block.
    pub fn steps(&self) -> usize {
        self.steps
    }

    /// What a step does, by its path; of an action its word.
    pub fn action<'a>(&'a self, step: &[usize], title: &'a str) -> &'a str {
        if step.is_empty() {
            return title;
        }
        match self
            .find_planned(step)
            .filter(|planned| planned.title == title)
        {
            Some(planned) => &planned.action,
            None => title.split(' ').next().unwrap_or_default(),
        }
    }

    fn start(&mut self, place: &Place, what: &str, step: bool, since: Timestamp) {
        // The title of a step says its round, where it has several.
        if !self.running.has(place, what, step) {
            let number = self.number();
            self.running.add(Running {
                place: place.clone(),
                what: what.into(),
                step,
                since,
                number,
                ..Running::default()
            });
        }
    }

    /// What has ended and nobody said that it began: as begun now.
    fn unheard_of(&mut self, now: Timestamp) -> Running {
        Running {
            since: now,
            number: self.number(),
            ..Running::default()
        }
    }

    pub(super) fn number(&mut self) -> usize {
        self.begun += 1;
        self.begun - 1
    }

    /// Notes a failed action; of several attempts the last counts.
    fn fail(&mut self, place: &Place, what: &str, failure: &Failure) {
        if self.failed_round_at(&place.step) {
            return;
        }
        self.failures
            .retain(|failed| failed.place != *place || failed.what != what);
        self.failures.push(Failed {
            place: place.clone(),
            what: what.into(),
            failure: failure.clone(),
        });
    }

    /// Notes a failed step, unless a failure within it says so already. Of its own action the step
    /// may have more hints.
    fn fail_step(&mut self, place: &Place, title: &str, failure: &Failure) {
        let expects_failure = self.expecting_step(&place.step) == Some(&place.step);
        let is_unexpected = matches!(
            failure.kind,
            FailureKind::OtherReason | FailureKind::Stalled
        );
        let mut known = self.failures.iter_mut();
        match known.find(|failed| failed.place.step.starts_with(&place.step)) {
            None => self.fail(place, title, failure),
            Some(known) if known.failure.message == failure.message => {
                known.failure.hints.clone_from(&failure.hints);
                known.failure.cause = failure.cause;
            }
            // The failure in it was expected, but not for this reason, or a stall has made it meaningless.
            Some(_) if expects_failure && is_unexpected => {
                self.failures
                    .retain(|failed| !failed.place.step.starts_with(&place.step));
                self.fail(place, title, failure);
            }
            Some(_) => {}
        }
    }

    /// Whether `step` or a block around it has had a round that failed.
    fn failed_round_at(&self, step: &[usize]) -> bool {
        self.failed_rounds.iter().any(|it| step.starts_with(it))
    }

    /// What is in `step` begins anew: rounds in it are those of another attempt.
    pub(super) fn release(&mut self, step: &[usize]) {
        let inside = |it: &[usize]| it.len() > step.len() && it.starts_with(step);
        self.failed_rounds.retain(|it| !inside(it));
    }

    /// A step that passed in the end, or was allowed to fail, has no failures.
    fn forgive(&mut self, step: &[usize]) {
        if self.failed_round_at(step) {
            return;
        }
        self.failures
            .retain(|failed| !failed.place.step.starts_with(step));
    }

    pub(super) fn finish(&mut self, outcome: &Outcome, duration: Duration) {
        match outcome {
            Outcome::Failed(failure) if self.failures.is_empty() => self.failures.push(Failed {
                place: Place {
                    subject: self.name.clone(),
                    instance: (!self.cluster).then(|| self.name.clone()),
                    step: Vec::new(),
                },
                what: self.command.clone(),
                failure: failure.clone(),
            }),
            Outcome::Failed(_) => {}
            // What failed was tried again, or had to fail.
            _ => self.failures.clear(),
        }
        self.running = AllRunning::default();
        self.ended = Some((outcome.clone(), duration));
    }
}

/// The index of each step. Of equal paths, the first counts.
pub(super) fn index_by_path(steps: &[Planned]) -> HashMap<Vec<usize>, usize> {
    let paths = steps.iter().map(|planned| planned.step.clone());
    paths.zip(0..steps.len()).rev().collect()
}
