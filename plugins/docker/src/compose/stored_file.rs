//! Finds and reads the isolated Compose file of a cluster.

use std::path::PathBuf;

use banquet_sdk::{Context, Error, ErrorKind, Result};
use banquet_system::files::if_exists;
use serde_json::Value;

/// The extension field with what later runs need to label members as the first one did. With other
/// labels, Compose would create networks and volumes again.
pub const EXTENSION: &str = "x-kitchen";
/// The version of that field. A file without one has version 1.
pub const FORMAT: u64 = 1;
/// The version of a file with private mounts. A reader of version 1 would copy them again.
pub const FORMAT_WITH_COPIES: u64 = 2;

/// The file is private, because it has the values of all variables.
pub fn file_path(cx: &Context) -> PathBuf {
    cx.cluster_dir()
        .unwrap_or_else(|| cx.work_dir())
        .join("compose.json")
}

/// The model of the living cluster.
pub fn read_file(cx: &Context) -> Result<Option<Value>> {
    let path = file_path(cx);
    let Some(bytes) = if_exists(std::fs::read(&path))? else {
        return Ok(None);
    };
    let model: Value = serde_json::from_slice(&bytes).map_err(|error| {
        Error::machine(format!("{} is damaged: {error}", path.display()))
            .hint("Run `kitchen destroy`, and create the cluster again.")
    })?;
    if model[EXTENSION]["format"].as_u64() > Some(FORMAT_WITH_COPIES) {
        let message = format!("{} is from a newer kitchen", path.display());
        return Err(Error::new(ErrorKind::Config, message).hint("Use that version."));
    }
    Ok(Some(model))
}

pub fn require_file(cx: &Context) -> Result<Value> {
    read_file(cx)?.ok_or_else(|| {
        Error::machine("update the service: the Compose file of its cluster is missing")
            .hint("Run `kitchen destroy`, and create the cluster again.")
    })
}
