//! Writes the steps of the setup, of an experiment and of its reproducer.

use std::time::Duration;

use serde_json::Value;

use super::experiment::{Experiment, Form};
use super::script::{Line, Phase, Script};
use super::step::{Dialect, Probe, Step};
use super::target::Extent;
use super::work::{Rate, WorkLimits};
use super::work_lines::add_writers;
use crate::explore::results::{Finding, Severity};
use crate::explore::rules::rule::{Case, Purpose, Rule};
use crate::explore::rules::{self, ANSWERS, KEEPS, RECOVERS};
use crate::explore::stack::Stack;

const BRIEF: Duration = Duration::from_secs(2);
/// A wait for ports gives up on those that are still closed after half of this time.
pub(in crate::explore) const PORT_WAIT: Duration = Duration::from_secs(20);
/// The time for which a check that may be flaky must pass without a fault.
const CONTROL_TIME: Duration = Duration::from_secs(70);
/// The time in which clients take a replica back, before the next one gets the fault.
const SETTLING_TIME: Duration = Duration::from_secs(10);

/// It has the check and the times that the baseline has measured.
#[derive(Clone, Copy)]
pub(in crate::explore) struct Writer<'a> {
    pub stack: &'a Stack,
    /// The keys of `probe` that name the check.
    pub check: Option<&'a Value>,
    pub usual_check: Duration,
    pub setup_time: Duration,
    /// The time that each of many writes needs until it is done.
    pub piece_time: Duration,
    pub port_wait: Duration,
    /// On new machines, the check must pass for this time.
    pub settling_time: Option<Duration>,
}

/// The faults of a reproducer, one after another.
#[derive(Clone)]
pub(in crate::explore) struct Rounds {
    pub experiments: Vec<Experiment>,
    /// Whether they differ only in their replica, and each may show the bug by itself.
    pub are_alternatives: bool,
}

impl Rounds {
    pub fn once(experiment: &Experiment) -> Self {
        Self::series(vec![experiment.clone()])
    }

    pub(crate) fn series(experiments: Vec<Experiment>) -> Self {
        Self {
            experiments,
            are_alternatives: false,
        }
    }
}

impl<'a> Writer<'a> {
    pub fn new(stack: &'a Stack) -> Self {
        Self {
            stack,
            check: stack.check.as_ref(),
            usual_check: stack.settings.check_timeout(),
            setup_time: Duration::ZERO,
            piece_time: Duration::ZERO,
            port_wait: PORT_WAIT,
            settling_time: None,
        }
    }

