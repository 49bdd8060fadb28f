//! The steps of an experiment, and of its reproducer.

use std::time::Duration;

use banquet_sdk::wording::time;
use serde_json::{Value, json};

use super::experiment::{Experiment, Fault, Rule, Variation};
use super::stack::Stack;

const BRIEF: Duration = Duration::from_secs(2);
/// The time in which a program that has started can give up on its server.
const HEAD_START: Duration = Duration::from_secs(5);
/// More than the 30 seconds after which many clients give up.
const LONG: Duration = Duration::from_secs(35);
/// A slower check runs fewer times.
const SLOW_CHECK: Duration = Duration::from_secs(3);

/// The purpose of a step, which decides what its failure means.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Role {
    Setup,
    /// The command of `--prepare`.
    Prepare,
    /// Shows that the cluster works before the fault.
    Health,
    Fault,
    /// Runs while the fault is in force.
    Watch,
    Repair,
    Recovery,
    Return,
}

#[derive(Clone, Debug)]
pub(super) struct Line {
    pub role: Role,
    pub comment: String,
    pub step: Value,
}

fn line(role: Role, comment: impl Into<String>, step: Value) -> Line {
    Line {
        role,
        comment: comment.into(),
        step,
    }
}

/// Writes steps with the times that the baseline has measured.
#[derive(Clone, Copy)]
pub(super) struct Writer<'a> {
    pub stack: &'a Stack,
    pub usual_check: Duration,
    pub setup_time: Duration,
    /// The one rule of a reproducer. Without it, the steps judge all rules, and go on after a broken one.
    pub focus: Option<Rule>,
    /// Whether the driver can tell that a shutdown needed force.
    pub sees_shutdowns: bool,
}

impl<'a> Writer<'a> {
    pub fn new(stack: &'a Stack) -> Self {
        let has_control = |name: &str| {
            stack
                .session
                .registry()
                .driver(name)
                .is_ok_and(|it| it.as_power_control().is_some())
        };
        Self {
            stack,
            usual_check: stack.settings.check_timeout(),
            setup_time: Duration::ZERO,
            focus: None,
            sees_shutdowns: stack.members().all(|it| has_control(&it.driver.name)),
        }
    }

    /// The steps from new machines to a working cluster.
    pub fn setup(&self) -> Vec<Line> {
        let (stack, settings) = (self.stack, &self.stack.settings);
        let waits = self.wait_for_ports(stack.check.is_none(), 20);
        let mut lines = Vec::from_iter(waits.map(|it| line(Role::Setup, "", it)));
        if let Some(command) = &settings.prepare {
            let step = settings
                .from
                .as_ref()
                .map_or("run".into(), |it| format!("exec {it}"));
            lines.push(line(
                Role::Prepare,
                "",
                json!({"step": step, "command": stack.portable(command), "timeout": "10m"}),
            ));
        }
        lines.extend(
            stack
                .added_verifies
                .iter()
                .map(|it| line(Role::Setup, "", json!(format!("verify {it}")))),
        );
        let limit = settings.check_timeout.map(seconds);
        let keys =
            json!({"within": seconds(settings.limit(Rule::Recovers)), "count": 3, "limit": limit});
        let health = self.probe(&keys).or_else(|| self.wait_until_ready());
        lines.push(line(
            Role::Health,
            "The cluster works.",
            health.unwrap_or_else(|| sleep(BRIEF)),
        ));
        lines
    }

    /// On machines that are set up.
    pub fn baseline(&self) -> Vec<Line> {
        let limit = seconds(self.stack.settings.check_timeout());
        let probe = self.probe(
            &json!({"count": self.runs(10), "for": "3s", "limit": limit, "interval": "20ms"}),
        );
        vec![line(
            Role::Health,
            "",
            probe.unwrap_or_else(|| sleep(HEAD_START)),
        )]
    }

    /// Runs the check while no member can answer.
    pub fn blackout(&self, members: &[String]) -> Vec<Line> {
        let (members, keys) = (
            members.join(" "),
            json!({"count": 1, "limit": self.patience(BRIEF), "allow_errors": true, "allow_hangs": true}),
        );
        let mut lines = vec![line(Role::Fault, "", json!(format!("pause {members}")))];
        lines.extend(self.probe(&keys).map(|it| line(Role::Watch, "", it)));
        lines.push(line(Role::Repair, "", json!(format!("resume {members}"))));
        lines.extend(self.aftermath(BRIEF));
        lines
    }

