//! The routes that list, start, cancel and approve runs.

use std::sync::Arc;

use axum::Extension;
use axum::body::Bytes;
use axum::extract::{Path, State};
use axum::http::{HeaderMap, StatusCode, Uri};
use banquet_core::event::Decision;
use banquet_core::record::{Inbox, StopRequest};
use banquet_system::private;
use schemars::JsonSchema;
use serde::Deserialize;

use super::request::{parse_body, parse_query};
use crate::serve::error::{ApiError, Json};
use crate::serve::headers::request_key;
use crate::serve::model::{NewDecision, NewRun, RunDetail, RunPage, RunSummary, Status};
use crate::serve::project::Project;
use crate::serve::project::request::Request;
use crate::serve::project::runs::CANCELLED_BY;
use crate::serve::server::Server;
use crate::serve::threads::{blocking, locked};
use crate::serve::tokens::Caller;

// The schemas of `NewRun`, `NewDecision` and `Paging` repeat these limits.
const MOST_NAMES: usize = 1000;
const LONGEST_NAME: usize = 255;
const LONGEST_COMMENT: usize = 1000;
const LONGEST_PAGE: u32 = 200;

const KEPT_CANCEL_KEYS: usize = 1000;

#[derive(Deserialize, JsonSchema)]
#[serde(default)]
pub struct Paging {
    /// The number of runs to skip.
    #[schemars(range(max = 4_294_967_295_u32))]
    pub offset: u32,
    #[schemars(range(min = 1, max = 200))]
    pub limit: u32,
}

impl Default for Paging {
    fn default() -> Self {
        Self {
            offset: 0,
            limit: 20,
        }
    }
}

pub async fn list(
    State(server): State<Arc<Server>>,
    Path(project): Path<String>,
    uri: Uri,
) -> Result<Json<RunPage>, ApiError> {
    let Paging { offset, limit } = parse_query(&uri)?;
    if !(1..=LONGEST_PAGE).contains(&limit) {
        return Err(ApiError::bad_request(format!(
            "`limit` must be from 1 to {LONGEST_PAGE}"
        )));
    }
    let project = server.project(&project)?;
    blocking(move || Ok(Json(project.run_page(offset as usize, limit as usize)))).await
}

pub async fn show(
    State(server): State<Arc<Server>>,
    Path((project, id)): Path<(String, String)>,
) -> Result<Json<RunDetail>, ApiError> {
    let project = server.project(&project)?;
    blocking(move || project.detail(&id).map(Json)).await
}

pub async fn create(
    State(server): State<Arc<Server>>,
    Extension(caller): Extension<Caller>,
    Path(project): Path<String>,
    headers: HeaderMap,
    body: Bytes,
) -> Result<(StatusCode, Json<RunSummary>), ApiError> {
    let project = server.project(&project)?;
    let run: NewRun = parse_body(&body)?;
    check_names(&run.names).map_err(ApiError::bad_request)?;
    queue(
        &server,
        project,
        Request::new(run, &caller.name, None),
        &headers,
    )
    .await
}

pub async fn repeat(
    State(server): State<Arc<Server>>,
    Extension(caller): Extension<Caller>,
    Path((project, id)): Path<(String, String)>,
    headers: HeaderMap,
    body: Bytes,
) -> Result<(StatusCode, Json<RunSummary>), ApiError> {
    if !matches!(body.trim_ascii(), b"" | b"{}") {
        return Err(ApiError::bad_request(
            "a repetition takes no options; queue a new run to change them",
        ));
    }
    let project = server.project(&project)?;
    let (request, project) =
        blocking(move || Ok((project.repetition(&id, &caller.name)?, project))).await?;
    queue(&server, project, request, &headers).await
}

async fn queue(
    server: &Arc<Server>,
    project: Arc<Project>,
    mut request: Request,
    headers: &HeaderMap,
) -> Result<(StatusCode, Json<RunSummary>), ApiError> {
    request.key = request_key(headers, &request.by);
    // A repeated request gets its run even if a new one would be refused by now.
    let original = project.queue.find_original(&request)?;
    // A commit brings its own configuration.
    if original.is_none() && request.push.is_none() {
        let mut arguments = vec!["check", request.run.command.word(), "--"];
        arguments.extend(request.run.names.iter().map(String::as_str));
        project.run_helper(&arguments).await?;
    }
    let server = server.clone();
    blocking(move || {
        let id = match original {
            Some(id) => id,
            None => server.submit(&project, &request)?.unwrap_or(request.id),
        };
        Ok((StatusCode::ACCEPTED, Json(project.summary(&id)?)))
    })
    .await
}

