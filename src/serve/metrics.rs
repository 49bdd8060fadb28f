//! The counters of `/metrics`.

use std::collections::BTreeMap;
use std::sync::Mutex;
use std::sync::atomic::AtomicUsize;
use std::time::Duration;

use axum::http::StatusCode;

use super::model::Status;
use super::threads::locked;

/// The counters since the start of the server. The maps are by their labels.
#[derive(Default)]
pub struct Metrics {
    pub answers: Mutex<BTreeMap<String, f64>>,
    pub runs: Mutex<BTreeMap<String, f64>>,
    pub run_seconds: Mutex<BTreeMap<String, f64>>,
    pub event_streams: AtomicUsize,
}

impl Metrics {
    pub fn count_answer(&self, status: StatusCode) {
        add(&self.answers, labels(&[("code", status.as_str())]), 1.0);
    }

    pub fn count_run(&self, project: &str, status: Status) {
        add(
            &self.runs,
            labels(&[("project", project), ("status", status.word())]),
            1.0,
        );
    }

    pub fn add_run_time(&self, project: &str, time: Duration) {
        add(
            &self.run_seconds,
            labels(&[("project", project)]),
            time.as_secs_f64(),
        );
    }
}

fn add(counters: &Mutex<BTreeMap<String, f64>>, labels: String, amount: f64) {
    *locked(counters).entry(labels).or_default() += amount;
}

/// Labels as Prometheus writes them after a name.
pub fn labels(pairs: &[(&str, &str)]) -> String {
    let escape = |it: &str| {
        it.replace('\\', "\\\\")
            .replace('"', "\\\"")
            .replace('\n', "\\n")
    };
    let pairs: Vec<String> = pairs
        .iter()
        .map(|(name, value)| format!("{name}=\"{}\"", escape(value)))
        .collect();
    format!("{{{}}}", pairs.join(","))
}
