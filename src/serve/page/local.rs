//! Gathers the data of the views for a project of this server.

use std::sync::Arc;

use banquet_core::state::ClusterRecord;
use maud::Markup;

use super::run::{self, RunView};
use super::{file, project};
use crate::report::formats::html::live::LiveRun;
use crate::serve::api::Paging;
use crate::serve::error::ApiError;
use crate::serve::links::{Location, file_link};
use crate::serve::model::{FaultView, Status};
use crate::serve::project::Project;
use crate::serve::server::Server;
use crate::serve::threads::blocking;

pub async fn render(
    server: Arc<Server>,
    project: Arc<Project>,
    location: Location,
    can_write: bool,
) -> Result<Markup, ApiError> {
    let Some(id) = location.run else {
        return render_project(project, location.offset as usize, can_write).await;
    };
    blocking(move || match location.file {
        Some(name) => {
            let copy = project
                .collected(&id, &name)
                .map(|it| (it.text, it.is_directory));
            Ok(file::render(&server, &project.name, &id, &name, copy))
        }
        None => render_run(&server, &project, &id, can_write),
    })
    .await
}

async fn render_project(
    project: Arc<Project>,
    offset: usize,
    can_write: bool,
) -> Result<Markup, ApiError> {
    let clusters = if project.only_tests_pushes() {
        None
    } else {
        Some(project.clusters().await)
    };
    blocking(move || {
        let runs = project.run_page(offset, Paging::default().limit as usize);
        let clusters = clusters.as_ref().map(|it| it.as_deref().map(Vec::as_slice));
        Ok(project::render(
            &project.name,
            clusters,
            &runs,
            offset,
            can_write,
        ))
    })
    .await
}

fn render_run(
    server: &Server,
    project: &Project,
    id: &str,
    can_write: bool,
) -> Result<Markup, ApiError> {
    let run = project.summary(id)?;
    let entry = project
        .record(id)
        .filter(|_| run.status != Status::Unreadable);
    let kitchen = project
        .working_directory(id, run.commit.is_some())
        .join(".kitchen");
    let stored = |cluster: &str| {
        let record = ClusterRecord::read(&kitchen, cluster).unwrap_or_default();
        record.broken.iter().map(FaultView::from).collect()
    };
    let files = file_link(&project.name, id);
    let body = |live: &mut LiveRun| {
        run::recorded(live, run.status == Status::Running, Some(&stored), &files)
    };
    let view = RunView {
        project: &project.name,
        run: &run,
        body: entry.map(|it| project.with_live(&it, body)).transpose()?,
        can_write,
        is_repeatable: run.status.is_final() && project.repetition(id, "").is_ok(),
        had_record: project
            .queue
            .get(id)
            .is_some_and(|it| it.strength.is_some()),
    };
    Ok(run::render(server, view))
}
