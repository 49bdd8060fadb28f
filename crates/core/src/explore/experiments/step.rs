//! The steps that scenarios and rules can use, and their form in a kitchen file.

use std::time::Duration;

use serde_json::{Value, json};

use super::work::{Rate, SweepKeys, WorkLimits, seconds, write_workload};

/// The pause between two runs of the check. A shorter one would keep a processor busy for each copy.
const USUAL_INTERVAL: Duration = Duration::from_millis(300);
/// The pause in a probe that lasts for at least `LONG_PROBE`.
const LONG_INTERVAL: Duration = Duration::from_secs(1);
const LONG_PROBE: Duration = Duration::from_secs(30);
/// The most by which a request may outlast the usual check, if no rule watches it.
const TRAFFIC_PATIENCE: Duration = Duration::from_secs(10);
/// The traffic goes on for this time after the steps of [`Step::UnderTraffic`] have begun.
const TRAFFIC_TAIL: Duration = Duration::from_secs(1);

/// If `write` and `read` are the check, an id may appear so much later than usual.
const LAG_MARGIN: Duration = Duration::from_secs(4);

/// Members are written as in a kitchen file.
#[derive(Clone, Debug, PartialEq)]
pub(in crate::explore) enum Step {
    Stop(String),
    /// A stop that fails if it needs force.
    GracefulStop(String),
    /// The members come back at new addresses.
    StopAndMove(String),
    Kill(String),
    SilentKill(String),
    /// It does not wait until they are ready.
    Start(String),
    StartAndWait(String),
    Pause(String),
    Resume(String),
    Recreate(String),
    Isolate(String),
    Cut(String, String),
    Delay {
        from: String,
        to: String,
        by: Duration,
    },
    /// These steps begin under a delay, which ends with them or after `length`.
    WithDelay {
        from: String,
        to: String,
        by: Duration,
        length: Duration,
        steps: Vec<Self>,
    },
    Heal,
    Upgrade(Move),
    Sleep(Duration),
    /// Runs the check for this time, whatever its results are.
    Traffic(Duration),
    /// These steps begin while the check runs without a pause.
    UnderTraffic(Vec<Self>),
    /// The probe goes on for as long as these steps.
    During(Probe, Vec<Self>),
    Probe(Probe),
    WaitUntilReady(Duration),
    WaitForPort {
        member: String,
        port: u16,
        timeout: Duration,
    },
    WaitForPorts {
        members: String,
        timeout: Duration,
    },
    Prepare {
        command: String,
        from: Option<String>,
        release: Option<Value>,
    },
    Verify(String),
    /// The volumes of these members are full during the steps.
    WithFullVolumes(String, Vec<Self>),
    /// Writers run from here until [`Step::EndWriters`]. The steps in between become a block.
    BeginWriters(Rate, WorkLimits),
    EndWriters,
    /// Writes, with no other step beside them.
    Work(Rate, WorkLimits),
    /// Runs `write` for this time, whatever becomes of its work.
    WorkTraffic(Duration),
    Sweep(SweepKeys),
}

/// The keys of the step `upgrade`.
#[derive(Clone, Debug, Default, PartialEq)]
pub(in crate::explore) struct Move {
    pub members: String,
    /// Empty for the working tree.
    pub to: Vec<String>,
    pub command: Option<String>,
    pub job_delay: Option<Duration>,
    /// A job that does not succeed meanwhile is left to the next move.
    pub interruption: Option<Duration>,
}

/// Runs of the check. The fields are the keys of the step `probe`.
#[derive(Clone, Debug, Default, PartialEq)]
pub(in crate::explore) struct Probe {
    pub within: Option<Duration>,
    pub count: u32,
    pub length: Option<Duration>,
    pub limit: Option<Duration>,
    pub interval: Option<Duration>,
    pub allows_errors: bool,
    pub allows_hangs: bool,
    /// Whether the next steps run after its failure.
    pub may_fail: bool,
    /// Whether the check is that of the working tree, although the cluster has started at another release.
    pub has_new_check: bool,
}

