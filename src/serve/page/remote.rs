//! Gathers the data of the views for a project of a site. All markup is made here.

use std::sync::Arc;
use std::time::Duration;

use clap::ValueEnum;
use maud::{Markup, html};

use super::run::{self, RunView, StoredFaults};
use super::{file, project};
use crate::report::formats::html::markup::Text;
use crate::serve::error::ApiError;
use crate::serve::links::{Location, file_link};
use crate::serve::model::{ClusterView, RunCommand, RunPage};
use crate::serve::server::Server;
use crate::serve::sites::mirror::{Mirror, Progress, RemoteRun};
use crate::serve::sites::project::RemoteProject;
use crate::serve::threads::{blocking, locked};

/// A view waits this long for the record, and then shows the part that has come.
const COPY_LIMIT: Duration = Duration::from_secs(1);

/// A failure of the site gives a view too, so that the links to the other projects stay.
pub async fn render(
    server: &Server,
    project: &RemoteProject<'_>,
    location: Location,
    can_write: bool,
) -> Result<Markup, ApiError> {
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
    let can_write = can_write && project.site.accepts_commands();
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
        run: &run.summary,
        body,
        can_write: can_write && project.site.accepts_commands(),
        is_repeatable: run.summary.status.is_final()
            && RunCommand::from_str(&run.summary.command, false).is_ok(),
        had_record: false,
    };
    Ok(run::render(server, view))
}

async fn render_record(
    project: &RemoteProject<'_>,
    run: &RemoteRun,
    mirror: Arc<Mirror>,
) -> Result<Markup, ApiError> {
    let progress = mirror.catch_up(run, COPY_LIMIT).await?;
    let is_growing = !matches!(progress, Progress::Complete);
    let gap = match progress {
        Progress::Failed(error, _) => Some(project.site.label(error).error),
        Progress::Behind => Some("The rest has not come from the site yet.".into()),
        Progress::Current | Progress::Complete => None,
    };
    let (is_current, shared) = (is_growing && gap.is_none(), mirror.clone());
    let has_faults = blocking(move || {
        let live = locked(&shared.live);
        let mut faults = live.verdict().subjects.iter().flat_map(|it| &it.faults);
        Ok(faults.any(|it| it.healed.is_none()))
    });
    // The clusters only add the groups of faults to the picture. A commit has its own clusters.
    let mut clusters: Vec<ClusterView> = Vec::new();
    if is_current && run.summary.commit.is_none() && has_faults.await? {
        clusters = project.read("clusters").await.unwrap_or_default();
    }
    let files = file_link(project.name, &run.summary.id);
    blocking(move || {
        let stored = |name: &str| clusters.iter().filter(|it| it.name == name).flat_map(|it| it.faults.clone()).collect();
        let stored = is_current.then_some(&stored as StoredFaults<'_>);
Ok(html! {
            @if let Some(gap) = gap { p #gap .remark { "This is only the beginning of the run. " (Text(&gap)) } }
            (run::recorded(&mut locked(&mirror.live), is_growing, stored, &files)?)
        })
    })
    .await
}
