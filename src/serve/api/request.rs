//! Reads the query and the body of a request.

use std::fmt::Display;

use axum::http::Uri;
use serde::de::{DeserializeOwned, IgnoredAny};

use crate::serve::error::ApiError;

pub fn parse_query<T: DeserializeOwned>(uri: &Uri) -> Result<T, ApiError> {
    let parsed = serde_urlencoded::from_str(uri.query().unwrap_or_default());
    parsed.map_err(|error| ApiError::bad_request(format!("read the query: {error}")))
}

/// Serde would also take an array for a struct.
pub fn parse_body<T: DeserializeOwned>(body: &[u8]) -> Result<T, ApiError> {
    if !body.trim_ascii_start().starts_with(b"{") {
        return Err(ApiError::bad_request("the body must be a JSON object"));
    }
    let refuse = |error: &dyn Display| ApiError::bad_request(format!("read the body: {error}"));
    // The syntax is checked first, because its errors belong to no field.
    serde_json::from_slice::<IgnoredAny>(body).map_err(|error| refuse(&error))?;
    serde_path_to_error::deserialize(&mut serde_json::Deserializer::from_slice(body))
        .map_err(|error| refuse(&error))
}