impl Probe {
    /// One that cannot fail.
    pub(crate) fn lenient(length: Duration, limit: Duration) -> Self {
        Self {
            count: 1,
            length: Some(length),
            limit: Some(limit),
            allows_errors: true,
            allows_hangs: true,
            ..Self::default()
        }
    }
}

/// The facts about a cluster on which the text of a step depends.
#[derive(Clone)]
pub(in crate::explore) struct Dialect<'a> {
    /// The keys of `probe` that name the check.
    pub check: Option<&'a Value>,
    /// The keys that name the commands `write` and `read`.
    pub work: Option<&'a Value>,
    /// In whole seconds.
    pub usual_check: Duration,
    pub has_services: bool,
    /// The members that have `ready`.
    pub members_with_ready: Option<String>,
}

impl Step {
    pub(crate) fn replaces_machines(&self) -> bool {
        match self {
            Self::Recreate(_) => true,
            Self::UnderTraffic(steps) => steps.iter().any(Self::replaces_machines),
            _ => false,
        }
    }

    /// Returns `None` if the cluster has no use for it.
    pub fn to_value(&self, dialect: &Dialect<'_>) -> Option<Value> {
        Some(match self {
            Self::Stop(members) => json!(format!("stop {members}")),
            Self::GracefulStop(members) => json!({
                "step": format!("stop {members}"),
                "graceful": true,
                "accept_warnings": ["fault-not-observed"],
            }),
            Self::StopAndMove(members) => {
                json!({"step": format!("stop {members}"), "new_address": true})
            }
            Self::Kill(members) => json!(format!("kill {members}")),
            Self::SilentKill(members) => json!({"step": format!("kill {members}"), "silent": true}),
            Self::Start(members) => json!({"step": format!("start {members}"), "wait": false}),
            Self::StartAndWait(members) => json!(format!("start {members}")),
            Self::Pause(members) => json!(format!("pause {members}")),
            Self::Resume(members) => json!({"step": format!("resume {members}"), "wait": false}),
            Self::Recreate(members) => json!({
                "step": format!("recreate {members}"),
                "anonymous_volumes": dialect.has_services.then_some("drop"),
            }),
            Self::Isolate(members) => json!(format!("partition {members} | rest")),
            Self::Cut(first, second) => json!(format!("partition {first} | {second}")),
            Self::Delay { from, to, by } => {
                json!({"step": format!("delay {from} > {to}"), "by": seconds(*by)})
            }
            Self::WithDelay {
                from,
                to,
                by,
                length,
                steps,
            } => json!({
                "during": {
                    "step": format!("delay {from} > {to}"),
                    "by": seconds(*by),
                    "for": seconds(*length),
                    // A proxy may send this replica nothing meanwhile. The code depends on where the check runs.
                    "accept_warnings": ["fault-not-met", "fault-out-of-reach"],
                },
                "steps": write_steps(steps, dialect),
            }),
            Self::Heal => json!("heal"),
            Self::Upgrade(keys) => keys.to_value(),
            Self::Sleep(length) => json!(format!("sleep {}", seconds(*length))),
            Self::Traffic(length) => traffic(*length, None, dialect)?,
            Self::UnderTraffic(steps) => under_traffic(steps, dialect)?,
            Self::During(probe, steps) => during(probe, steps, dialect),
            Self::Probe(probe) => probe.to_value(dialect)?,
            Self::WaitUntilReady(timeout) => json!({
                "step": format!("wait {}", dialect.members_with_ready.as_ref()?),
                "timeout": seconds(*timeout),
            }),
            Self::WaitForPort {
                member,
                port,
                timeout,
            } => json!({
                "step": format!("wait {member}"),
                "port": port,
                "timeout": seconds(*timeout),
            }),
            Self::WaitForPorts { members, timeout } => json!({
                "step": format!("wait {members}"),
                "ports": true,
                "timeout": seconds(*timeout),
            }),
            Self::Prepare {
                command,
                from,
                release,
            } => json!({
                "step": from.as_ref().map_or("run".into(), |member| format!("exec {member}")),
                "command": command,
                "release": release,
                "timeout": "10m",
            }),
            Self::Verify(suite) => json!(format!("verify {suite}")),
            Self::WithFullVolumes(members, steps) => json!({
                "during": format!("fill-volumes {members}"),
                "steps": write_steps(steps, dialect),
            }),
            Self::BeginWriters(rate, limits) => {
                json!({"during": write_workload(dialect.work?, *rate, limits)})
            }
            Self::EndWriters => dialect.work.map(|_| Value::Null)?,
            Self::Work(rate, limits) => write_workload(dialect.work?, *rate, limits),
            Self::WorkTraffic(length) => traffic(
                *length,
                None,
                &Dialect {
                    check: dialect.work,
                    ..dialect.clone()
                },
            )?,
            Self::Sweep(keys) => keys.to_value(dialect.work?),
        })
    }
}

