//! The table that makes both the router and `/openapi.json`, and states the token of each route.

use std::sync::Arc;

use axum::handler::Handler;
use axum::http::Method;
use axum::routing::{MethodRouter, get, post};
use schemars::{JsonSchema, Schema, SchemaGenerator};

use super::{events, files, health, projects, reports, runs, timeline};
use crate::serve::error::JSON;
use crate::serve::guard::Access;
use crate::serve::model::{
    ClusterDetail, ClusterView, NewDecision, NewRun, PlanView, ProjectView, Receipt, RunDetail,
    RunPage, RunSummary, ServerView, SiteView, TimelinePiece,
};
use crate::serve::server::Server;
use crate::serve::{sse, webhook};

const TEXT: &str = "text/plain";
const PROJECT: &str = "/api/v1/projects/{project}/";

pub type SchemaOf = fn(&mut SchemaGenerator) -> Schema;

pub struct Route {
    pub method: Method,
    pub path: String,
    pub access: Access,
    pub handler: MethodRouter<Arc<Server>>,
    pub summary: &'static str,
    pub query: Option<SchemaOf>,
    pub body: Option<SchemaOf>,
    /// The status, the media type and the schema of each successful answer.
    pub answers: Vec<(u16, &'static str, Option<SchemaOf>)>,
}

impl Route {
    /// A `path` without a leading slash is below `/api/v1/projects/{project}/`.
    fn new(
        method: Method,
        path: &str,
        handler: MethodRouter<Arc<Server>>,
        summary: &'static str,
    ) -> Self {
        let prefix = if path.starts_with('/') { "" } else { PROJECT };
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

    pub fn get<T: 'static>(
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

    /// Whether a request for a project of a site goes there. A site gets its webhooks itself.
    pub fn is_relayed(&self) -> bool {
        self.path.starts_with(PROJECT) && self.access != Access::Open
    }

    pub fn without_token(mut self) -> Self {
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

pub fn documented_routes() -> Vec<Route> {
    vec![
        Route::get("/healthz", health::live, "Whether the server runs")
            .without_token()
            .media(&[TEXT]),
        Route::get("/readyz", health::ready, "Whether it takes new runs")
            .without_token()
            .media(&[TEXT]),
        Route::get("/metrics", health::metrics, "Metrics for Prometheus").media(&[TEXT]),
        Route::get("/api/v1/server", projects::server, "Describe this server")
            .json::<ServerView>(200),
        Route::get("/api/v1/sites", projects::sites, "List the sites").json::<Vec<SiteView>>(200),
        Route::get(
            "/api/v1/projects",
            projects::list,
            "List the projects, also those of sites",
        )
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
            .query::<runs::Paging>()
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
            "runs/{run}/repeat",
            runs::repeat,
            "Queue the same run again, with the same commit if a webhook has named one",
        )
        .json::<RunSummary>(202),
        Route::get(
            "runs/{run}/files",
            files::list,
            "List the collected files and histories",
        )
        .json::<Vec<String>>(200),
        Route::get(
            "runs/{run}/files/{*name}",
            files::show,
            "A collected file as masked text, or the names in a collected directory",
        )
        .media(&[TEXT]),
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
        .media(&[sse::MEDIA_TYPE]),
        Route::get(
            "runs/{run}/timeline",
            timeline::show,
            "The observations of a run, up to now",
        )
        .query::<timeline::TimelineQuery>()
        .json::<TimelinePiece>(200),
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
