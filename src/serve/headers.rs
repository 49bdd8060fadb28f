//! The headers with which a request is repeated safely, and those between a server and its sites.

use axum::http::HeaderMap;
use banquet_system::encoding::percent_decode;

use super::error::ApiError;

pub const IDEMPOTENCY_KEY: &str = "idempotency-key";
pub const LAST_EVENT_ID: &str = "last-event-id";

/// Marks the request of another server. It is never passed on, so servers may name each other.
pub const RELAYED: &str = "kitchen-relayed";

/// The user of the other server, percent-encoded.
pub const USER: &str = "kitchen-user";

/// Marks an answer that lists a collected directory.
pub const DIRECTORY: &str = "kitchen-directory";

const LONGEST_USER: usize = 100;

/// The name for the record. It includes that of the token, so that nobody can pose as another user.
pub fn user_name(headers: &HeaderMap, token_name: &str) -> Result<String, ApiError> {
    let Some(user) = headers.get(USER) else {
        return Ok(token_name.into());
    };
    let user = percent_decode(user.to_str().unwrap_or_default());
    if !(1..=LONGEST_USER).contains(&user.len()) || user.contains(char::is_control) {
        return Err(ApiError::bad_request(format!(
            "Kitchen-User must have 1 to {LONGEST_USER} bytes of printable text"
        )));
    }
    Ok(format!("{user} via {token_name}"))
}

/// A hash of `Idempotency-Key` and the user, so that the keys of different users never collide.
pub fn request_key(headers: &HeaderMap, user: &str) -> Option<String> {
    let key = headers.get(IDEMPOTENCY_KEY).filter(|it| !it.is_empty())?;
    Some(blake3::hash(&[user.as_bytes(), key.as_bytes()].join(&0)).to_string())
}

/// The number of the last event that the client has, or 0.
pub fn last_event_id(headers: &HeaderMap) -> Result<u64, ApiError> {
    let id = headers
        .get(LAST_EVENT_ID)
        .map_or(Some(0), |it| it.to_str().ok()?.parse().ok());
    id.ok_or_else(|| ApiError::bad_request("Last-Event-ID must be a number"))
}
