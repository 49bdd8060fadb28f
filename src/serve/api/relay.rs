//! Passes a request for `NAME@SITE` on to that site. It runs after the check of the user's token.

use std::io;
use std::sync::Arc;

use axum::Extension;
use axum::body::Body;
use axum::extract::{Request, State};
use axum::http::{Method, header};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use banquet_system::encoding::percent_decode;
use http_body_util::BodyExt;
use serde::de::IgnoredAny;

use super::events::{StreamSlot, respond};
use crate::serve::error::{ApiError, JSON, json_response};
use crate::serve::headers::{DIRECTORY, IDEMPOTENCY_KEY, last_event_id};
use crate::serve::server::Server;
use crate::serve::sites::client::{Call, foreign_answer, media_type};
use crate::serve::sites::events::EventStream;
use crate::serve::sites::site::Site;
use crate::serve::sse;
use crate::serve::threads::blocking;
use crate::serve::tokens::Caller;

/// A browser may neither run nor load anything for a document of a site.
const POLICY: &str =
    "sandbox; default-src 'none'; style-src 'unsafe-inline'; frame-ancestors 'none'";

/// The layer of each route below a project. `media` are the types that the route answers with.
pub async fn relay(
    State((server, media)): State<(Arc<Server>, Vec<&'static str>)>,
    Extension(caller): Extension<Caller>,
    request: Request,
    next: Next,
) -> Result<Response, ApiError> {
    let target = request
        .uri()
        .path_and_query()
        .and_then(|it| it.as_str().strip_prefix("/api/v1/projects/"));
    let (name, route) = target.and_then(|it| it.split_once('/')).unwrap_or_default();
    let name = percent_decode(name);
    let Some(project) = server.remote_project(&name, request.headers()) else {
        return Ok(next.run(request).await);
    };
    let (site, mut call) = (project.site, Call::get(format!("{}/{route}", project.path)));
    let (mut head, body) = request.into_parts();
    if media.contains(&sse::MEDIA_TYPE) {
        let (last_seen, slot) = (last_event_id(&head.headers)?, StreamSlot::take(&server)?);
        return follow(site, call.path, last_seen, slot)
            .await
            .map_err(|it| site.label(it));
    }
    let answer = if head.method == Method::POST {
        call.method = head.method;
        call.body = body
            .collect()
            .await
            .map_err(ApiError::bad_request)?
            .to_bytes();
        let key = head
            .headers
            .remove(IDEMPOTENCY_KEY)
            .filter(|it| !it.is_empty());
        server
            .sites
            .commands
            .send(site, call, &caller.name, key)
            .await
    } else {
        site.fetch(&call).await
    };
    blocking(move || rebuild(answer?, &media))
        .await
        .map_err(|it| site.label(it))
}

/// Takes the status and the body of the site's answer. No value of a header is passed on.
fn rebuild(answer: Response<String>, allowed: &[&str]) -> Result<Response, ApiError> {
    let (head, text) = answer.into_parts();
    let media = allowed
        .iter()
        .find(|it| **it == media_type(&head.headers))
        .ok_or_else(foreign_answer)?;
    if *media == JSON {
        serde_json::from_str::<IgnoredAny>(&text).map_err(|_| foreign_answer())?;
        return Ok((head.status, json_response(&text)).into_response());
    }
    let headers = [
        (header::CONTENT_TYPE, format!("{media}; charset=utf-8")),
        (header::CONTENT_SECURITY_POLICY, POLICY.into()),
    ];
    let directory = head
        .headers
        .contains_key(DIRECTORY)
        .then_some([(DIRECTORY, "true")]);
    Ok((headers, directory, text).into_response())
}

async fn follow(
    site: &Arc<Site>,
    path: String,
    last_seen: u64,
    slot: StreamSlot,
) -> Result<Response, ApiError> {
    let mut stream = EventStream::new(site.clone(), path, last_seen)?;
    stream.connect().await?;
    let pieces = futures::stream::try_unfold((stream, slot), async |(mut stream, slot)| {
        if stream.has_ended() {
            return io::Result::Ok(None);
        }
        let mut piece = Vec::new();
        let advanced = stream.advance(|it| it.append_to(&mut piece)).await;
        advanced.map_err(|it| io::Error::other(it.error))?;
        if piece.is_empty() {
            piece.extend(sse::COMMENT);
        }
        Ok(Some((piece, (stream, slot))))
    });
    Ok(respond(Body::from_stream(pieces)))
}
