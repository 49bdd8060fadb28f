//! One experiment of an upgrade, and its steps for the search and for a reproducer.

use std::time::Duration;

use banquet_sdk::wording::time;

use super::promises::Promise;
use crate::explore::experiments::script::{Line, Phase};
use crate::explore::experiments::step::{Probe, Step};
use crate::explore::experiments::work::Rate;
use crate::explore::experiments::work_lines::surround_with_writers;
use crate::explore::experiments::writer::Writer;
use crate::explore::results::Severity;
use crate::explore::rules::RECOVERS;
use crate::explore::rules::rule::Purpose;

/// The `round` of the steps that lead to a stage, and of its own.
const EARLIER_ROUND: usize = 0;
pub(super) const OWN_ROUND: usize = 1;

const LONGEST_WINDOW: Duration = Duration::from_secs(5 * 60);
const STEADY: Duration = Duration::from_secs(2);
const SLOW_CHECK: Duration = Duration::from_secs(3);
/// The most by which a request may outlast the usual check, if it may fail.
const PATIENCE: Duration = Duration::from_secs(5);
const INTERVAL: Duration = Duration::from_millis(100);

/// The runs of the check beside the moves of a stage.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Traffic {
    Absent,
    /// It may fail, and measures the outage.
    Lenient,
    /// No run may fail.
    Strict,
}

/// The release whose check runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Side {
    Old,
    New,
}

#[derive(Clone, Debug)]
pub(super) struct Stage {
    pub fault: &'static str,
    pub target: String,
    pub promise: &'static Promise,
    /// A noun phrase, such as "the upgrade from v1".
    pub event: String,
    /// The suites that have changed by its end.
    pub members: Vec<String>,
    /// The suites that have yet to change at its end.
    pub old_members: Vec<String>,
    pub moves: Vec<Step>,
    pub traffic: Traffic,
    /// The checks during the moves, and after them.
    pub checks: [Side; 2],
    /// Whether old and new members run together at its end. No run of the check may then fail.
    pub is_mixed: bool,
    /// Replicas. The traffic at its end must reach one of each group.
    pub witnesses: Vec<Vec<String>>,
    /// The forms that a confirmation tries in place of it.
    pub substitutes: Vec<Self>,
    /// The experiments that it combines, to save a start of the cluster. They run apart unless it passes.
    pub parts: Vec<Self>,
    /// Set if its moves hold requests in a member.
    pub hold: Option<Box<Hold>>,
}

/// Keeps a failure that only a delay causes from counting as a finding.
#[derive(Clone, Debug)]
pub(super) struct Hold {
    /// The delays without the moves. No run of the check may fail meanwhile.
    pub controls: Vec<Step>,
    /// The stage without the delays, for a cluster that cannot have or bear them.
    pub fallback: Stage,
}

impl Stage {
    pub fn name(&self) -> String {
        format!("{} {}", self.fault, self.target)
    }

    /// The name under which its held stops are listed if they are not covered.
    pub(crate) fn name_held_stops(&self) -> String {
        format!("{} with an open request", self.name())
    }

    /// Its parts, or else itself.
    pub(crate) fn list_experiments(&self) -> &[Self] {
        if self.parts.is_empty() {
            std::slice::from_ref(self)
        } else {
            &self.parts
        }
    }

    pub(crate) fn is_by_command(&self) -> bool {
        let mut steps = self.moves.iter();
        steps.any(|step| matches!(step, Step::Upgrade(own) if own.command.is_some()))
    }

    /// The candidates for a reproducer, the simplest first.
    pub(crate) fn list_tests(&self) -> Vec<Self> {
        if !self.substitutes.is_empty() {
            return self.substitutes.clone();
        }
        let quiet = Self {
            traffic: Traffic::Absent,
            ..self.clone()
        };
        let quiet = (self.traffic == Traffic::Lenient).then_some(quiet);
        quiet.into_iter().chain([self.clone()]).collect()
    }
}

/// Writes the lines of stages, for a cluster that starts at the old release.
#[derive(Clone, Copy)]
pub(super) struct Author<'a> {
    pub writer: Writer<'a>,
    /// The time after a move in which the check may still fail.
    pub window: Duration,
}

impl<'a> Author<'a> {
    pub fn new(writer: Writer<'a>) -> Self {
        // An upgrade can be as much work as a first start.
        let start = Duration::from_secs(2 * writer.setup_time.as_secs()).min(LONGEST_WINDOW);
        let settings = &writer.stack.settings;
        let limit = settings.limit(&RECOVERS);
        let window = if settings.has_limit(&RECOVERS) {
            limit
        } else {
            limit.max(start)
        };
        Self { writer, window }
    }

