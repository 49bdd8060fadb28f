//! Writes the steps of the setup, of an experiment and of its reproducer.

use std::time::Duration;

use serde_json::{Value, json};

use super::stages::{OWN_ROUND, StageWriter};
use super::writers::{add_writers, write_quickly};
use crate::explore::model::{
    Experiment, Extent, Form, Line, PLAIN_UPGRADE, Phase, Rounds, Script, Severity, Stack, Steps,
    Target, lenient, seconds, sleep, wait_for_ports, with_keys,
};
use crate::explore::rules::{self, ANSWERS, Case, KEEPS, ONCE, Purpose, RECOVERS, Rule, Symptom};
use crate::matrix::Replicas;

const BRIEF: Duration = Duration::from_secs(2);
/// A wait for ports gives up on those that are still closed after half of this time.
pub(crate) const PORT_WAIT: Duration = Duration::from_secs(20);
/// The time for which a check that may be flaky must pass without a fault.
const CONTROL_TIME: Duration = Duration::from_secs(70);
/// The time in which clients take a replica back, before the next one gets the fault.
const SETTLING_TIME: Duration = Duration::from_secs(10);
/// Without a fault there is nothing to recover from, so a check that still fails after this time shows damage.
const CHECK_AFTER_WORK: Duration = Duration::from_secs(10);
/// An upgrade can be as much work as a first start, up to this time.
const LONGEST_UPGRADE: Duration = Duration::from_secs(5 * 60);
/// A sweep of the search gets this part of the budget, within these limits. A reproducer sweeps all of its link.
const SWEEP_SHARE: u32 = 10;
const SHORTEST_SWEEP: Duration = Duration::from_secs(10);
const LONGEST_SWEEP: Duration = Duration::from_secs(180);

/// It has the check, and what the baseline has measured.
#[derive(Clone)]
pub(crate) struct Writer<'a> {
    pub stack: &'a Stack,
    /// The keys of `probe` that name the check.
    pub check: Option<&'a Value>,
    pub usual_check: Duration,
    pub setup_time: Duration,
    /// The time that each of many writes needs until it is done.
    pub piece_time: Duration,
    /// The messages that one run of `write` sends.
    pub write_messages: u64,
    /// Those of the map.
    pub replicas: Replicas,
    /// The user's own members that keep data.
    pub stores: Vec<String>,
    pub port_wait: Duration,
    /// On new machines, the check must pass for this time.
    pub settling_time: Duration,
}

impl<'a> Writer<'a> {
    pub fn new(stack: &'a Stack) -> Self {
        Self {
            stack,
            check: stack.check.as_ref(),
            usual_check: stack.settings.check_timeout(),
            setup_time: Duration::ZERO,
            piece_time: Duration::ZERO,
            write_messages: 0,
            replicas: stack.cluster.replicas.clone(),
            stores: Vec::new(),
            port_wait: PORT_WAIT,
            settling_time: Duration::ZERO,
        }
    }

