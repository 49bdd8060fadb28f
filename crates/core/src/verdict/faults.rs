//! What a cluster was put through, as plain data. Times are seconds.

use crate::event::{HeartbeatSummary, Sample};
use jiff::{SignedDuration, Timestamp};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// A fault that was set on purpose, and until when.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Fault {
    /// The step, as written (`kill web1`).
    pub what: String,
    /// Path of the step.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub step: Vec<usize>,
    /// Names of the instances.
    pub members: Vec<String>,
    /// Since when it was in force.
    pub set: Timestamp,
    /// How long it took from the start of its step until then.
    pub took: f64,
    /// When it was undone; none: it was in force to the end.
    pub healed: Option<Timestamp>,
}

/// What became of the questions of one heartbeat.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Heartbeat {
    /// Text or name of its step.
    pub title: String,
    /// Path of the step.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub step: Vec<usize>,
    /// The member from which it asked; none: from the workstation.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub instance: Option<String>,
    /// Whether it came to its end; if not, only the counts are known, up to where the record ends.
    pub finished: bool,
    /// It counts the operations of a workload. Those with `fail` or `info` count as lost.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub workload: bool,
    /// Questions that were asked.
    pub sent: u64,
    /// Answered as demanded.
    pub answered: u64,
    /// Questions without the demanded answer.
    pub lost: u64,
    /// Longest time without answers.
    pub longest_outage: f64,
    /// Of answers, from the moment at which a question was to be asked; none where nothing was
    /// answered.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub latency: Option<Latency>,
    /// Times without answers, in order; at most the first 1000.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub outages: Vec<Outage>,
}

/// How long answers took, and how late questions were.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Latency {
    /// The median latency.
    pub p50: f64,
    /// The 90th percentile of the latency.
    pub p90: f64,
    /// The 99th percentile of the latency.
    pub p99: f64,
    /// The slowest answer.
    pub max: f64,
    /// The 99th percentile of the time by which requests were sent late.
    pub late_p99: f64,
}

/// A time without answers.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Outage {
    /// When its first question was to be asked.
    pub since: Timestamp,
    /// How long it lasted.
    pub seconds: f64,
    /// Questions that were lost.
    pub lost: u64,
    /// Why the first one was.
    pub error: String,
    /// The fault that came last before it (`kill web1`).
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub follows: Option<String>,
}

impl Heartbeat {
    pub(super) fn count_sample(&mut self, sample: &Sample) {
        self.sent += 1;
        match sample.error {
            Some(_) => self.lost += 1,
            None => self.answered += 1,
        }
    }

    /// Replaces the counts so far by those of `summary`.
    pub(super) fn finish(&mut self, summary: &HeartbeatSummary) {
        self.finished = true;
        self.workload = summary.workload;
        self.sent = summary.sent;
        self.answered = summary.sent.saturating_sub(summary.lost);
        self.lost = summary.lost;
        // Records of older versions report the longest one only by the outages.
        let lengths = summary.outages.iter().map(|outage| outage.lasted);
        self.longest_outage = micros(lengths.fold(summary.longest, u64::max));
        self.latency = (summary.answered > 0).then(|| Latency::of(summary));
        self.outages = summary.outages.iter().map(Outage::of).collect();
    }
}

impl Latency {
    fn of(summary: &HeartbeatSummary) -> Self {
        Self {
            p50: micros(summary.p50),
            p90: micros(summary.p90),
            p99: micros(summary.p99),
            max: micros(summary.max),
            late_p99: micros(summary.late_p99),
        }
    }
}

impl Outage {
    fn of(outage: &crate::event::Outage) -> Self {
        Self {
            since: moment(outage.since),
            seconds: micros(outage.lasted),
            lost: outage.lost,
            error: outage.error.clone(),
            follows: outage.follows.clone(),
        }
    }
}

fn micros(micros: u64) -> f64 {
    micros as f64 / 1e6
}

/// A moment in microseconds since 1970.
pub fn moment(micros: u64) -> Timestamp {
    let since = SignedDuration::from_micros(i64::try_from(micros).unwrap_or(i64::MAX));
    Timestamp::from_duration(since).unwrap_or_default()
}