    /// Each line that the cluster has a use for, with its step.
    pub(crate) fn render_steps<'l>(
        &self,
        lines: impl IntoIterator<Item = &'l Line>,
    ) -> Vec<(&'l Line, Value)> {
        let ready = self
            .stack
            .members()
            .filter(|member| member.service.ready.is_some());
        let suites: Vec<&str> = ready.map(|member| member.suite.as_str()).collect();
        let dialect = Dialect {
            check: self.check,
            work: self.stack.work.as_ref(),
            usual_check: self.whole_check(),
            has_services: !self.stack.outline.services.is_empty(),
            members_with_ready: match suites.len() {
                0 => None,
                count if count == self.stack.first_members().count() => Some("all".into()),
                _ => Some(suites.join(" ")),
            },
        };
        let values = lines
            .into_iter()
            .map(|line| Some((line, line.step.to_value(&dialect)?)));
        values.flatten().collect()
    }

    /// The steps from new machines to a working cluster.
    pub(crate) fn setup(&self) -> Vec<Line> {
        let stack = self.stack;
        let mut lines: Vec<Line> = self.wait_for_first_start().into_iter().collect();
        if let Some(command) = &stack.settings.prepare {
            let release = stack.release_of(command);
            let command = stack.portable(command);
            let from = stack.settings.from.clone();
            lines.push(Line::new(
                Phase::Prepare,
                "",
                Step::Prepare {
                    command,
                    from,
                    release,
                },
            ));
        }
        for suite in &stack.added_verifies {
            lines.push(Line::new(Phase::Setup, "", Step::Verify(suite.clone())));
        }
        lines.extend(self.first_checks());
        lines
    }

    /// A check waits by itself, but `prepare` may not.
    pub(crate) fn wait_for_first_start(&self) -> Option<Line> {
        if self.check.is_some() && self.stack.settings.prepare.is_none() {
            return None;
        }
        let members = self.members_with_ports(self.check.is_none())?;
        let wait = Step::WaitForPorts {
            members,
            timeout: self.port_wait,
        };
        Some(Line::new(Phase::Ports, "", wait))
    }

    /// The end of the setup.
    pub(crate) fn first_checks(&self) -> Vec<Line> {
        let settings = &self.stack.settings;
        let comment = if self.check.is_some() && self.check == self.stack.strict_check.as_ref() {
            "The cluster works. With `--max-redirs 0`, a redirect fails the check."
        } else {
            "The cluster works."
        };
        if self.check.is_none() {
            let steps = [
                Step::WaitUntilReady(settings.start_timeout()),
                Step::Sleep(BRIEF),
            ];
            return steps.map(|step| Line::new(Phase::Health, "", step)).into();
        }
        let probe = Probe {
            within: Some(settings.start_timeout()),
            count: 3,
            length: self.settling_time,
            limit: settings.check_timeout,
            ..Probe::default()
        };
        vec![Line::new(Phase::Health, comment, Step::Probe(probe))]
    }

    /// The check must pass so often, on machines that are set up.
    pub fn checks(&self, count: u32, length: Option<Duration>) -> Vec<Line> {
        let probe = Probe {
            count,
            length,
            limit: Some(self.stack.settings.check_timeout()),
            interval: Some(Duration::from_millis(20)),
            ..Probe::default()
        };
        let step = match self.check {
            Some(_) => Step::Probe(probe),
            None => Step::Sleep(length.unwrap_or(BRIEF)),
        };
        vec![Line::new(Phase::Health, "", step)]
    }

    /// Runs the check while no member can answer.
    pub(crate) fn blackout(&self, members: &[String]) -> Vec<Line> {
        let members = members.join(" ");
        let probe = Probe::lenient(Duration::ZERO, self.whole_check() + BRIEF);
        let mut lines = vec![
            Line::new(Phase::Fault, "", Step::Pause(members.clone())),
            Line::new(Phase::Watch, "", Step::Probe(probe)),
            Line::new(Phase::Repair, "", Step::Resume(members)),
        ];
        lines.extend(self.first_checks());
        lines
    }

    /// On machines that are set up.
    pub fn experiment(&self, experiment: &Experiment) -> Vec<Line> {
        let health = match self
            .members_with_ports(true)
            .filter(|_| self.check.is_none())
        {
            Some(members) => Step::WaitForPorts {
                members,
                timeout: 2 * BRIEF,
            },
            None => Step::Probe(self.probe_before(experiment)),
        };
        let mut lines = vec![Line::new(Phase::Health, "", health)];
        let script = self.write_script(experiment, |_| Some(Purpose::Search));
        let mut own = self.arrange(experiment, script);
        add_writers(
            &mut own,
            experiment,
            self.work_limits(Purpose::Search),
            self.piece_time,
            true,
        );
        lines.extend(own);
        lines
    }

    /// Only the steps of [`Self::experiment`] that follow its repairs.
    pub(crate) fn aftermath(&self, experiment: &Experiment) -> Vec<Line> {
        self.write_script(experiment, |_| Some(Purpose::Search))
            .aftermath
    }

    /// The steps after the setup that fail if `rule` is broken this badly. With `needs_control`, they first show
    /// that the check does not fail by itself.
    pub fn reproducer(
        &self,
        rounds: &Rounds,
        (rule, severity): (&Rule, Severity),
        needs_control: bool,
    ) -> Vec<Line> {
        let mut lines = Vec::new();
        if needs_control {
            let probe = Probe {
                count: 5,
                length: Some(CONTROL_TIME),
                interval: Some(Duration::from_millis(100)),
                limit: Some(self.hang_limit()),
                ..Probe::default()
            };
            let comment = "The check is not flaky by itself.";
            lines.push(Line::new(Phase::Control, comment, Step::Probe(probe)));
        }
        let purpose = |other: &Rule| {
            if other.word == rule.word {
                return Some(Purpose::Reproduce(severity));
            }
            other
                .is_always_measured
                .then_some(Purpose::Reproduce(Severity::Damage))
        };
        let mut limits = self.work_limits(Purpose::Reproduce(Severity::Damage));
        if !rule.is_about_work() {
            limits.0.retain(|key, _| *key == RECOVERS.key);
        }
        for (round, experiment) in rounds.experiments.iter().enumerate() {
            let mut own = Vec::new();
            if round > 0 && rounds.are_alternatives {
                let comment = "Another replica may have this role on new machines.";
                own.push(Line::new(
                    Phase::Fault,
                    comment,
                    Step::Traffic(SETTLING_TIME),
                ));
            }
            if experiment.cast.target.extent == Extent::Busiest {
                let comment = "The traffic of these checks shows which replica does the work.";
                let probe = Step::Probe(self.probe_before(experiment));
                own.push(Line::new(Phase::Health, comment, probe));
            }
            let mut fault = self.arrange(experiment, self.write_script(experiment, purpose));
            // The reproducer of an earlier phase ends while the fault is in force.
            if rule.phase >= Phase::Recovery {
                add_writers(
                    &mut fault,
                    experiment,
                    limits.clone(),
                    self.piece_time,
                    false,
                );
            }
            own.extend(fault);
            lines.extend(own.into_iter().map(|line| Line { round, ..line }));
        }
        lines
    }

    /// Writes the file of `finding`, which has the setup and these `lines`.
    pub(crate) fn store_reproducer(
        &self,
        finding: &Finding,
        lines: &[Line],
    ) -> std::io::Result<()> {
        let command = finding.reproduce_command("kitchen");
        let title = format!(
            "{}\n{}\nRun this test in the project: {command}",
            finding.message, finding.hint
        );
        let setup = self.setup();
        let mut steps = self.render_steps(setup.iter().chain(lines));
        // The fix may remove the link.
        for keys in steps
            .iter_mut()
            .filter_map(|(_, step)| step.get_mut("sweep"))
        {
            keys["or_all"] = true.into();
        }
        let stack = self.stack;
        stack
            .template
            .write_reproducer(&finding.reproducer, &title, &steps, &stack.session)
    }

    pub fn case<'e>(&self, rule: &Rule, experiment: &'e Experiment, purpose: Purpose) -> Case<'e> {
        let settings = &self.stack.settings;
        let mut limit = settings.limit(rule);
        // A member may need as long for its return as for its first start.
        if rule.phase == Phase::Return && !settings.has_limit(rule) {
            limit = limit.max(Duration::from_secs(2 * self.setup_time.as_secs()));
        }
        Case {
            experiment,
            purpose,
            limit,
            patience: if settings.is_on(rule) {
                settings.patience(rule, limit)
            } else {
                limit
            },
            has_check: self.check.is_some(),
            members_with_ports: self.members_with_ports(true),
            usual_check: self.whole_check(),
            hang_limit: self.hang_limit(),
        }
    }

    /// Missing work gets as much time as a failing check. A double is damage as soon as its limit has passed.
    pub(crate) fn work_limits(&self, purpose: Purpose) -> WorkLimits {
        let settings = &self.stack.settings;
        let window = |rule: &Rule| {
            let limit = settings.limit(rule);
            // A loss needs no confirmation, so the search must not mistake a late repair for one.
            let purpose = match purpose {
                Purpose::Search if rule.is_about_work() => Purpose::Reproduce(Severity::Damage),
                other => other,
            };
            purpose.window(limit, settings.patience(rule, limit))
        };
        let mut limits = WorkLimits::default();
        for rule in rules::ALL {
            if rule.is_about_work() && settings.is_on(rule) {
                let limit = if rule.family == KEEPS.family {
                    window(rule)
                } else {
                    settings.limit(rule)
                };
                limits.0.insert(rule.key, limit);
            }
        }
        let slowest_repair = limits.0.get(KEEPS.key).copied().unwrap_or_default();
        limits
            .0
            .insert(RECOVERS.key, window(&RECOVERS).max(slowest_repair));
        limits
    }

    /// Shows without any fault that `write` and `read` keep their contract for so many writes.
    pub(crate) fn work_control(&self, count: usize) -> Line {
        let mut limits = self.work_limits(Purpose::Reproduce(Severity::Delay));
        // In the first setup, it also waits for the start of the cluster.
        if self.setup_time.is_zero() {
            limits
                .0
                .insert(RECOVERS.key, self.stack.settings.start_timeout());
        }
        Line::new(Phase::Control, "", Step::Work(Rate::Count(count), limits))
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
        let mut script = (experiment.scenario.steps)(&experiment.cast, experiment.form);
        if experiment.form == Form::Busy {
            script.faults = vec![Step::UnderTraffic(script.faults)];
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
        let faults = script.faults.into_iter();
        let mut lines: Vec<Line> = faults
            .map(|step| Line::new(Phase::Fault, "", step))
            .collect();
        lines[0].comment = format!("The fault: {}.", experiment.describe());
        if !script.repairs.is_empty() {
            lines.push(script.watch.unwrap_or_else(|| self.plain_watch(experiment)));
        }
        let repairs = script.repairs.into_iter();
        lines.extend(repairs.map(|step| Line::new(Phase::Repair, "", step)));
        lines.extend(script.aftermath);
        lines
    }

    fn plain_watch(&self, experiment: &Experiment) -> Line {
        let length = experiment.length();
        if !experiment.has_requests || self.check.is_none() {
            return Line::new(Phase::Watch, "", Step::Sleep(length));
        }
        Line::new(
            Phase::Watch,
            "Requests meet the fault, and may fail.",
            Step::Traffic(length),
        )
    }

    fn probe_before(&self, experiment: &Experiment) -> Probe {
        let counts_traffic = experiment.cast.target.extent == Extent::Busiest;
        Probe {
            count: if counts_traffic { 5 } else { 1 },
            limit: Some(self.hang_limit()),
            ..Probe::default()
        }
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
        self.whole_check() + self.stack.settings.limit(&ANSWERS)
    }

    pub(crate) fn whole_check(&self) -> Duration {
        Duration::from_secs_f64(self.usual_check.as_secs_f64().ceil().max(1.0))
    }
}