    /// On machines that are set up.
    pub fn experiment(&self, experiment: &Experiment) -> Vec<Line> {
        let health = self
            .probe(&json!({"count": 1, "limit": self.hang_limit()}))
            .or_else(|| self.wait_for_ports(true, 4));
        let mut lines = Vec::from_iter(health.map(|it| line(Role::Health, "", it)));
        lines.extend(self.disturbance(experiment));
        lines
    }

    /// The test that may show `rule` on new machines. With `needs_control`, it first shows that the check
    /// does not fail by itself.
    pub fn reproducer(self, experiment: &Experiment, rule: Rule, needs_control: bool) -> Vec<Line> {
        let writer = Self {
            focus: Some(rule),
            ..self
        };
        let mut lines = writer.setup();
        let control = writer
            .probe(&json!({"for": seconds(2 * LONG), "limit": self.hang_limit()}))
            .filter(|_| needs_control);
        lines.extend(control.map(|it| line(Role::Health, "The check is not flaky by itself.", it)));
        lines.extend(experiment.rounds().flat_map(|it| writer.disturbance(it)));
        let role = match rule {
            Rule::Stops => Role::Fault,
            Rule::Answers | Rule::FailsOver => Role::Watch,
            Rule::Recovers => Role::Recovery,
            Rule::Returns => Role::Return,
        };
        let last = lines.iter().rposition(|it| it.role == role);
        lines.truncate(last.map_or(lines.len(), |it| it + 1));
        lines
    }

    fn disturbance(&self, experiment: &Experiment) -> Vec<Line> {
        let own = experiment.target.members.join(" ");
        let other = experiment
            .other
            .as_ref()
            .map(|it| it.members.join(" "))
            .unwrap_or_default();
        let mut faults = self.fault_steps(experiment, &own, &other);
        let mut repairs = Vec::from_iter(match experiment.fault {
            Fault::Recreate => None,
            Fault::Pause => Some(json!({"step": format!("resume {own}"), "wait": false})),
            Fault::Isolate | Fault::Cut | Fault::Slow => Some(json!("heal")),
            Fault::EarlyStart => Some(start(&other)),
            Fault::Kill | Fault::SilentKill | Fault::Stop | Fault::NewAddress => Some(start(&own)),
        });
        match experiment.variation {
            Variation::Pair => {
                faults.push(json!(format!("kill {other}")));
                repairs.insert(0, start(&other));
            }
            Variation::InTurn => faults = [self.earlier_restart(&other), faults].concat(),
            Variation::Busy => faults = vec![self.under_traffic(faults, BRIEF / 2)],
            Variation::Blocked => {
                // A slow check needs time to reach the link.
                let lead = BRIEF / 2 + Duration::from_secs(self.usual_check.as_secs());
                faults = vec![
                    json!(format!("partition {own} | {other}")),
                    self.under_traffic(faults, lead),
                    json!("heal"),
                ];
            }
            _ => {}
        }
        let mut lines = Vec::from_iter(faults.into_iter().map(|it| line(Role::Fault, "", it)));
        lines[0].comment = format!("The fault: {}.", experiment.describe_own_fault());
        if !repairs.is_empty() {
            lines.push(self.watch(experiment));
        }
        lines.extend(repairs.into_iter().map(|it| line(Role::Repair, "", it)));
        let is_thorough = self.focus.is_some() || experiment.is_long();
        lines.extend(self.aftermath(if is_thorough { HEAD_START } else { BRIEF }));
        lines
    }

    fn fault_steps(&self, experiment: &Experiment, own: &str, other: &str) -> Vec<Value> {
        let graceful = (self.judges(Rule::Stops) && self.sees_shutdowns).then_some(true);
        let stop = |new_address: bool| {
            json!({
                "step": format!("stop {own}"),
                "new_address": (new_address && self.focus != Some(Rule::Stops)).then_some(true),
                "graceful": graceful,
                "allow_failure": graceful.and(self.goes_on()),
                "accept_warnings": (self.focus == Some(Rule::Stops)).then_some(["fault-not-observed"]),
            })
        };
        vec![match experiment.fault {
            Fault::Kill => json!({"step": format!("kill {own}")}),
            Fault::SilentKill => json!({"step": format!("kill {own}"), "silent": true}),
            Fault::Stop => stop(false),
            Fault::NewAddress => stop(true),
            Fault::Pause => json!(format!("pause {own}")),
            Fault::Isolate => json!(format!("partition {own} | rest")),
            Fault::Recreate if self.stack.outline.services.is_empty() => {
                json!(format!("recreate {own}"))
            }
            Fault::Recreate => {
                json!({"step": format!("recreate {own}"), "anonymous_volumes": "drop"})
            }
            Fault::Cut => json!(format!("partition {own} | {other}")),
            Fault::Slow => {
                let delay = match experiment.variation {
                    Variation::Severe => "6s",
                    // Requests must still succeed, so that queues and limits come under pressure.
                    Variation::Long => "200ms",
                    _ => "500ms",
                };
                json!({"step": format!("delay {other} > {own}"), "by": delay})
            }
            Fault::EarlyStart => {
                return vec![
                    json!(format!("stop {own}")),
                    json!(format!("stop {other}")),
                    start(own),
                ];
            }
        }]
    }