    pub fn steps(&self) -> Steps<'a> {
        Steps {
            stack: self.stack,
            check: self.check,
            usual_check: Duration::from_secs_f64(self.usual_check.as_secs_f64().ceil().max(1.0)),
        }
    }

    pub fn stages(&self) -> StageWriter<'a> {
        let settings = &self.stack.settings;
        let mut window = settings.limit(&RECOVERS);
        if !settings.has_limit(&RECOVERS) {
            window =
                window.max(Duration::from_secs(2 * self.setup_time.as_secs()).min(LONGEST_UPGRADE));
        }
        StageWriter {
            steps: self.steps(),
            hang_limit: self.hang_limit(),
            window,
        }
    }

    /// The steps from new machines to a working cluster.
    pub fn setup(&self) -> Vec<Line> {
        let stack = self.stack;
        let mut lines: Vec<Line> = self.wait_for_first_start().into_iter().collect();
        lines.extend(self.write_prepare().map(|step| Phase::Prepare.line(step)));
        for suite in &stack.added_verifies {
            lines.push(Phase::Setup.line(json!(format!("verify {suite}"))));
        }
        lines.extend(self.first_checks());
        lines
    }

    pub(super) fn write_prepare(&self) -> Option<Value> {
        let stack = self.stack;
        let command = stack.settings.prepare.as_ref()?;
        let from = stack.settings.from.as_ref();
        Some(json!({
            "step": from.map_or("run".into(), |member| format!("exec {member}")),
            "command": stack.portable(command),
            "release": stack.release_of(command),
            "timeout": "10m",
        }))
    }

    /// A check waits by itself, but `prepare` may not.
    pub fn wait_for_first_start(&self) -> Option<Line> {
        if self.check.is_some() && self.stack.settings.prepare.is_none() {
            return None;
        }
        let members = self.members_with_ports(self.check.is_none())?;
        Some(Phase::Ports.line(wait_for_ports(&members, self.port_wait)))
    }

    /// The end of the setup.
    pub fn first_checks(&self) -> Vec<Line> {
        let (settings, steps) = (&self.stack.settings, self.steps());
        let window = settings.start_timeout();
        if self.check.is_none() {
            return Phase::Health.lines([steps.wait_until_ready(window), sleep(BRIEF)]);
        }
        let mut comment = "The cluster works.".to_owned();
        if self.check == self.stack.strict_check.as_ref() {
            comment += " With `--max-redirs 0`, a redirect fails the check.";
        }
        let limit = settings.check_timeout.map(seconds);
        let keys = json!({"within": seconds(window), "count": 3, "limit": limit});
        let probe = steps.probe(self.settling_time, keys);
        vec![Phase::Health.line(probe).explain(comment)]
    }

    /// The check must pass so often, on machines that are set up.
    pub fn checks(&self, count: u32, length: Duration) -> Vec<Line> {
        let limit = seconds(self.stack.settings.check_timeout());
        let keys = json!({"count": count, "limit": limit, "interval": "20ms"});
        Phase::Health.lines([match self.check {
            Some(_) => self.steps().probe(length, keys),
            None => sleep(length.max(BRIEF)),
        }])
    }

    /// The check must pass once more. Null if the writes were the check, or an upgrade is explored.
    pub fn check_after_work(&self) -> Line {
        let is_needed = !self.stack.is_checked_by_work() && !self.stack.is_upgrade();
        let limit = seconds(self.stack.settings.check_timeout());
        let keys = json!({"within": seconds(CHECK_AFTER_WORK), "count": 1, "limit": limit});
        let probe = is_needed.then(|| self.steps().probe(Duration::ZERO, keys));
        Phase::Health.line(probe.unwrap_or_default())
    }

    /// Runs the check while no member can answer.
    pub fn blackout(&self, members: Vec<String>) -> Vec<Line> {
        let all = Target::new("", members);
        let steps = self.steps();
        let probe = steps.probe(Duration::ZERO, lenient(steps.usual_check + BRIEF));
        let mut lines = vec![
            Phase::Fault.line(all.step("pause")),
            Phase::Watch.line(probe),
            Phase::Repair.line(all.begin("resume")),
        ];
        lines.extend(self.first_checks());
        lines
    }

    /// On machines that are set up. With `is_new`, they have not been through the stages that lead to it.
    pub fn experiment(
        &self,
        experiment: &Experiment,
        is_new: bool,
        time_left: Duration,
    ) -> Vec<Line> {
        let mut work = self.write_work(Purpose::Search, true);
        if let Some(mut lines) = self.write_stage(experiment, work.clone(), (1, false)) {
            lines.retain(|line| is_new || line.round == OWN_ROUND);
            return lines;
        }
        let health = match self.members_with_ports(true) {
            Some(members) if self.check.is_none() => wait_for_ports(&members, 2 * BRIEF),
            _ => self.probe_before(experiment),
        };
        if let Some(keys) = work.as_mut().filter(|_| experiment.scenario.is_sweep()) {
            let share = time_left.min(self.stack.settings.budget() / SWEEP_SHARE);
            keys["budget"] = seconds(share.clamp(SHORTEST_SWEEP, LONGEST_SWEEP)).into();
        }
        let script = self.write_script(experiment, |_| Some(Purpose::Search));
        let mut lines = vec![Phase::Health.line(health)];
        lines.extend(self.with_writers(self.arrange(experiment, script), experiment, work));
        lines
    }

    /// Only the steps of [`Self::experiment`] that follow its repairs.
    pub fn aftermath(&self, experiment: &Experiment) -> Vec<Line> {
        let script = self.write_script(experiment, |_| Some(Purpose::Search));
        script.aftermath
    }

    /// After a `rest`, a new piece of work must get through. Its `read` shows what has become of the earlier ones.
    pub fn audit(&self, rest: Duration) -> Vec<Line> {
        let settings = &self.stack.settings;
        let lag = settings.limit(&KEEPS).max(settings.limit(&RECOVERS));
        let [limit, lag] = [lag + self.hang_limit(), lag].map(seconds);
        let keys =
            json!({"within": limit, "limit": limit, "lag": lag, "count": 1, "allow_hangs": true});
        let probe = self.steps().with_work().probe(Duration::ZERO, keys);
        Phase::Health.lines([sleep(rest), probe])
    }

    /// The steps after the setup that fail if the symptom shows. With `needs_control`, they first show
    /// that the check does not fail by itself.
    pub fn reproducer(
        &self,
        rounds: &Rounds,
        Symptom { rule, breach }: &Symptom,
        needs_control: bool,
    ) -> Vec<Line> {
        let work = self.write_work(Purpose::Reproduce(Severity::Damage), rule.is_about_work());
        let first = &rounds.experiments[0];
        if let Some(lines) = self.write_stage(first, work.clone(), (2, needs_control)) {
            return lines;
        }
        let mut lines = Vec::new();
        if needs_control {
            let keys = json!({"count": 5, "interval": "0.1s", "limit": seconds(self.hang_limit())});
            let probe = self.steps().probe(CONTROL_TIME, keys);
            let line = Phase::Control.line(probe);
            lines.push(line.explain("The check is not flaky by itself."));
        }
        let purpose = |other: &Rule| {
            if other.word == rule.word {
                return Some(Purpose::Reproduce(breach.severity));
            }
            let is_needed = other.is_always_measured;
            is_needed.then_some(Purpose::Reproduce(Severity::Damage))
        };
        // The reproducer of an earlier phase ends while the fault is in force.
        let work = work.filter(|_| rule.phase >= Phase::Recovery);
        for (round, experiment) in rounds.experiments.iter().enumerate() {
            let mut own = Vec::new();
            if round > 0 && rounds.are_alternatives {
                let comment = "Another replica may have this role on new machines.";
                let traffic = self.steps().traffic(SETTLING_TIME);
                own.push(Phase::Fault.line(traffic).explain(comment));
            }
            if experiment.cast.target.extent == Extent::Busiest {
                let comment = "The traffic of these checks shows which replica does the work.";
                let checks = self.probe_before(experiment);
                own.push(Phase::Health.line(checks).explain(comment));
            }
            let fault = self.arrange(experiment, self.write_script(experiment, purpose));
            own.extend(self.with_writers(fault, experiment, work.clone()));
            lines.extend(put_in_round(own, round));
        }
        // It ends with the steps of its rule.
        let last = lines.iter().rposition(|line| line.phase == rule.phase);
        let mut later = lines.split_off(last.map_or(lines.len(), |index| index + 1));
        later.retain(|line| line.phase == Phase::Audit);
        lines.extend(later);
        lines
    }

    fn write_stage(
        &self,
        experiment: &Experiment,
        work: Option<Value>,
        (factor, needs_control): (u32, bool),
    ) -> Option<Vec<Line>> {
        let stage = experiment.stage.as_ref()?;
        let stages = self.stages();
        let mut own = stages.write_health(stage, needs_control);
        own.extend(self.with_writers(stages.write(stage, factor), experiment, work));
        let has_old_check = self.check.is_some_and(|check| !check["release"].is_null());
        if has_old_check && factor == 1 && stage.name() == PLAIN_UPGRADE {
            own.push(stages.write_old_check());
        }
        Some([stages.write_lead(stage), put_in_round(own, OWN_ROUND)].concat())
    }

    fn with_writers(
        &self,
        mut lines: Vec<Line>,
        experiment: &Experiment,
        work: Option<Value>,
    ) -> Vec<Line> {
        let Some(mut work) = work else {
            return lines;
        };
        if experiment.scenario.is_sweep() {
            let is_usual = self.replicas == self.stack.cluster.replicas;
            work["replicas"] = json!((!is_usual).then_some(&self.replicas));
            // At its end, a sweep watches for this time.
            if work["once"].is_string() && !experiment.least_aftermath.is_zero() {
                work["once"] = seconds(experiment.least_aftermath).into();
            }
        }
        for keys in lines
            .iter_mut()
            .filter_map(|line| line.step.get_mut("workload"))
        {
            if let Some(steady) = keys.get_mut("steady") {
                steady["stores"] = json!(self.stores);
            } else if keys["together"] != 1 && !self.stores.is_empty() {
                keys["servers"] = json!(self.stores);
            }
        }
        add_writers(&mut lines, experiment, work, self.piece_time);
        lines
    }

    pub fn case<'e>(
        &'e self,
        rule: &Rule,
        experiment: &'e Experiment,
        purpose: Purpose,
    ) -> Case<'e> {
        let settings = &self.stack.settings;
        let mut limit = settings.limit(rule);
        // A member may need as long for its return as for its first start.
        if rule.phase == Phase::Return && !settings.has_limit(rule) {
            limit = limit.max(Duration::from_secs(2 * self.setup_time.as_secs()));
        }
        let mut patience = settings.patience(rule, limit);
        if rule.word == RECOVERS.word
            && !experiment.scenario.has_fault()
            && !settings.has_limit(rule)
        {
            limit = limit.min(CHECK_AFTER_WORK);
            patience = limit;
        }
        Case {
            experiment,
            purpose,
            limit,
            patience,
            steps: self.steps(),
            members_with_ports: self.members_with_ports(true),
            write_messages: self.write_messages,
            hang_limit: self.hang_limit(),
        }
    }

    /// The keys for the commands `write` and `read`, and for their rules if it `judges_work`.
    fn write_work(&self, purpose: Purpose, judges_work: bool) -> Option<Value> {
        let settings = &self.stack.settings;
        let mut keys = self.stack.work.clone()?;
        let limit = settings.limit(&RECOVERS);
        let mut window = purpose.window(limit, settings.patience(&RECOVERS, limit));
        for rule in rules::ALL.iter().filter(|rule| rule.is_about_work()) {
            keys[rule.key] = false.into();
            if judges_work && settings.is_on(rule) {
                // The search itself gives missing work the rest of its time.
                let time = match purpose {
                    Purpose::Reproduce(Severity::Damage) => settings.time_for_damage(rule),
                    _ => settings.limit(rule),
                };
                keys[rule.key] = seconds(time).into();
                if rule.word == KEEPS.word {
                    window = window.max(time);
                }
            }
        }
        if settings.read.len() < 2 {
            keys["agrees"] = Value::Null;
        }
        keys[RECOVERS.key] = seconds(window).into();
        Some(keys)
    }

    /// Shows without any fault that `write` and `read` keep their contract for so many writes.
    pub fn work_control(&self, count: usize) -> Line {
        let work = self.write_work(Purpose::Reproduce(Severity::Delay), true);
        let step = work.map(|mut keys| {
            // In the first setup, it also waits for the start of the cluster.
            if self.setup_time.is_zero() {
                keys[RECOVERS.key] = seconds(self.stack.settings.start_timeout()).into();
                // Only later writes can tell a race from a `read` that prints each id twice.
                keys[ONCE.key] = false.into();
            }
            write_quickly(keys, count)
        });
        Phase::Control.line(step.unwrap_or_default())
    }

    /// Runs each `read` once, whatever its result is.
    pub fn read_once(&self) -> Line {
        let Stack { settings, .. } = self.stack;
        let keys = json!({"command": self.stack.list_reads().join("\n"), "from": settings.from});
        let probe = with_keys(keys, lenient(settings.check_timeout()));
        Phase::Control.line(json!({"probe": probe}))
    }

    /// Whether `rule` judges the experiment of `case`.
    pub(crate) fn is_judged(&self, rule: &Rule, case: &Case<'_>) -> bool {
        self.stack.settings.is_on(rule)
            && !case.experiment.skipped_rules.contains(&rule.word)
            && (rule.applies)(case)
    }

    /// The steps of the scenario, and those of each rule that has a purpose.
    fn write_script(
        &self,
        experiment: &Experiment,
        purpose: impl Fn(&Rule) -> Option<Purpose>,
    ) -> Script {
        let mut script = (experiment.scenario.steps)(experiment, self.steps());
        if experiment.form == Form::Busy {
            script.faults = vec![self.steps().under_traffic(script.faults)];
        }
        for rule in rules::ALL {
            let Some(purpose) = purpose(rule) else {
                continue;
            };
            let case = self.case(rule, experiment, purpose);
            if rule.is_always_measured || self.is_judged(rule, &case) {
                (rule.add_steps)(&case, &mut script);
            }
        }
        script.aftermath.sort_by_key(|line| line.phase);
        script
    }

    fn arrange(&self, experiment: &Experiment, script: Script) -> Vec<Line> {
        let mut lines = Phase::Fault.lines(script.faults);
        let title = if experiment.scenario.has_fault() {
            "The fault"
        } else {
            "The work"
        };
        lines[0].comment = format!("{title}: {}.", experiment.describe());
        if !script.repairs.is_empty() {
            lines.push(script.watch.unwrap_or_else(|| self.plain_watch(experiment)));
        }
        [lines, Phase::Repair.lines(script.repairs), script.aftermath].concat()
    }

    fn plain_watch(&self, experiment: &Experiment) -> Line {
        let length = experiment.length();
        if !experiment.has_requests || self.check.is_none() {
            return Phase::Watch.line(sleep(length));
        }
        let line = Phase::Watch.line(self.steps().traffic(length));
        line.explain("Requests meet the fault, and may fail.")
    }

    fn probe_before(&self, experiment: &Experiment) -> Value {
        let counts_traffic = experiment.cast.target.extent == Extent::Busiest;
        let count = if counts_traffic { 5 } else { 1 };
        let keys = json!({"count": count, "limit": seconds(self.hang_limit())});
        self.steps().probe(Duration::ZERO, keys)
    }

    /// The Compose services with ports: `all`, or those without a health check.
    fn members_with_ports(&self, all: bool) -> Option<String> {
        let members = self.stack.outline.members().filter(|(service, _)| {
            service.ports.iter().any(|port| !port.is_udp) && (all || !service.has_health_check)
        });
        let names: Vec<&str> = members.map(|(_, member)| member).collect();
        (!names.is_empty()).then(|| names.join(" "))
    }

    pub(crate) fn hang_limit(&self) -> Duration {
        self.steps().usual_check + self.stack.settings.limit(&ANSWERS)
    }
}

fn put_in_round(lines: Vec<Line>, round: usize) -> Vec<Line> {
    let lines = lines.into_iter();
    lines.map(|line| Line { round, ..line }).collect()
}
