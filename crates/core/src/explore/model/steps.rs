//! Helps to write the ordinary steps of a kitchen file. A key that is null is left out.

use std::time::Duration;

use serde_json::{Value, json};

use super::script::with_keys;
use super::stack::Stack;
use super::target::Target;

/// The pause between two runs of the check. A shorter one would keep a processor busy for each copy.
const INTERVAL: Duration = Duration::from_millis(300);
/// The pause in a probe that lasts for at least `LONG_PROBE`.
const LONG_INTERVAL: Duration = Duration::from_secs(1);
const LONG_PROBE: Duration = Duration::from_secs(30);
/// The most by which a request may outlast the usual check, if no rule watches it.
const TRAFFIC_PATIENCE: Duration = Duration::from_secs(10);
/// The traffic goes on for this time after the steps under it have begun.
const TRAFFIC_TAIL: Duration = Duration::from_secs(1);
/// If `write` and `read` are the check, an id may appear so much later than usual.
const LAG_MARGIN: Duration = Duration::from_secs(4);
/// A slower check runs fewer times.
const SLOW_CHECK: Duration = Duration::from_secs(3);

pub(crate) fn seconds(length: Duration) -> String {
    format!("{}s", length.as_millis() as f64 / 1000.0)
}

pub(crate) fn sleep(length: Duration) -> Value {
    json!(format!("sleep {}", seconds(length)))
}

pub(crate) fn during(background: &Value, steps: impl IntoIterator<Item = Value>) -> Value {
    let steps: Vec<Value> = steps.into_iter().filter(|step| !step.is_null()).collect();
    json!({"during": background, "steps": steps})
}

pub(crate) fn wait_for_ports(members: &str, timeout: Duration) -> Value {
    json!({"step": format!("wait {members}"), "ports": true, "timeout": seconds(timeout)})
}

/// The keys of a probe that cannot fail.
pub(crate) fn lenient(limit: Duration) -> Value {
    json!({"count": 1, "limit": seconds(limit), "allow_errors": true, "allow_hangs": true})
}

/// Writes the steps that depend on the cluster. Each is null if the cluster has no use for it.
#[derive(Clone, Copy)]
pub(crate) struct Steps<'a> {
    pub stack: &'a Stack,
    /// The keys of `probe` that name the check.
    pub check: Option<&'a Value>,
    /// The time of the slowest check without a fault, in whole seconds.
    pub usual_check: Duration,
}

impl Steps<'_> {
    pub fn has_slow_check(&self) -> bool {
        self.usual_check > SLOW_CHECK
    }

    pub fn count_runs(&self, usual: u32) -> u32 {
        usual.div_ceil(if self.has_slow_check() { 3 } else { 1 })
    }

    /// Runs the check for at least `length`, with these further keys.
    pub fn probe(&self, length: Duration, keys: Value) -> Value {
        let Some(check) = self.check else {
            return Value::Null;
        };
        let is_long = length >= LONG_PROBE;
        let interval = if is_long { LONG_INTERVAL } else { INTERVAL };
        // A job that waits in its queue must fail the run, and not look like a request that hangs.
        let is_work = self.check == self.stack.work.as_ref();
        let times = json!({
            "lag": is_work.then(|| seconds(self.usual_check + LAG_MARGIN)),
            "for": (!length.is_zero()).then(|| seconds(length)),
            "interval": seconds(interval),
        });
        json!({"probe": with_keys(with_keys(check.clone(), times), keys)})
    }

    /// Runs the check for this time, whatever its results are.
    pub fn traffic(&self, length: Duration) -> Value {
        let limit = self.usual_check + length.min(TRAFFIC_PATIENCE);
        match self.check {
            Some(_) => self.probe(length, lenient(limit)),
            None => sleep(length),
        }
    }

    /// The same steps, with one `write` and its `read` as the check.
    pub fn with_work(self) -> Self {
        let check = self.stack.work.as_ref();
        Self { check, ..self }
    }

    /// `steps` begin while the check runs without a pause.
    pub fn under_traffic(&self, steps: Vec<Value>) -> Value {
        // A slow check needs this time to reach its last service.
        let lead = self.usual_check;
        let mut requests = self.traffic(lead + TRAFFIC_TAIL);
        if let Some(keys) = requests.get_mut("probe") {
            keys["interval"] = "1ms".into();
        }
        json!({"concurrent": [requests, {"steps": ([vec![sleep(lead)], steps].concat())}]})
    }

    /// Anonymous volumes are dropped, as `down` and `up` do.
    pub fn recreate(&self, target: &Target) -> Value {
        let volumes = (!self.stack.outline.services.is_empty()).then_some("drop");
        target.step_with("recreate", json!({"anonymous_volumes": volumes}))
    }

    pub fn wait_until_ready(&self, timeout: Duration) -> Value {
        let members = self.stack.members();
        let ready = members.filter(|member| member.service.ready.is_some());
        let suites: Vec<&str> = ready.map(|member| member.suite.as_str()).collect();
        let members = match suites.len() {
            0 => return Value::Null,
            count if count == self.stack.first_members().count() => "all".into(),
            _ => suites.join(" "),
        };
        json!({"step": format!("wait {members}"), "timeout": seconds(timeout)})
    }
}