    /// Clients notice the loss of `members`, and then have time to use them again.
    fn earlier_restart(&self, members: &str) -> Vec<Value> {
        let traffic = |length| self.traffic(length, None);
        let settling = self.stack.settings.limit(Rule::FailsOver);
        vec![
            json!(format!("kill {members}")),
            traffic(BRIEF),
            json!(format!("start {members}")),
            traffic(settling),
        ]
    }

    /// The `faults` begin when the check has run for the time `lead`.
    fn under_traffic(&self, faults: Vec<Value>, lead: Duration) -> Value {
        let delayed = [vec![sleep(lead)], faults].concat();
        json!({"concurrent": [self.traffic(lead + BRIEF / 2, Some("1ms")), {"steps": delayed}]})
    }

    /// Runs the check, whatever its results are.
    fn traffic(&self, length: Duration, interval: Option<&str>) -> Value {
        let limit = self.patience(length.min(HEAD_START * 2));
        let keys = json!({"count": 1, "for": seconds(length), "interval": interval, "limit": limit, "allow_errors": true, "allow_hangs": true});
        self.probe(&keys).unwrap_or_else(|| sleep(length))
    }

    fn watch(&self, experiment: &Experiment) -> Line {
        let (length, fault) = (fault_length(experiment), experiment.fault);
        let hits_entrance = !matches!(fault, Fault::Cut | Fault::Slow)
            && experiment.targets().any(|it| it.is_entrance);
        // A delay adds up over round trips. That is a hang only if it is small, and the check is quick.
        let may_add_up =
            fault == Fault::Slow && (!experiment.is_long() || self.usual_check > SLOW_CHECK);
        let must_answer = self.judges(Rule::Answers) && !hits_entrance && !may_add_up;
        let is_one_replica = experiment.target.is_redundant
            && !experiment.is_of_edge()
            && experiment.variation != Variation::Pair;
        // Only some requests reach a replica.
        let count = self.runs(if is_one_replica { 5 } else { 2 });
        let (comment, keys) = if experiment.variation == Variation::Idle
            || self.stack.check.is_none()
        {
            return line(Role::Watch, "", sleep(length));
        } else if self.judges(Rule::FailsOver) && is_one_replica {
            let within = self.stack.settings.limit(Rule::FailsOver);
            let length = if self.focus.is_some() {
                length.max(within)
            } else {
                length
            };
            (
                format!(
                    "Rule `fails-over`: the other replicas take over within {}.",
                    time(within)
                ),
                json!({"within": seconds(within), "count": count, "for": seconds(length), "limit": self.hang_limit(), "allow_hangs": (!must_answer).then_some(true)}),
            )
        } else if must_answer {
            (
                "Rule `answers`: the check may fail, but it must not hang.".into(),
                json!({"count": count, "for": seconds(length), "limit": self.hang_limit(), "allow_errors": true}),
            )
        } else if self.focus.is_some() && !hits_entrance && fault != Fault::Slow {
            let keys = json!({"count": 2, "for": seconds(length), "limit": self.hang_limit(), "allow_errors": true, "allow_hangs": true});
            ("Requests meet the fault, and may fail.".into(), keys)
        } else {
            return line(
                Role::Watch,
                "Requests meet the fault, and may fail.",
                self.traffic(length, None),
            );
        };
        let mut step = self.probe(&keys).unwrap_or_default();
        step["allow_failure"] = json!(self.goes_on());
        line(Role::Watch, comment, step)
    }

