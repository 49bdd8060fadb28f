//! The checks of every request, and the headers and the masking of every answer.

use std::borrow::Cow;
use std::net::IpAddr;
use std::sync::Arc;

use axum::body::{Body, Bytes, HttpBody};
use axum::extract::{Request, State};
use axum::http::uri::Authority;
use axum::http::{HeaderMap, HeaderValue, StatusCode, header};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use banquet_system::{Secrets, encoding};
use futures::TryStreamExt;
use http_body_util::BodyExt;
use tokio::sync::SemaphorePermit;

use super::connections::{Activity, Busy};
use super::error::{ApiError, JSON};
use super::headers::user_name;
use super::listener::PATIENCE;
use super::options::PublicUrl;
use super::server::Server;

const LONGEST_BODY: usize = 1 << 20;

/// GitHub sends up to 25 MB, which grow in the encoding of a form.
const LONGEST_DELIVERY: usize = 48 << 20;

/// A body that is too long is read this far. Many clients see no answer before they have sent it all.
const LONGEST_DISCARDED: usize = 64 << 20;

/// A load balancer sends these with a host of its own choice.
const PROBES: [&str; 2] = ["/healthz", "/readyz"];

const HEADERS: [(&str, &str); 5] = [
    (
        "content-security-policy",
        "default-src 'none'; frame-ancestors 'none'",
    ),
    ("x-content-type-options", "nosniff"),
    ("referrer-policy", "no-referrer"),
    ("cross-origin-resource-policy", "same-origin"),
    ("cache-control", "no-store"),
];

/// The token that a route needs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Access {
    /// None. The route reveals nothing, or checks a signature itself.
    Open,
    Read,
    Write,
}

/// The outermost layer.
pub async fn protect(State(server): State<Arc<Server>>, request: Request, next: Next) -> Response {
    let activity = request.extensions().get::<Activity>().cloned();
    let admitted = admit(&server, request).await;
    let busy = activity.as_ref().map(Activity::begin_answer);
    let response = match admitted {
        Ok((request, _slot)) => next.run(request).await,
        Err(error) => error.into_response(),
    };
    let finished = finish(&server.secrets, response, busy).await;
    let mut response = finished.unwrap_or_else(|error| ApiError::internal(error).into_response());
    for (name, value) in HEADERS {
        let entry = response.headers_mut().entry(name);
        entry.or_insert(HeaderValue::from_static(value));
    }
    server.metrics.count_answer(response.status());
    response
}

/// The layer of each route. It adds the `Caller` to the request.
pub async fn authorize(
    State((server, access)): State<(Arc<Server>, Access)>,
    mut request: Request,
    next: Next,
) -> Result<Response, ApiError> {
    if access != Access::Open {
        let refused = |message| ApiError::new(StatusCode::UNAUTHORIZED, message);
        let token = bearer(request.headers());
        let token =
            token.ok_or_else(|| refused("send the header `Authorization: Bearer TOKEN`"))?;
        let caller = server.tokens.find(token.as_bytes());
        let mut caller = caller.ok_or_else(|| refused("the token is wrong"))?;
        if access == Access::Write && caller.is_read_only {
            return Err(ApiError::new(
                StatusCode::FORBIDDEN,
                "the token is read-only",
            ));
        }
        caller.name = user_name(request.headers(), &caller.name)?;
        request.extensions_mut().insert(caller);
    }
    Ok(next.run(request).await)
}

fn bearer(headers: &HeaderMap) -> Option<&str> {
    let (scheme, token) = headers
        .get(header::AUTHORIZATION)?
        .to_str()
        .ok()?
        .split_once(' ')?;
    scheme.eq_ignore_ascii_case("bearer").then(|| token.trim())
}

/// Held as long as a body above [`LONGEST_BODY`] is in memory.
type Slot<'a> = Option<SemaphorePermit<'a>>;

async fn admit(server: &Server, request: Request) -> Result<(Request, Slot<'_>), ApiError> {
    let (head, body) = request.into_parts();
    let limit = if head.uri.path().ends_with("/webhook") {
        LONGEST_DELIVERY
    } else {
        LONGEST_BODY
    };
    let body = tokio::time::timeout(PATIENCE, read_body(server, body, limit)).await;
    let (body, slot) =
        body.map_err(|_| ApiError::new(StatusCode::REQUEST_TIMEOUT, "the body is incomplete"))??;
    if !PROBES.contains(&head.uri.path()) {
        let is_local = server.address.ip().is_loopback();
        check_sender(&head.headers, server.options.public_url.as_ref(), is_local)
            .map_err(|error| ApiError::new(StatusCode::FORBIDDEN, error))?;
    }
    let path = encoding::percent_decode(head.uri.path());
    if path.split(['/', '\\']).any(|it| it == "..") {
        return Err(ApiError::bad_request("a name cannot be `..`"));
    }
    Ok((Request::from_parts(head, body.into()), slot))
}