impl Move {
    fn to_value(&self) -> Value {
        json!({
            "step": format!("upgrade {}", self.members),
            "to": (!self.to.is_empty()).then(|| write_one_or_list(&self.to)),
            "command": self.command,
            "delay_jobs": self.job_delay.map(seconds),
            "interrupt_jobs": self.interruption.map(seconds),
            "wait": self.interruption.map(|_| false),
        })
    }
}

/// The value of a key that takes one text or a list of them.
pub(in crate::explore) fn write_one_or_list(words: &[String]) -> Value {
    match words {
        [only] => json!(only),
        _ => json!(words),
    }
}

impl Probe {
    fn to_value(&self, dialect: &Dialect<'_>) -> Option<Value> {
        let usual_interval = if self.length >= Some(LONG_PROBE) {
            LONG_INTERVAL
        } else {
            USUAL_INTERVAL
        };
        let mut keys = dialect.check?.clone();
        if self.has_new_check {
            keys["release"] = Value::Null;
        }
        // A job that waits in its queue must fail the run, and not look like a request that hangs.
        if dialect.check == dialect.work {
            keys["lag"] = json!(seconds(dialect.usual_check + LAG_MARGIN));
        }
        keys["within"] = json!(self.within.map(seconds));
        keys["count"] = json!(self.count);
        keys["for"] = json!(self.length.map(seconds));
        keys["interval"] = json!(seconds(self.interval.unwrap_or(usual_interval)));
        keys["limit"] = json!(self.limit.map(seconds));
        keys["allow_errors"] = json!(self.allows_errors.then_some(true));
        keys["allow_hangs"] = json!(self.allows_hangs.then_some(true));
        Some(json!({"probe": keys, "allow_failure": self.may_fail.then_some(true)}))
    }
}

fn traffic(length: Duration, interval: Option<Duration>, dialect: &Dialect<'_>) -> Option<Value> {
    let limit = dialect.usual_check + length.min(TRAFFIC_PATIENCE);
    let probe = Probe {
        interval,
        ..Probe::lenient(length, limit)
    };
    probe
        .to_value(dialect)
        .or_else(|| Step::Sleep(length).to_value(dialect))
}

fn write_steps(steps: &[Step], dialect: &Dialect<'_>) -> Vec<Value> {
    let values = steps.iter().filter_map(|step| step.to_value(dialect));
    values.collect()
}

fn during(probe: &Probe, steps: &[Step], dialect: &Dialect<'_>) -> Value {
    let mut background = probe.to_value(dialect);
    if let Some(step) = &mut background {
        step["probe"]["throughout"] = true.into();
    }
    json!({"during": background, "steps": write_steps(steps, dialect)})
}

fn under_traffic(steps: &[Step], dialect: &Dialect<'_>) -> Option<Value> {
    // A slow check needs this time to reach its last service.
    let lead = dialect.usual_check;
    let sleep = Step::Sleep(lead);
    let delayed: Vec<Value> = std::iter::once(&sleep)
        .chain(steps)
        .filter_map(|step| step.to_value(dialect))
        .collect();
    let requests = traffic(lead + TRAFFIC_TAIL, Some(Duration::from_millis(1)), dialect)?;
    Some(json!({"concurrent": [requests, {"steps": delayed}]}))
}
