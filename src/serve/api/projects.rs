//! The routes that describe the server, its sites, projects and clusters.

use std::sync::Arc;

use axum::Extension;
use axum::extract::{Path, State};
use axum::http::{HeaderMap, Uri};
use banquet_system::tasks::join_all;
use schemars::JsonSchema;
use serde::Deserialize;

use super::request::parse_query;
use crate::serve::error::{ApiError, Json};
use crate::serve::headers::RELAYED;
use crate::serve::model::{
    ClusterDetail, ClusterView, PlanView, ProjectView, RunCommand, ServerView, SiteView,
};
use crate::serve::project::Project;
use crate::serve::server::Server;
use crate::serve::threads::blocking;
use crate::serve::tokens::Caller;

#[derive(Deserialize, JsonSchema)]
pub struct PlanQuery {
    #[serde(default)]
    command: RunCommand,
}

async fn view(project: &Arc<Project>) -> ProjectView {
    ProjectView {
        name: project.name.clone(),
        error: project.clusters().await.err().map(|it| it.error),
        ..ProjectView::default()
    }
}

/// Reads no configuration, so other servers can ask often.
pub async fn server(
    State(server): State<Arc<Server>>,
    Extension(caller): Extension<Caller>,
) -> Json<ServerView> {
    Json(ServerView {
        version: env!("CARGO_PKG_VERSION").into(),
        read_only: caller.is_read_only,
        projects: server.projects.keys().cloned().collect(),
    })
}

pub async fn sites(State(server): State<Arc<Server>>) -> Json<Vec<SiteView>> {
    Json(server.sites.views())
}

pub async fn list(State(server): State<Arc<Server>>, headers: HeaderMap) -> Json<Vec<ProjectView>> {
    let mut projects = join_all(server.projects.values().map(view)).await;
    if !headers.contains_key(RELAYED) {
        projects.extend(server.sites.iter().flat_map(|it| it.view().projects));
    }
    Json(projects)
}

pub async fn show(
    State(server): State<Arc<Server>>,
    Path(name): Path<String>,
    headers: HeaderMap,
) -> Result<Json<ProjectView>, ApiError> {
    if let Some(project) = server.remote_project(&name, &headers) {
        return project.view().await.map(Json);
    }
    Ok(Json(view(&server.project(&name)?).await))
}

pub async fn clusters(
    State(server): State<Arc<Server>>,
    Path(project): Path<String>,
) -> Result<Json<Arc<Vec<ClusterView>>>, ApiError> {
    server.project(&project)?.clusters().await.map(Json)
}

pub async fn cluster(
    State(server): State<Arc<Server>>,
    Path((project, name)): Path<(String, String)>,
) -> Result<Json<ClusterDetail>, ApiError> {
    let project = server.project(&project)?;
    let cluster = project.cluster(&name).await?;
    let transitions = blocking(move || Ok(project.transitions(&name))).await?;
    Ok(Json(ClusterDetail {
        cluster,
        transitions,
    }))
}

pub async fn plan(
    State(server): State<Arc<Server>>,
    Path((project, name)): Path<(String, String)>,
    uri: Uri,
) -> Result<Json<PlanView>, ApiError> {
    let PlanQuery { command } = parse_query(&uri)?;
    let project = server.project(&project)?;
    let cluster = project.cluster(&name).await?;
    project
        .ask(&["plan", command.word(), "--", &cluster.name])
        .await
        .map(Json)
}
