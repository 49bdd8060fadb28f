//! Writes the lines of a stage of an upgrade, for a cluster that starts at the old release.

use std::time::Duration;

use banquet_sdk::wording::time;
use serde_json::{Value, json};

use crate::explore::model::{
    Line, Phase, Side, Stage, Steps, Traffic, during, lenient, seconds, sleep, with_keys,
};

/// The `round` of the stage itself. The steps that lead to it have 0.
pub(crate) const OWN_ROUND: usize = 1;

const STEADY: Duration = Duration::from_secs(2);
/// The most by which a request may outlast the usual check, if it may fail.
const PATIENCE: Duration = Duration::from_secs(5);

#[derive(Clone, Copy)]
pub(crate) struct StageWriter<'a> {
    pub steps: Steps<'a>,
    /// The time after a move in which the check may still fail.
    pub window: Duration,
    pub hang_limit: Duration,
}

impl StageWriter<'_> {
    pub fn write_lead(&self, stage: &Stage) -> Vec<Line> {
        let mut lines = Vec::new();
        for earlier in &stage.lead {
            lines.extend(self.write_moves(earlier, Traffic::Absent));
            lines.push(self.write_recovery(earlier, self.steps.count_runs(3), Duration::ZERO));
        }
        lines
    }

    /// The checks before the moves. With `needs_control`, they show that the cluster bears its delays.
    pub fn write_health(&self, stage: &Stage, needs_control: bool) -> Vec<Line> {
        let mut lines = Vec::new();
        if stage.traffic == Traffic::Strict || (stage.is_mixed && stage.checks[0] == Side::New) {
            let keys = json!({"within": seconds(self.window), "count": self.steps.count_runs(3)});
            lines.push(Phase::Health.line(self.probe(Side::New, Duration::ZERO, keys)));
        }
        if needs_control {
            let step = self.probe_during(Side::New, json!({"count": 1}), &stage.controls);
            let line = Phase::Control.line(step);
            lines.push(line.explain("The delays alone fail no request."));
        }
        lines
    }

    /// A reproducer has the `factor` 2, and asks twice as often, so that it does not pass by luck.
    pub fn write(&self, stage: &Stage, factor: u32) -> Vec<Line> {
        let [_, side] = stage.checks;
        let count = |runs| factor * self.steps.count_runs(runs);
        let checks = if stage.traffic == Traffic::Idle {
            let rest = Phase::Watch.line(sleep(self.window));
            let probe = self.probe(side, Duration::ZERO, json!({"count": 1}));
            let last = Phase::Recovery.line(probe);
            vec![
                rest.explain("The cluster gets time, but no request."),
                Phase::Watch.line(self.ask_twice(side)),
                last.explain("Errors that only requests can end are damage."),
            ]
        } else if stage.is_mixed {
            let (length, runs) = match stage.witnesses[..] {
                [] => (Duration::ZERO, 4),
                _ => (factor * STEADY, 8),
            };
            // A retry would hide a request or a job that one of the two releases has lost.
            let line = Phase::Return.line(self.probe(side, length, json!({"count": count(runs)})));
            let recovery = self.write_recovery(stage, self.steps.count_runs(2), Duration::ZERO);
            vec![recovery, line.explain("From now on, no run may fail.")]
        } else {
            let wait = Phase::Return.line(self.steps.wait_until_ready(self.window));
            let recovery = self.write_recovery(stage, count(5), factor * STEADY);
            vec![recovery, wait.explain("No member crashes in a loop.")]
        };
        [self.write_moves(stage, stage.traffic), checks].concat()
    }

    /// Shows whether the old check also passes on the new release. It cannot fail.
    pub fn write_old_check(&self) -> Line {
        Phase::Return.line(self.ask_twice(Side::Old))
    }

    /// Both runs may fail. Each can meet a connection to a member that is gone.
    fn ask_twice(&self, side: Side) -> Value {
        let keys = with_keys(self.lenient(), json!({"count": 2}));
        self.probe(side, Duration::ZERO, keys)
    }

    fn write_moves(&self, stage: &Stage, traffic: Traffic) -> Vec<Line> {
        let beside = |keys| vec![self.probe_during(stage.checks[0], keys, &stage.moves)];
        let rule = format!(" Rule `{}`: no request fails meanwhile.", stage.promise);
        let (steps, remark) = match traffic {
            Traffic::Absent | Traffic::Idle => (stage.moves.clone(), ""),
            Traffic::Lenient => (beside(self.lenient()), " Requests may fail meanwhile."),
            Traffic::Strict => (beside(json!({"count": 1})), &*rule),
        };
        let mut lines = Phase::Fault.lines(steps);
        lines[0].comment = format!("Next: {}.{remark}", stage.event);
        if !stage.controls.is_empty() {
            lines[0].comment += "\nA `delay` keeps a request open in the replica. A long `sleep` lets a proxy take the replica back.";
        }
        lines
    }

    fn write_recovery(&self, stage: &Stage, count: u32, length: Duration) -> Line {
        if self.steps.check.is_none() {
            return Phase::Recovery.line(sleep(STEADY));
        }
        let keys = json!({"within": seconds(self.window), "count": count, "allow_hangs": true});
        let (rule, window) = (stage.promise, time(self.window));
        let line = Phase::Recovery.line(self.probe(stage.checks[1], length, keys));
        line.explain(format!("Rule `{rule}`: the check passes within {window}."))
    }

    fn probe(&self, side: Side, length: Duration, keys: Value) -> Value {
        let mut usual = json!({"limit": seconds(self.hang_limit), "interval": "0.1s"});
        if side == Side::New {
            usual["release"] = Value::Null;
        }
        self.steps.probe(length, with_keys(usual, keys))
    }

    fn probe_during(&self, side: Side, keys: Value, steps: &[Value]) -> Value {
        let keys = with_keys(keys, json!({"throughout": true}));
        during(&self.probe(side, Duration::ZERO, keys), steps.to_vec())
    }

    fn lenient(&self) -> Value {
        lenient(self.steps.usual_check + PATIENCE)
    }
}