    /// The `earlier` stages only lead to `stage`. A reproducer asks twice as often, so that it does not pass by luck.
    pub fn write(&self, earlier: &[Stage], stage: &Stage, is_reproducer: bool) -> Vec<Line> {
        let mut lines = self.write_lead(earlier);
        let factor = if is_reproducer { 2 } else { 1 };
        let mut own = self.write_moves(stage, stage.traffic);
        if stage.is_mixed {
            own.push(self.write_recovery(stage, self.count_runs(2), None));
            own.push(self.write_coexistence(stage, factor));
        } else {
            let count = factor * self.count_runs(5);
            own.push(self.write_recovery(stage, count, Some(factor * STEADY)));
            let wait = Step::WaitUntilReady(self.window);
            own.push(Line::new(
                Phase::Return,
                "No member crashes in a loop.",
                wait,
            ));
        }
        let purpose = if is_reproducer {
            Purpose::Reproduce(Severity::Damage)
        } else {
            Purpose::Search
        };
        surround_with_writers(&mut own, Rate::Fitted, self.writer.work_limits(purpose));
        if stage.traffic == Traffic::Strict || (stage.is_mixed && stage.checks[0] == Side::New) {
            own.insert(0, self.write_health());
        }
        lines.extend(own.into_iter().map(|line| Line {
            round: OWN_ROUND,
            ..line
        }));
        lines
    }

    fn write_lead(&self, stages: &[Stage]) -> Vec<Line> {
        let mut lines = Vec::new();
        for stage in stages {
            let mut own = self.write_moves(stage, Traffic::Absent);
            own.push(self.write_recovery(stage, self.count_runs(3), None));
            lines.extend(own.into_iter().map(|line| Line {
                round: EARLIER_ROUND,
                ..line
            }));
        }
        lines
    }

    fn write_health(&self) -> Line {
        let probe = Probe {
            within: Some(self.window),
            ..self.probe(Side::New, self.count_runs(3))
        };
        Line::new(Phase::Health, "", Step::Probe(probe))
    }

    /// Shows whether the check bears the delays of `hold`.
    pub fn write_control(&self, earlier: &[Stage], hold: &Hold) -> Vec<Line> {
        let control = Step::During(self.probe(Side::New, 1), hold.controls.clone());
        let mut lines = self.write_lead(earlier);
        lines.extend([self.write_health(), Line::new(Phase::Control, "", control)]);
        lines
    }

    /// Shows whether the old check also passes on the new release. It cannot fail.
    pub fn write_old_check(&self) -> Line {
        let probe = Probe {
            count: 2,
            ..self.lenient_probe(Side::Old)
        };
        Line {
            round: OWN_ROUND,
            ..Line::new(Phase::Return, "", Step::Probe(probe))
        }
    }

    fn write_moves(&self, stage: &Stage, traffic: Traffic) -> Vec<Line> {
        let [side, _] = stage.checks;
        let (probe, remark) = match traffic {
            Traffic::Absent => (None, String::new()),
            Traffic::Lenient => (
                Some(self.lenient_probe(side)),
                " Requests may fail meanwhile.".into(),
            ),
            Traffic::Strict => (
                Some(self.probe(side, 1)),
                format!(
                    " Rule `{}`: no request fails meanwhile.",
                    stage.promise.word
                ),
            ),
        };
        let steps = match probe {
            Some(probe) => vec![Step::During(probe, stage.moves.clone())],
            None => stage.moves.clone(),
        };
        let mut lines: Vec<Line> = steps
            .into_iter()
            .map(|step| Line::new(Phase::Fault, "", step))
            .collect();
        lines[0].comment = format!("Next: {}.{remark}", stage.event);
        if stage.hold.is_some() {
            lines[0].comment += "\nA `delay` keeps a request open in the replica. A long `sleep` lets a proxy take the replica back.";
        }
        lines
    }

    fn write_recovery(&self, stage: &Stage, count: u32, length: Option<Duration>) -> Line {
        if self.writer.check.is_none() {
            return Line::new(Phase::Recovery, "", Step::Sleep(STEADY));
        }
        let [_, side] = stage.checks;
        let probe = Probe {
            within: Some(self.window),
            length,
            allows_hangs: true,
            ..self.probe(side, count)
        };
        let comment = format!(
            "Rule `{}`: the check passes within {}.",
            stage.promise.word,
            time(self.window)
        );
        Line::new(Phase::Recovery, comment, Step::Probe(probe))
    }

    /// A retry would hide a request or a job that one of the two releases has lost.
    fn write_coexistence(&self, stage: &Stage, factor: u32) -> Line {
        let [_, side] = stage.checks;
        let has_replicas = !stage.witnesses.is_empty();
        let probe = Probe {
            length: has_replicas.then_some(factor * STEADY),
            ..self.probe(
                side,
                factor * self.count_runs(if has_replicas { 8 } else { 4 }),
            )
        };
        Line::new(
            Phase::Return,
            "From now on, no run may fail.",
            Step::Probe(probe),
        )
    }

    fn probe(&self, side: Side, count: u32) -> Probe {
        Probe {
            count,
            limit: Some(self.writer.hang_limit()),
            interval: Some(INTERVAL),
            has_new_check: side == Side::New,
            ..Probe::default()
        }
    }

    fn lenient_probe(&self, side: Side) -> Probe {
        Probe {
            limit: Some(self.writer.whole_check() + PATIENCE),
            allows_errors: true,
            allows_hangs: true,
            ..self.probe(side, 1)
        }
    }

    fn count_runs(&self, usual: u32) -> u32 {
        if self.writer.usual_check > SLOW_CHECK {
            usual.div_ceil(3)
        } else {
            usual
        }
    }
}