    /// These steps run even if their rules are off, because the next experiment needs a healthy cluster.
    fn aftermath(&self, steady: Duration) -> impl Iterator<Item = Line> {
        let within = self.stack.settings.limit(Rule::Recovers);
        let keys = json!({"within": seconds(within), "count": self.runs(5), "for": seconds(steady), "limit": self.hang_limit(), "allow_hangs": true});
        let recovery = self.probe(&keys).map(|it| {
            line(
                Role::Recovery,
                format!(
                    "Rule `recovers`: the check passes steadily within {}.",
                    time(within)
                ),
                it,
            )
        });
        let ready = self.wait_until_ready().map(|it| {
            line(
                Role::Return,
                "Rule `returns`: all members are ready again.",
                it,
            )
        });
        let ports = self
            .wait_for_ports(true, within.as_secs().max(1))
            .filter(|_| recovery.is_none());
        let ports = ports.map(|it| {
            line(
                Role::Recovery,
                "Rule `recovers`: the ports answer again.",
                it,
            )
        });
        [recovery, ready, ports].into_iter().flatten()
    }

    fn probe(&self, keys: &Value) -> Option<Value> {
        let mut all = self.stack.check.as_ref()?.as_object()?.clone();
        all.extend(keys.as_object()?.clone());
        Some(json!({"probe": all}))
    }

    fn wait_until_ready(&self) -> Option<Value> {
        let (stack, settings) = (self.stack, &self.stack.settings);
        let suites = Vec::from_iter(
            stack
                .members()
                .filter(|it| it.service.ready.is_some())
                .map(|it| it.suite.as_str()),
        );
        let names = if suites.len() == stack.cluster.members.len() {
            "all".into()
        } else {
            suites.join(" ")
        };
        let usual = settings
            .limit(Rule::Returns)
            .max(Duration::from_secs(2 * self.setup_time.as_secs()));
        let timeout = seconds(settings.written_limit(Rule::Returns).unwrap_or(usual));
        (!suites.is_empty()).then(|| json!({"step": format!("wait {names}"), "timeout": timeout}))
    }

    /// For the Compose services with ports: `all`, or those without a health check.
    fn wait_for_ports(&self, all: bool, timeout: u64) -> Option<Value> {
        let members = self.stack.outline.members().filter(|(it, _)| {
            it.ports.iter().any(|it| !it.is_udp) && (all || !it.has_health_check)
        });
        let names = Vec::from_iter(members.map(|it| it.1)).join(" ");
        (!names.is_empty()).then(|| json!({"step": format!("wait {names}"), "ports": true, "timeout": format!("{timeout}s")}))
    }

    fn judges(&self, rule: Rule) -> bool {
        self.stack.settings.is_on(rule) && self.focus.is_none_or(|it| it == rule)
    }

    fn goes_on(&self) -> Option<bool> {
        let settings = &self.stack.settings;
        // An accepted finding must not hide the rules after it.
        let ends_at_first = settings.fail_fast && settings.accept.is_empty();
        (self.focus.is_none() && !ends_at_first).then_some(true)
    }

    /// A reproducer asks twice as often, so that it does not pass by luck.
    fn runs(&self, count: u32) -> u32 {
        let count = if self.usual_check > SLOW_CHECK {
            count.div_ceil(3)
        } else {
            count
        };
        if self.focus.is_some() {
            2 * count
        } else {
            count
        }
    }

    fn hang_limit(&self) -> Value {
        self.patience(self.stack.settings.limit(Rule::Answers))
    }

    fn patience(&self, extra: Duration) -> Value {
        seconds(Duration::from_secs_f64(self.usual_check.as_secs_f64().ceil()) + extra)
    }
}

/// No check runs during the faults.
pub(super) fn without_requests(mut lines: Vec<Line>) -> Vec<Line> {
    for watch in lines.iter_mut().filter(|it| it.role == Role::Watch) {
        *watch = line(Role::Watch, "", sleep(BRIEF));
    }
    lines
}

/// The least time for which the fault is in force.
pub(super) fn fault_length(experiment: &Experiment) -> Duration {
    match (experiment.variation, experiment.fault) {
        (Variation::Severe, _) => LONG / 5,
        (Variation::Long, Fault::EarlyStart) => LONG + experiment.startup,
        (Variation::Long, _) => LONG,
        (Variation::Longer, _) => 2 * LONG,
        (_, Fault::EarlyStart) => HEAD_START + experiment.startup,
        _ => BRIEF,
    }
}

fn start(members: &str) -> Value {
    json!({"step": format!("start {members}"), "wait": false})
}

fn sleep(length: Duration) -> Value {
    json!(format!("sleep {}s", length.as_secs_f64()))
}

fn seconds(length: Duration) -> Value {
    json!(format!("{}s", length.as_secs_f64()))
}
