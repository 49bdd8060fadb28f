//! The files that a run has collected. They come from members, so they are only ever masked text.

use std::sync::Arc;

use axum::extract::{Path, State};
use axum::http::header;
use axum::response::IntoResponse;
use banquet_core::record::MaskedCopy;

use crate::serve::error::{ApiError, Json};
use crate::serve::headers::DIRECTORY;
use crate::serve::server::Server;
use crate::serve::threads::blocking;

const POLICY: &str = "sandbox; default-src 'none'; frame-ancestors 'none'";

pub async fn list(
    State(server): State<Arc<Server>>,
    Path((project, id)): Path<(String, String)>,
) -> Result<Json<Vec<String>>, ApiError> {
    let project = server.project(&project)?;
    blocking(move || {
        let entry = project.readable_record(&id)?;
        let subjects = project.verdict(&entry, entry.is_open())?.subjects;
        let paths = subjects.iter().flat_map(|it| &it.files);
        Ok(Json(
            paths.filter_map(|it| MaskedCopy::name(it, &id)).collect(),
        ))
    })
    .await
}

pub async fn show(
    State(server): State<Arc<Server>>,
    Path((project, id, name)): Path<(String, String, String)>,
) -> Result<impl IntoResponse, ApiError> {
    let project = server.project(&project)?;
    let _slot = server.report_slots.acquire().await;
    let copy = blocking(move || project.collected(&id, &name)).await?;
    let directory = copy.is_directory.then_some([(DIRECTORY, "true")]);
    Ok((
        [(header::CONTENT_SECURITY_POLICY, POLICY)],
        directory,
        copy.text,
    ))
}
