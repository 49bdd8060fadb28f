//! The probes, and the metrics in the text format of Prometheus.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use axum::extract::State;
use axum::http::header;
use axum::response::IntoResponse;

use crate::serve::error::ApiError;
use crate::serve::metrics::labels;
use crate::serve::model::Status;
use crate::serve::server::Server;
use crate::serve::threads::locked;

pub async fn live() -> &'static str {
    "ok\n"
}

pub async fn ready(State(server): State<Arc<Server>>) -> Result<&'static str, ApiError> {
    server.refuse_if_stopping().map(|()| "ok\n")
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
    let sites = server.sites.views().into_iter();
    let sites = sites.map(|it| {
        (
            labels(&[("site", &it.name)]),
            it.unreachable_since.is_none().into(),
        )
    });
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
        family(
            "kitchen_site_reachable",
            "1 if the site answers, or else 0.",
            &sites.collect(),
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
