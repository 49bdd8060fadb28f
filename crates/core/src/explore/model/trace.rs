//! The timeline of one run, with the purpose and the result of each step. The rules read nothing else.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::time::Duration;

use banquet_sdk::Status;

use super::script::{Block, Line, Phase};
use crate::event::{Cause, EventKind, Failure, Outcome};
use crate::matrix::WarningCode;
use crate::timeline::growth::Growth;
use crate::timeline::members::{Change, MemberChange};
use crate::timeline::traffic::TrafficPeriod;
use crate::timeline::work::{Problem, ProblemKind, Sweep, WorkReport};
use crate::timeline::{Entry, Observed, Period, Repetitions, list_links};

/// After a longer outage, Docker's pause between two restarts can exceed 30 seconds.
const OUTAGE_WITH_SHORT_PAUSES: Duration = Duration::from_secs(50);

/// The position of the writers in their block.
const WRITERS: usize = 1;

/// A step that the exploration has written.
#[derive(Clone, Copy)]
struct StepTrace {
    pub phase: Phase,
    pub round: usize,
    pub took: Duration,
}

#[derive(Default)]
pub(crate) struct Trace {
    pub entries: Vec<Entry>,
    /// By their paths. The user's own steps are missing.
    steps: BTreeMap<Vec<usize>, StepTrace>,
    /// The members on which the last step has failed.
    pub failed_members: Vec<String>,
    pub took: Duration,
    /// The path of the step that began last. The writers count as that when the steps beside them have ended.
    pub last_step: Vec<usize>,
    /// When each run of `write` beside other steps began.
    writes: Vec<u64>,
    /// Whether the writers have failed. The steps beside them then only end.
    has_failed_writers: bool,
    /// Maps each instance name to its suite.
    suites: HashMap<String, String>,
    failure: Option<Failure>,
    /// The steps in which the verdict has seen a member go down without a reason.
    breakdowns: Vec<Vec<usize>>,
    /// Set if the run has failed only because a port of this suite stays closed.
    pub without_port: Option<String>,
}

pub(crate) struct StateChange<'a> {
    pub suite: &'a str,
    pub phase: Phase,
    is_breakdown: bool,
    pub state: &'a MemberChange,
}

