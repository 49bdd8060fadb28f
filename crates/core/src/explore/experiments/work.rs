//! The keys of the steps that use the commands `write` and `read`.

use std::collections::BTreeMap;
use std::time::Duration;

use serde_json::{Value, json};

use crate::timeline::work::MessageFault;

const SHORTEST_INTERVAL: Duration = Duration::from_millis(30);
/// The writes of a burst are spread over this time.
const BURST_TIME: Duration = Duration::from_secs(18);
/// A slow cluster gets only as many as it can work off in this time.
const DRAIN_TIME: Duration = Duration::from_secs(180);
/// A write that hangs for longer would only prolong each experiment.
const GRACE: &str = "2s";

/// The time for each rule that is on, by its key.
#[derive(Clone, Debug, Default, PartialEq)]
pub(in crate::explore) struct WorkLimits(pub BTreeMap<&'static str, Duration>);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::explore) enum Rate {
    /// The workload fits it to the cluster.
    Fitted,
    /// For a cluster that finishes a piece of work this often.
    Burst(Duration),
    /// So many writes, in quick succession.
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
    pub hold: Option<Duration>,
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
    match rate {
        Rate::Fitted => {}
        Rate::Burst(piece_time) => {
            let interval = piece_time
                .mul_f64(BURST_TIME.div_duration_f64(DRAIN_TIME))
                .clamp(SHORTEST_INTERVAL, BURST_TIME);
            keys["count"] = json!(BURST_TIME.as_millis() / interval.as_millis());
            keys["every"] = seconds(interval).into();
        }
        Rate::Count(count) => {
            keys["count"] = count.into();
            keys["every"] = seconds(SHORTEST_INTERVAL).into();
        }
    }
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
        keys["hold"] = json!(self.hold.map(seconds));
        keys["budget"] = json!(self.budget.map(seconds));
        self.limits.add_to(&mut keys);
        json!({"sweep": keys})
    }
}
