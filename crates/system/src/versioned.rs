//! JSON files whose version is under the key `format`. A file without the key has format 1.

use std::path::Path;

use banquet_sdk::{Error, Result};
use serde::Serialize;
use serde_json::Value;

#[derive(Serialize)]
struct Versioned<'a, T> {
    format: u64,
    #[serde(flatten)]
    content: &'a T,
}

/// The fields of `content`, which must be a struct or a map, after the key `format`.
pub fn to_json(format: u64, content: &impl Serialize) -> serde_json::Result<Vec<u8>> {
    serde_json::to_vec(&Versioned { format, content })
}

/// Fails if `json`, which was read from `path`, has a newer format than `known`.
pub fn check_format(path: &Path, json: &Value, known: u64) -> Result<()> {
    match json["format"].as_u64().filter(|it| *it > known) {
        Some(format) => Err(Error::machine(format!(
            "read {}: it has format {format}, and the newest format that this kitchen knows is {known}",
            path.display()
        ))
        .hint("A newer version of the kitchen wrote this file. Use that version.")),
        None => Ok(()),
    }
}
