//! The keys of the steps that use the commands `write` and `read`.

use std::collections::BTreeMap;
use std::time::Duration;

use serde_json::{Value, json};

use crate::timeline::work::MessageFault;

const SHORTEST_INTERVAL: Duration = Duration::from_millis(20);
/// A write that hangs for longer would only prolong each experiment.
const GRACE: &str = "2s";

/// The time for each rule that is on, by its key.
#[derive(Clone, Debug, Default, PartialEq)]
pub(in crate::explore) struct WorkLimits(pub BTreeMap<&'static str, Duration>);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::explore) enum Rate {
    /// The workload fits it to the cluster.
    Fitted,
    /// So many writes, in quick succession.
    Count(usize),
    /// One write in each `interval`. It ends after `length`, so that it does not keep up an overload of the workstation.
    Burst {
        interval: Duration,
        length: Duration,
    },
}

impl Rate {
    /// A fault of this `length` meets as many writes as the cluster does in `drain_time`, if each takes `piece_time`.
    pub(super) fn burst(length: Duration, drain_time: Duration, piece_time: Duration) -> Self {
        let interval = piece_time
            .mul_f64(length.div_duration_f64(drain_time))
            .clamp(SHORTEST_INTERVAL, length);
        // The writes also go on while members stop and start.
        Self::Burst {
            interval,
            length: 2 * length,
        }
    }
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
        Rate::Count(count) => {
            keys["count"] = count.into();
            keys["every"] = seconds(SHORTEST_INTERVAL).into();
        }
        Rate::Burst { interval, length } => {
            keys["every"] = seconds(interval).into();
            keys["for"] = seconds(length).into();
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn slow_cluster_gets_a_smaller_burst() {
        for (piece_millis, interval_millis) in [(1, 20), (2000, 500), (60_000, 10_000)] {
            let piece_time = Duration::from_millis(piece_millis);
            assert_eq!(
                Rate::burst(Duration::from_secs(10), Duration::from_secs(40), piece_time),
                Rate::Burst {
                    interval: Duration::from_millis(interval_millis),
                    length: Duration::from_secs(20)
                }
            );
        }
    }
}