fn check_names(names: &[String]) -> Result<(), String> {
    if names.len() > MOST_NAMES {
        return Err(format!("at most {MOST_NAMES} names are allowed"));
    }
    for name in names {
        if !(1..=LONGEST_NAME).contains(&name.chars().count()) {
            return Err(format!("a name must have 1 to {LONGEST_NAME} characters"));
        }
        if name.contains("..") || name.contains(|it| it < ' ') {
            return Err("a name cannot have `..` or a control character".into());
        }
    }
    Ok(())
}

pub async fn cancel(
    State(server): State<Arc<Server>>,
    Extension(caller): Extension<Caller>,
    Path((project, id)): Path<(String, String)>,
    headers: HeaderMap,
) -> Result<(StatusCode, Json<RunSummary>), ApiError> {
    let project = server.project(&project)?;
    let key = request_key(&headers, &caller.name).map(|key| (id.clone(), key));
    blocking(move || {
        let mut known = locked(&project.cancel_keys);
        if key.as_ref().is_some_and(|it| known.contains(it)) {
            return Ok((StatusCode::ACCEPTED, Json(project.summary(&id)?)));
        }
        let status = project.summary(&id)?.status;
        if status.is_final() {
            return Err(ApiError::conflict(format!(
                "the run has ended: {}",
                status.word()
            )));
        }
        let inbox = Inbox::new(&project.run_directory(&id));
        let is_first = match project.queue.get(&id) {
            // The worker passes it on, as soon as the run has an inbox.
            Some(_) => project
                .queue
                .update(&id, |it| mark_cancelled(it, &caller))?,
            None => {
                private::replace(
                    &project.run_directory(&id).join(CANCELLED_BY),
                    caller.name.as_bytes(),
                )?;
                inbox.request_stop(StopRequest::InOrder)?
            }
        };
        if !is_first && project.record(&id).is_some() {
            inbox.request_stop(StopRequest::AtOnce)?;
        }
        if let Some(key) = key {
            known.push_front(key);
            known.truncate(KEPT_CANCEL_KEYS);
        }
        server.log(&format!(
            "{}, run {id}: {} cancels it",
            project.name, caller.name
        ));
        Ok((StatusCode::ACCEPTED, Json(project.summary(&id)?)))
    })
    .await
}

/// Returns whether nobody had cancelled it before.
fn mark_cancelled(request: &mut Request, caller: &Caller) -> bool {
    if request.status == Status::Queued {
        request.status = Status::Cancelled;
    }
    request.cancelled_by.replace(caller.name.clone()).is_none()
}

pub async fn decide(
    State(server): State<Arc<Server>>,
    Extension(caller): Extension<Caller>,
    Path((project, id, number)): Path<(String, String, u32)>,
    headers: HeaderMap,
    body: Bytes,
) -> Result<Json<Decision>, ApiError> {
    let project = server.project(&project)?;
    let NewDecision { approved, comment } = parse_body(&body)?;
    if comment
        .as_ref()
        .is_some_and(|it| it.chars().count() > LONGEST_COMMENT)
    {
        return Err(ApiError::bad_request(format!(
            "a comment has at most {LONGEST_COMMENT} characters"
        )));
    }
    let comment = comment.filter(|it| !it.trim().is_empty());
    let decision = Decision {
        approved,
        by: caller.name,
        comment: comment.map(|it| server.secrets.mask(&it).into_owned()),
    };
    blocking(move || {
        // An answer in advance would approve something that nobody has seen.
        let is_pending = project
            .summary(&id)?
            .pending_approvals
            .iter()
            .any(|it| it.number == number);
        let inbox = Inbox::new(&project.run_directory(&id));
        let is_repeated = || {
            request_key(&headers, &decision.by).is_some()
                && inbox.decision(number).as_ref() == Some(&decision)
        };
        if (is_pending && inbox.decide(number, &decision)?) || is_repeated() {
            return Ok(Json(decision));
        }
        Err(ApiError::conflict(
            "the run does not wait for this approval",
        ))
    })
    .await
}
