//! The routes. One table makes both the router and `/openapi.json`, and states the token of each.

mod events;
mod health;
mod openapi;
mod projects;
mod reports;
mod runs;

use std::sync::Arc;

use axum::Router;
use axum::handler::Handler;
use axum::http::{Method, Uri};
use axum::middleware::from_fn_with_state;
use axum::routing::{MethodRouter, get, post};
use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde::de::DeserializeOwned;

use super::error::{ApiError, JSON};
use super::guard::{self, Access};
use super::model::{
    ClusterDetail, ClusterView, NewDecision, NewRun, PlanView, ProjectView, Receipt, RunDetail,
    RunPage, RunSummary,
};
use super::{Server, page, webhook};
pub use health::Metrics;
pub use reports::report_link;
pub use runs::{Paging, submit};

const TEXT: &str = "text/plain";

type SchemaOf = fn(&mut SchemaGenerator) -> Schema;

struct Route {
    method: Method,
    path: String,
    access: Access,
    handler: MethodRouter<Arc<Server>>,
    summary: &'static str,
    query: Option<SchemaOf>,
    body: Option<SchemaOf>,
    /// The status, the media type and the schema of each successful answer.
    answers: Vec<(u16, &'static str, Option<SchemaOf>)>,
}

impl Route {
    /// A `path` without a leading slash is below `/api/v1/projects/{project}/`.
    fn new(
        method: Method,
        path: &str,
        handler: MethodRouter<Arc<Server>>,
        summary: &'static str,
    ) -> Self {
        let prefix = if path.starts_with('/') {
            ""
        } else {
            "/api/v1/projects/{project}/"
        };
        Self {
            access: if method == Method::GET {
                Access::Read
            } else {
                Access::Write
            },
            method,
            path: format!("{prefix}{path}"),
            handler,
            summary,
            query: None,
            body: None,
            answers: Vec::new(),
        }
    }

    fn get<T: 'static>(
        path: &str,
        handler: impl Handler<T, Arc<Server>>,
        summary: &'static str,
    ) -> Self {
        Self::new(Method::GET, path, get(handler), summary)
    }

    fn post<T: 'static>(
        path: &str,
        handler: impl Handler<T, Arc<Server>>,
        summary: &'static str,
    ) -> Self {
        Self::new(Method::POST, path, post(handler), summary)
    }

    fn without_token(mut self) -> Self {
        self.access = Access::Open;
        self
    }

    fn query<T: JsonSchema>(mut self) -> Self {
        self.query = Some(T::json_schema);
        self
    }

    fn body<T: JsonSchema>(mut self) -> Self {
        self.body = Some(SchemaGenerator::subschema_for::<T>);
        self
    }

    fn json<T: JsonSchema>(mut self, status: u16) -> Self {
        self.answers
            .push((status, JSON, Some(SchemaGenerator::subschema_for::<T>)));
        self
    }

    fn media(mut self, types: &[&'static str]) -> Self {
        self.answers.extend(types.iter().map(|it| (200, *it, None)));
        self
    }
}

fn documented_routes() -> Vec<Route> {
    vec![
        Route::get("/healthz", health::live, "Whether the server runs")
            .without_token()
            .media(&[TEXT]),
        Route::get("/readyz", health::ready, "Whether it takes new runs")
            .without_token()
            .media(&[TEXT]),
        Route::get("/metrics", health::metrics, "Metrics for Prometheus").media(&[TEXT]),
        Route::get("/api/v1/projects", projects::list, "List the projects")
            .json::<Vec<ProjectView>>(200),
        Route::get(
            "/api/v1/projects/{project}",
            projects::show,
            "Show a project",
        )
        .json::<ProjectView>(200),
        Route::get("clusters", projects::clusters, "List the clusters")
            .json::<Vec<ClusterView>>(200),
        Route::get("clusters/{cluster}", projects::cluster, "Show a cluster")
            .json::<ClusterDetail>(200),
        Route::get(
            "clusters/{cluster}/plan",
            projects::plan,
            "Show what a command would do",
        )
        .query::<projects::PlanQuery>()
        .json::<PlanView>(200),
        Route::get("runs", runs::list, "List the runs")
            .query::<Paging>()
            .json::<RunPage>(200),
        Route::post("runs", runs::create, "Queue a run")
            .body::<NewRun>()
            .json::<RunSummary>(202),
        Route::get("runs/{run}", runs::show, "Show a run").json::<RunDetail>(200),
        Route::post(
            "runs/{run}/cancel",
            runs::cancel,
            "End a run in order; a second request ends it at once",
        )
        .json::<RunSummary>(202),
        Route::post(
            "runs/{run}/approvals/{number}",
            runs::decide,
            "Answer a step `approve`",
        )
        .body::<NewDecision>()
        .json::<banquet_core::event::Decision>(200),
        Route::get(
            "runs/{run}/events",
            events::stream,
            "Follow the events of a run, after `Last-Event-ID`",
        )
        .media(&[events::MEDIA_TYPE]),
        Route::get(
            "runs/{run}/logs",
            reports::logs,
            "The log of a run, up to now",
        )
        .query::<reports::LogQuery>()
        .media(&[TEXT]),
        Route::get(
            "runs/{run}/reports/{format}",
            reports::report,
            "A report of a run",
        )
        .media(&["text/html", "application/xml", JSON, TEXT]),
        Route::post(
            "webhook",
            webhook::receive,
            "Receive a signed delivery from GitHub or GitLab",
        )
        .without_token()
        .json::<Receipt>(200)
        .json::<Receipt>(202),
    ]
}

/// These serve the page, and may change with it.
fn other_routes() -> Vec<Route> {
    vec![
        Route::get("/openapi.json", openapi::describe, "").without_token(),
        Route::get("/", page::shell, "").without_token(),
        Route::get("/page.js", page::script, "").without_token(),
        Route::get("/page.css", page::style, "").without_token(),
        Route::get("/view", page::view, ""),
        Route::get("/report", reports::linked_report, "").without_token(),
    ]
}

pub fn router(server: &Arc<Server>) -> Router {
    let mut router = Router::new();
    for route in documented_routes().into_iter().chain(other_routes()) {
        let authorize = from_fn_with_state((server.clone(), route.access), guard::authorize);
        router = router.route(&route.path, route.handler.route_layer(authorize));
    }
    router
        .fallback(async || ApiError::not_found("there is no such route; /openapi.json lists them"))
        .layer(from_fn_with_state(server.clone(), guard::protect))
        .with_state(server.clone())
}

pub fn parse_query<T: DeserializeOwned>(uri: &Uri) -> Result<T, ApiError> {
    let parsed = serde_urlencoded::from_str(uri.query().unwrap_or_default());
    parsed.map_err(|error| ApiError::bad_request(format!("read the query: {error}")))
}

/// Serde would also take an array for a struct.
fn parse_body<T: DeserializeOwned>(body: &[u8]) -> Result<T, ApiError> {
    if !body.trim_ascii_start().starts_with(b"{") {
        return Err(ApiError::bad_request("the body must be a JSON object"));
    }
    serde_json::from_slice(body)
        .map_err(|error| ApiError::bad_request(format!("read the body: {error}")))
}