impl Trace {
    /// `lines` follow so many steps of the user.
    pub fn new<'l>(inherited: usize, lines: impl Iterator<Item = &'l Line>) -> Self {
        let mut trace = Self::default();
        let mut number = inherited;
        let mut child = None;
        for line in lines {
            let path = match &mut child {
                None => {
                    number += 1;
                    child = (line.block == Block::Begins).then_some(WRITERS);
                    vec![number]
                }
                Some(_) if line.block == Block::Ends => {
                    child = None;
                    vec![number, WRITERS]
                }
                Some(position) => {
                    *position += 1;
                    vec![number, *position]
                }
            };
            let (phase, round, took) = (line.phase, line.round, Duration::ZERO);
            trace.steps.insert(path, StepTrace { phase, round, took });
        }
        trace
    }

    pub fn is_writers(&self, path: &[usize]) -> bool {
        matches!(path, [_, WRITERS]) && self.steps.contains_key(path)
    }

    /// Whether `path` leads to a line of the script, or to a step of the user.
    fn is_line(&self, path: &[usize]) -> bool {
        path.len() == 1 || (self.steps.contains_key(path) && !self.is_writers(path))
    }

    fn follow_writers(&mut self, ended: &[usize], has_failed: bool) {
        if self.is_writers(ended) {
            self.has_failed_writers = has_failed;
        } else if let [number, position] = *ended
            && self.last_step == ended
            && !has_failed
            && !self.steps.contains_key(&vec![number, position + 1])
        {
            self.last_step = vec![number, WRITERS];
        }
    }

    pub fn add_event(&mut self, event: &EventKind) {
        match event {
            EventKind::SubjectStarted {
                members, suites, ..
            } => {
                let pairs = members.iter().cloned().zip(suites.iter().cloned());
                self.suites.extend(pairs);
            }
            EventKind::StepStarted { place, .. }
                if self.is_line(&place.step) && !self.has_failed_writers =>
            {
                self.last_step.clone_from(&place.step);
                self.failed_members.clear();
            }
            EventKind::HeartbeatSampled { place, samples } if self.is_writers(&place.step) => {
                self.writes
                    .extend(samples.iter().map(|sample| sample.planned));
            }
            EventKind::StepFinished {
                place,
                outcome,
                duration,
                ..
            } => {
                if let Some(step) = self.steps.get_mut(&place.step) {
                    step.took = *duration;
                }
                let has_failed = matches!(outcome, Outcome::Failed(_));
                self.follow_writers(&place.step, has_failed);
                let instance = place.instance.as_ref().filter(|_| has_failed);
                let suite = instance.and_then(|name| self.suites.get(name));
                self.failed_members.extend(suite.cloned());
            }
            EventKind::PassedWeakly { warning, .. }
                if warning.code == WarningCode::MemberDown.name() =>
            {
                self.breakdowns.push(warning.step.clone());
            }
            EventKind::SubjectFinished {
                outcome, duration, ..
            } => {
                self.took = *duration;
                if let Outcome::Failed(failure) = outcome {
                    self.failure = Some(failure.clone());
                }
            }
            _ => {}
        }
    }

    pub fn failure(&self) -> Option<&Failure> {
        self.failure.as_ref()
    }

    /// The steps of a stored reproducer have none.
    pub fn has_phases(&self) -> bool {
        !self.steps.is_empty()
    }

    pub fn last_phase(&self) -> Phase {
        let step = self.steps.get(&self.last_step);
        step.map_or(Phase::Setup, |step| step.phase)
    }

    pub fn last_round(&self) -> usize {
        self.steps.get(&self.last_step).map_or(0, |step| step.round)
    }

    pub fn failed_phase(&self) -> Option<Phase> {
        self.failure.as_ref().map(|_| self.last_phase())
    }

    /// Why the run says nothing about its fault.
    pub fn find_doubt(&self) -> Option<String> {
        let Failure { cause, message, .. } = self.failure()?;
        if self.last_phase() < Phase::Fault {
            return Some(format!(
                "the cluster did not work before the fault: {message}"
            ));
        }
        let is_result = matches!(cause, Cause::Verify | Cause::Converge);
        let rule = self.work_problem().map(|problem| problem.kind.rule());
        (!is_result || rule == Some(None)).then(|| message.clone())
    }

    pub fn suite(&self, instance: &str) -> Option<&str> {
        self.suites.get(instance).map(String::as_str)
    }

    fn step_of(&self, entry: &Entry) -> Option<&StepTrace> {
        let find = |depth: usize| self.steps.get(entry.step.get(..depth)?);
        find(2).or_else(|| find(1))
    }

    /// The entries of `phase` in the last round, the latest first.
    fn entries_of(&self, phase: Phase) -> impl Iterator<Item = &Entry> {
        let round = self.last_round();
        self.entries.iter().rev().filter(move |entry| {
            let step = self.step_of(entry);
            step.is_some_and(|step| step.phase == phase && step.round == round)
        })
    }

    /// The time of `phase` in the last round.
    pub fn time_of(&self, phase: Phase) -> Duration {
        let round = self.last_round();
        let steps = self.steps.values();
        let own = steps.filter(|step| step.phase == phase && step.round == round);
        own.map(|step| step.took).sum()
    }

    /// The real length of the fault in the last round. A request that hangs or a slow engine prolongs it.
    pub fn time_of_fault(&self) -> Duration {
        self.time_of(Phase::Watch) + self.time_of(Phase::Repair)
    }

    /// The time from the last end of a fault or change of a member to the end of the run.
    pub fn measure_calm(&self) -> Duration {
        let change = self.entries.iter().rfind(|entry| match &entry.observed {
            Observed::Member(state) => state.change != Change::FirstSeen,
            other => matches!(other, Observed::SpanEnded { .. }),
        });
        let times = change.zip(self.entries.last());
        times.map_or(self.took, |(change, last)| {
            Duration::from_micros(last.at.saturating_sub(change.at))
        })
    }

    pub fn list_traffic(&self) -> impl Iterator<Item = &TrafficPeriod> {
        self.list_observed().filter_map(|observed| match observed {
            Observed::Traffic(traffic) => Some(traffic),
            _ => None,
        })
    }

    /// How often each suite has called each server outside of the cluster.
    pub fn count_outside_calls(&self) -> BTreeMap<(String, String), u64> {
        let mut counts = BTreeMap::new();
        for call in self.list_traffic().flat_map(|period| &period.outside_calls) {
            if let Some(suite) = self.suite(&call.client) {
                *counts
                    .entry((suite.into(), call.server.clone()))
                    .or_default() += call.count;
            }
        }
        counts
    }

    pub fn list_growth(&self) -> impl Iterator<Item = &Growth> {
        self.list_observed().filter_map(|observed| match observed {
            Observed::Growth(growth) => Some(&**growth),
            _ => None,
        })
    }

    pub fn list_caveats(&self) -> impl Iterator<Item = &String> {
        self.list_observed().filter_map(|observed| match observed {
            Observed::Caveat { text } => Some(text),
            _ => None,
        })
    }

    /// The one that explains the others.
    pub fn find_leak(&self) -> Option<&Growth> {
        self.list_growth().find(|growth| growth.is_leak())
    }

    pub fn list_observed(&self) -> impl Iterator<Item = &Observed> {
        self.entries.iter().map(|entry| &entry.observed)
    }

    /// The last probe of `phase`, with the time in which it ran.
    pub fn probe(&self, phase: Phase) -> Option<(&Repetitions, Period)> {
        self.entries_of(phase)
            .find_map(|entry| match &entry.observed {
                Observed::Repetitions(runs) => Some((&**runs, Period::new(runs.began, entry.at))),
                _ => None,
            })
    }

    pub fn repetitions(&self, phase: Phase) -> Option<&Repetitions> {
        self.probe(phase).map(|(runs, _)| runs)
    }

    /// The messages that the commands have sent during the last check of `phase`.
    pub fn count_requests(&self, phase: Phase) -> u64 {
        let count = |entry: &Entry| match &entry.observed {
            Observed::Check(check) => {
                let links = list_links(&self.entries, Period::new(check.began, entry.at));
                let sent = links.filter(|link| link.from == check.viewpoint.observer);
                Some(sent.map(|link| link.messages).sum())
            }
            _ => None,
        };
        self.entries_of(phase).find_map(count).unwrap_or(0)
    }

    /// The runs of `write` beside the last probe of `phase`.
    pub fn count_writes(&self, phase: Phase) -> u64 {
        let times = self
            .probe(phase)
            .map_or(0..0, |(_, period)| period.began..period.ended);
        let beside = self.writes.iter().filter(|began| times.contains(began));
        beside.count() as u64
    }

    pub fn work_reports(&self) -> impl DoubleEndedIterator<Item = (&Entry, &WorkReport)> {
        let entries = self.entries.iter();
        entries.filter_map(|entry| match &entry.observed {
            Observed::Work(report) => Some((entry, &**report)),
            _ => None,
        })
    }

    /// The report of the step at which the run has failed.
    pub fn failed_work(&self) -> Option<&WorkReport> {
        self.failure()?;
        let mut reports = self.work_reports();
        let (_, report) = reports.rfind(|(entry, _)| entry.step.starts_with(&self.last_step))?;
        Some(report)
    }

    pub fn work_problem(&self) -> Option<&Problem> {
        self.failed_work()?.problem.as_ref()
    }

    pub fn has_work_problem(&self, kind: ProblemKind) -> bool {
        self.work_problem().map(|problem| problem.kind) == Some(kind)
    }

    pub fn sweep(&self) -> Option<&Sweep> {
        let mut reports = self.work_reports().rev();
        reports.find_map(|(_, report)| report.sweep.as_ref())
    }

    /// The position of a `read` that lacks the newest work and may return only a page, and its lines.
    pub fn find_stalled_read(&self) -> Option<(usize, usize)> {
        let report = self.failed_work()?;
        let read = report.stalled_read?;
        Some((read, *report.most_lines.get(read)?))
    }

    pub fn changes(&self) -> impl Iterator<Item = StateChange<'_>> {
        let entries = self.entries.iter();
        entries.filter_map(|entry| match &entry.observed {
            Observed::Member(state) => Some(StateChange {
                suite: self.suite(&state.member)?,
                phase: self.step_of(entry).map_or(Phase::Setup, |step| step.phase),
                is_breakdown: self.breakdowns.contains(&entry.step),
                state,
            }),
            _ => None,
        })
    }

    pub fn last_states(&self) -> BTreeMap<&str, &MemberChange> {
        self.changes()
            .map(|change| (change.suite, change.state))
            .collect()
    }

    /// A port that has the warning `member-down`, and is still closed. That warning would fail a reproducer.
    pub fn find_closed_port(&self) -> Option<(String, u16)> {
        let last_states = self.last_states();
        let mut warned = self.changes().filter(|change| change.is_breakdown);
        warned.find_map(|StateChange { suite, state, .. }| {
            let Change::PortClosed { port, .. } = state.change else {
                return None;
            };
            let last = last_states[suite];
            let is_closed = last.status == Status::Running && !last.ports.as_ref()?.contains(&port);
            is_closed.then(|| (suite.into(), port))
        })
    }

    pub fn fail_with_port(&mut self, suite: String, port: u16) {
        let message = format!("{suite} stops listening on {port}, and stays down");
        self.failure = Some(Failure::new(Cause::Verify, message));
        self.without_port = Some(suite);
    }

    /// The suites that have come back at another address.
    pub fn list_moved(&self) -> BTreeSet<&str> {
        let moved = self.list_observed().filter_map(|observed| match observed {
            Observed::Moved { member } => self.suite(member),
            _ => None,
        });
        moved.collect()
    }

    /// Whether a restart policy has acted.
    pub fn has_restarts(&self) -> bool {
        let mut counts = HashMap::new();
        self.changes().any(|change| {
            let before = counts.insert(change.suite, change.state.restarts);
            before.is_some_and(|before| change.state.restarts > before)
        })
    }

    /// Whether the engine may have made the recovery slow, by its growing pause between restarts.
    pub fn may_have_awaited_restart(&self) -> bool {
        self.has_restarts() && self.time_of(Phase::Watch) > OUTAGE_WITH_SHORT_PAUSES
    }
}

/// The time until the steady passes of a probe began, in whole seconds.
pub(crate) fn time_to_recover(runs: &Repetitions) -> Duration {
    let since = runs.passing_since.unwrap_or(runs.began);
    Duration::from_secs(since.saturating_sub(runs.began) / 1_000_000)
}

/// The last output of a check that has failed, unless it hung.
pub(crate) fn last_error(runs: &Repetitions) -> Option<String> {
    runs.last_error.clone().filter(|_| !runs.has_hung)
}
