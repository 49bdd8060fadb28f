//! The probes, and the metrics in the text format of Prometheus.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use axum::extract::State;
use axum::http::{StatusCode, header};
use axum::response::IntoResponse;

use crate::serve::error::ApiError;
use crate::serve::model::Status;
use crate::serve::{Server, locked};

/// The counters since the start of the server. The maps are by their labels.
#[derive(Default)]
pub struct Metrics {
    answers: Mutex<BTreeMap<String, f64>>,
    runs: Mutex<BTreeMap<String, f64>>,
    run_seconds: Mutex<BTreeMap<String, f64>>,
    pub(super) event_streams: AtomicUsize,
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

fn labels(pairs: &[(&str, &str)]) -> String {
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

pub async fn live() -> &'static str {
    "ok\n"
}

pub async fn ready(State(server): State<Arc<Server>>) -> Result<&'static str, ApiError> {
    refuse_if_stopping(&server).map(|()| "ok\n")
}

pub(super) fn refuse_if_stopping(server: &Server) -> Result<(), ApiError> {
    if server.stopping.is_cancelled() {
        return Err(ApiError::new(
            StatusCode::SERVICE_UNAVAILABLE,
            "the server is stopping",
        ));
    }
    Ok(())
}

pub async fn metrics(State(server): State<Arc<Server>>) -> impl IntoResponse {
    let mut active = BTreeMap::new();
    for (name, project) in &server.projects {
        for status in [Status::Queued, Status::Running] {
            let count = project.queue.select(|it| it.status == status).len();
            active.insert(
                labels(&[("project", name), ("status", status.word())]),
                count as f64,
            );
        }
    }
    let metrics = &server.metrics;
    let streams = [(
        String::new(),
        metrics.event_streams.load(Ordering::Relaxed) as f64,
    )]
    .into();
    let text = [
        family("kitchen_runs", "Runs that wait or go on.", &active),
        family(
            "kitchen_runs_finished_total",
            "Runs that have ended.",
            &locked(&metrics.runs),
        ),
        family(
            "kitchen_run_seconds_total",
            "The time of these runs.",
            &locked(&metrics.run_seconds),
        ),
        family(
            "kitchen_event_streams",
            "Clients that follow a run.",
            &streams,
        ),
        family(
            "kitchen_http_requests_total",
            "Answers by status.",
            &locked(&metrics.answers),
        ),
    ];
    (
        [(
            header::CONTENT_TYPE,
            "text/plain; version=0.0.4; charset=utf-8",
        )],
        text.concat(),
    )
}

fn family(name: &str, help: &str, samples: &BTreeMap<String, f64>) -> String {
    let kind = if name.ends_with("_total") {
        "counter"
    } else {
        "gauge"
    };
    let samples = samples
        .iter()
        .map(|(labels, value)| format!("{name}{labels} {value}\n"));
    format!("# HELP {name} {help}\n# TYPE {name} {kind}\n") + &samples.collect::<String>()
}
