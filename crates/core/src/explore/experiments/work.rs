//! The keys of the steps that use the commands `write` and `read`.

use std::collections::BTreeMap;
use std::time::Duration;

use serde_json::{Value, json};

use crate::timeline::work::MessageFault;

/// Several hundred writes in a quarter of a minute.
const BURST_INTERVAL: &str = "30ms";
const BURST_COUNT: usize = 600;
/// A write that hangs for longer would only prolong each experiment.
const GRACE: &str = "2s";

/// The time for each rule that is on, by its key.
#[derive(Clone, Debug, Default, PartialEq)]
pub(in crate::explore) struct WorkLimits(pub BTreeMap<&'static str, Duration>);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::explore) enum Rate {
    /// The workload fits it to the cluster.
    Fitted,
    Burst,
    /// So many writes, as quickly as in a burst.
    Count(usize),
}

/// The keys of the step `sweep`.
#[derive(Clone, Debug, PartialEq)]
pub(in crate::explore) struct SweepKeys {
    pub fault: MessageFault,
    /// Empty for all.
    pub clients: Vec<String>,
    pub servers: Vec<String>,
    pub limits: WorkLimits,
    pub budget: Option<Duration>,
}

pub(super) fn seconds(length: Duration) -> String {
    format!("{}s", length.as_millis() as f64 / 1000.0)
}

impl WorkLimits {
    fn add_to(&self, keys: &mut Value) {
        for key in ["keeps", "once", "agrees"] {
            keys[key] = false.into();
        }
        for (key, limit) in &self.0 {
            keys[key] = seconds(*limit).into();
        }
        if !keys["read"].is_array() {
            keys["agrees"] = Value::Null;
        }
    }
}

/// `commands` has the keys `write`, `read` and `from`.
pub(super) fn write_workload(commands: &Value, rate: Rate, limits: &WorkLimits) -> Value {
    let mut keys = commands.clone();
    let count = match rate {
        Rate::Fitted => None,
        Rate::Burst => Some(BURST_COUNT),
        Rate::Count(count) => Some(count),
    };
    keys["count"] = json!(count);
    keys["every"] = json!(count.map(|_| BURST_INTERVAL));
    keys["grace"] = GRACE.into();
    limits.add_to(&mut keys);
    json!({"workload": keys})
}

impl SweepKeys {
    pub(super) fn to_value(&self, commands: &Value) -> Value {
        let mut keys = commands.clone();
        keys["faults"] = json!([self.fault.word()]);
        keys["clients"] = json!((!self.clients.is_empty()).then_some(&self.clients));
        keys["servers"] = json!(self.servers);
        keys["budget"] = json!(self.budget.map(seconds));
        self.limits.add_to(&mut keys);
        json!({"sweep": keys})
    }
}
