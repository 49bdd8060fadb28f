//! Runs that a push to GitHub or GitLab starts. `delivery` checks and reads the request, `checkout`
//! fetches the commit, and `status` reports the result through the `provider`.

pub mod checkout;
mod delivery;
mod provider;
pub mod status;

use std::sync::Arc;

use axum::body::Bytes;
use axum::extract::{Path, State};
use axum::http::{HeaderMap, StatusCode};

use super::error::{ApiError, Json};
use super::model::{Destroy, NewRun, Receipt, RunCommand};
use super::project::request::{Request, WEBHOOK};
use super::server::Server;
use super::threads::blocking;
use delivery::Delivery;

pub async fn receive(
    State(server): State<Arc<Server>>,
    Path(project): Path<String>,
    headers: HeaderMap,
    body: Bytes,
) -> Result<(StatusCode, Json<Receipt>), ApiError> {
    blocking(move || deliver(&server, &project, &headers, &body)).await
}

fn deliver(
    server: &Server,
    project: &str,
    headers: &HeaderMap,
    body: &[u8],
) -> Result<(StatusCode, Json<Receipt>), ApiError> {
    // One answer for all of these keeps the names of the projects private.
    let refused = || {
        let message = "the signature is wrong, or there is no such project with a webhook";
        ApiError::new(StatusCode::UNAUTHORIZED, message)
    };
    let project = server.project(project).map_err(|_| refused())?;
    let webhook = project.settings.webhook.as_ref();
    let webhook = webhook
        .filter(|it| delivery::is_authentic(it, headers, body))
        .ok_or_else(refused)?;
    let ignored = |reason: &str| Ok((StatusCode::OK, Json(Receipt::Ignored(reason.into()))));
    let push = match delivery::read(webhook, headers, body).map_err(ApiError::bad_request)? {
        Delivery::Push(push) => push,
        Delivery::Ignored(reason) => return ignored(reason),
    };
    let run = NewRun {
        command: RunCommand::Test,
        names: webhook.names.clone(),
        destroy: Some(Destroy::Always),
        gate: webhook.gate,
    };
    match server.submit(&project, &Request::new(run, WEBHOOK, Some(push)))? {
        Some(id) => Ok((StatusCode::ACCEPTED, Json(Receipt::Id(id)))),
        None => ignored("this delivery was received before"),
    }
}