async fn read_body(
    server: &Server,
    mut body: Body,
    limit: usize,
) -> Result<(Vec<u8>, Slot<'_>), ApiError> {
    let too_long = || {
        ApiError::new(
            StatusCode::PAYLOAD_TOO_LARGE,
            format!("the body is longer than {} MiB", limit >> 20),
        )
    };
    if body.size_hint().lower() > LONGEST_DISCARDED as u64 {
        return Err(too_long());
    }
    let (mut bytes, mut length, mut slot) = (Vec::new(), 0, None);
    while let Some(frame) = body.frame().await {
        let data = frame
            .map_err(ApiError::bad_request)?
            .into_data()
            .unwrap_or_default();
        length += data.len();
        if length <= limit {
            if length > LONGEST_BODY && slot.is_none() {
                slot = server.large_body_slots.acquire().await.ok();
            }
            bytes.extend(data);
        } else if length > LONGEST_DISCARDED {
            break;
        }
    }
    if length > limit {
        Err(too_long())
    } else {
        Ok((bytes, slot))
    }
}

/// Refuses a name that a foreign site has pointed at this server, and requests from other sites.
fn check_sender(
    headers: &HeaderMap,
    public: Option<&PublicUrl>,
    is_local: bool,
) -> Result<(), &'static str> {
    let host = headers.get(header::HOST).and_then(|it| it.to_str().ok());
    let authority = host
        .and_then(|it| it.parse::<Authority>().ok())
        .ok_or("the header Host is missing")?;
    let name = authority.host().to_ascii_lowercase();
    let address = name.trim_matches(['[', ']']).parse::<IpAddr>();
    let is_known = name == "localhost"
        || address.is_ok_and(|it| it.is_loopback() || !is_local)
        || public.is_some_and(|it| it.host == name);
    if !is_known {
        return Err("the server does not have this host name; `--public-url` gives it one");
    }
    let Some(origin) = headers.get(header::ORIGIN) else {
        return Ok(());
    };
    let origin = origin.to_str().unwrap_or_default();
    let is_own = ["http", "https"]
        .iter()
        .any(|it| origin.eq_ignore_ascii_case(&format!("{it}://{authority}")));
    if is_own || public.is_some_and(|it| it.origin == origin) {
        Ok(())
    } else {
        Err("requests from other sites are refused")
    }
}

/// Masks the body, and turns axum's own refusals into JSON.
async fn finish(
    secrets: &Secrets,
    response: Response,
    busy: Option<Busy>,
) -> Result<Response, axum::Error> {
    let (mut head, body) = response.into_parts();
    head.headers.remove(header::CONTENT_LENGTH);
    if body.size_hint().exact().is_none() {
        let secrets = secrets.clone();
        // The streams of this server end their pieces with a line, so no secret is split.
        let pieces = body.into_data_stream().map_ok(move |piece| {
            let _until_the_end = &busy;
            mask(&secrets, piece)
        });
        return Ok(Response::from_parts(head, Body::from_stream(pieces)));
    }
    let bytes = mask(secrets, body.collect().await?.to_bytes());
    let is_json = head
        .headers
        .get(header::CONTENT_TYPE)
        .is_some_and(|it| it == JSON);
    if head.status.is_client_error() && !is_json {
        let reason = head.status.canonical_reason().filter(|_| bytes.is_empty());
        let message = reason.map_or(String::from_utf8_lossy(&bytes), Cow::from);
        head.headers
            .insert(header::CONTENT_TYPE, HeaderValue::from_static(JSON));
        let body = ApiError::new(head.status, message)
            .into_response()
            .into_body();
        return Ok(Response::from_parts(head, body));
    }
    Ok(Response::from_parts(head, bytes.into()))
}

fn mask(secrets: &Secrets, bytes: Bytes) -> Bytes {
    match str::from_utf8(&bytes).map(|text| secrets.mask(text)) {
        Ok(Cow::Owned(masked)) => masked.into(),
        _ => bytes,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_own_hosts_and_origins_are_admitted() {
        let public: PublicUrl = "https://CI.example:443/kitchen/".parse().unwrap();
        assert_eq!(public.to_string(), "https://ci.example/kitchen/");
        for (host, origin, is_local, expected) in [
            ("127.0.0.1:80", None, true, true),
            ("[::1]:80", Some("http://[::1]:80"), true, true),
            ("localhost:80", Some("http://localhost:81"), true, false),
            ("localhost", Some("null"), true, false),
            ("localhost.evil.example", None, true, false),
            ("192.0.2.1", None, true, false),
            ("192.0.2.1", None, false, true),
            ("evil.example", Some("http://evil.example"), false, false),
            ("ci.example", Some("https://ci.example"), false, true),
            ("127.0.0.1:80", Some("https://ci.example"), true, true),
        ] {
            let mut headers = HeaderMap::new();
            headers.insert(header::HOST, host.parse().unwrap());
            headers.extend(origin.map(|it| (header::ORIGIN, it.parse().unwrap())));
            let checked = check_sender(&headers, Some(&public), is_local);
            assert_eq!(checked.is_ok(), expected, "{host} {origin:?}");
        }
    }
}
