//! The routes that describe projects and their clusters.

use std::sync::Arc;

use axum::extract::{Path, State};
use axum::http::Uri;
use futures::future::join_all;
use schemars::JsonSchema;
use serde::Deserialize;

use super::request::parse_query;
use crate::serve::error::{ApiError, Json};
use crate::serve::model::{ClusterDetail, ClusterView, PlanView, ProjectView, RunCommand};
use crate::serve::project::Project;
use crate::serve::server::Server;
use crate::serve::threads::blocking;

#[derive(Deserialize, JsonSchema)]
pub struct PlanQuery {
    #[serde(default)]
    command: RunCommand,
}

async fn view(project: &Arc<Project>) -> ProjectView {
    ProjectView {
        name: project.name.clone(),
        error: project.clusters().await.err().map(|it| it.error),
    }
}

pub async fn list(State(server): State<Arc<Server>>) -> Json<Vec<ProjectView>> {
    Json(join_all(server.projects.values().map(view)).await)
}

pub async fn show(
    State(server): State<Arc<Server>>,
    Path(name): Path<String>,
) -> Result<Json<ProjectView>, ApiError> {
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
