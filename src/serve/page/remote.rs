//! Gathers the data of the views for a project of a site. All markup is made here.

use std::sync::Arc;
use std::time::Duration;

use clap::ValueEnum;
use maud::{Markup, html};

use super::run::{self, RunView};
use super::{file, project};
use crate::report::html::markup::Text;
use crate::serve::error::ApiError;
use crate::serve::links::{Location, file_link};
use crate::serve::model::{ClusterView, RunCommand, RunPage, RunSummary};
use crate::serve::server::Server;
use crate::serve::sites::mirror::{Mirror, Progress};
use crate::serve::sites::project::RemoteProject;
use crate::serve::threads::{blocking, locked};

/// A view waits this long for the record, and then shows the part that has come.
const COPY_LIMIT: Duration = Duration::from_secs(2);

/// A failure of the site gives a view too, so that the links to the other projects stay.
pub async fn render(
    server: &Server,
    project: &RemoteProject<'_>,
    location: Location,
    can_write: bool,
) -> Result<Markup, ApiError> {
    let can_write = can_write && project.site.accepts_commands();
    let result = match (location.run, location.file) {
        (Some(id), Some(name)) => Ok(file::render(
            server,
            project.name,
            &id,
            &name,
            project.collected(&id, &name).await,
        )),
        (Some(id), None) => render_run(server, project, &id, can_write).await,
        (None, _) => render_project(project, location.offset as usize, can_write).await,
    };
    match result {
        Err(error) if error.status.is_server_error() => Ok(html! {
            div #title data-title=(Text(project.name)) { h1 { (Text(project.name)) } }
            pre #error .message { (Text(&error.error)) }
        }),
        result => result,
    }
}

async fn render_project(
    project: &RemoteProject<'_>,
    offset: usize,
    can_write: bool,
) -> Result<Markup, ApiError> {
    let (name, route) = (project.name.to_owned(), format!("runs?offset={offset}"));
    let (clusters, runs) = tokio::join!(
        project.read::<Vec<ClusterView>>("clusters"),
        project.read::<RunPage>(&route)
    );
    blocking(move || {
        Ok(project::render(
            &name,
            Some(clusters.as_deref()),
            &runs?,
            offset,
            can_write,
        ))
    })
    .await
}

async fn render_run(
    server: &Server,
    project: &RemoteProject<'_>,
    id: &str,
    can_write: bool,
) -> Result<Markup, ApiError> {
    let (run, mirror) = project.run(id).await?;
    let body = match mirror {
        Some(mirror) => Some(render_record(project, &run, mirror).await?),
        None => None,
    };
    let view = RunView {
        project: project.name,
        run: &run,
        body,
        can_write,
        is_repeatable: RunCommand::from_str(&run.command, false).is_ok(),
        had_record: false,
    };
    Ok(run::render(server, view))
}

async fn render_record(
    project: &RemoteProject<'_>,
    run: &RunSummary,
    mirror: Arc<Mirror>,
) -> Result<Markup, ApiError> {
    let progress = mirror.settle(run, COPY_LIMIT).await;
    let is_growing = !matches!(progress, Progress::Complete);
    let gap = match progress {
        Progress::Failed(error, _) => Some(project.site.label(error).error),
        _ if is_growing && run.status.is_final() => {
            Some("The rest is being copied from the site.".into())
        }
        _ => None,
    };
    let advanced = mirror.clone();
    let has_faults = blocking(move || {
        let mut live = locked(&advanced.live);
        live.advance()?;
        let mut faults = live.verdict().subjects.iter().flat_map(|it| &it.faults);
        Ok(faults.any(|it| it.healed.is_none()))
    });
    // The clusters only add the groups of faults to the picture. A commit has its own clusters.
    let mut clusters: Vec<ClusterView> = Vec::new();
    if has_faults.await? && is_growing && run.commit.is_none() {
        clusters = project.read("clusters").await.unwrap_or_default();
    }
    let files = file_link(project.name, &run.id);
    blocking(move || {
        let stored = |name: &str| clusters.iter().filter(|it| it.name == name).flat_map(|it| it.faults.clone()).collect();
        Ok(html! {
            @if let Some(gap) = gap { p #gap .remark { "This is only the beginning of the run. " (Text(&gap)) } }
            (run::recorded(&mut locked(&mirror.live), is_growing, &stored, &files)?)
        })
    })
    .await
}
