//! Finds, reads and writes the isolated Compose files of a cluster. They have the values of all variables.

use std::path::{Path, PathBuf};

use banquet_sdk::{Context, Error, ErrorKind, Result};
use banquet_stack::compose::model::{Definition, Model};
use banquet_system::files::if_exists;
use banquet_system::private;

/// The version of the kitchen's own facts in a file.
pub const FORMAT: u64 = 1;
/// The version of a file with private mounts. A reader of version 1 would copy them again.
pub const FORMAT_WITH_COPIES: u64 = 2;

/// The file that describes the containers as they are.
pub fn file_path(cx: &Context) -> PathBuf {
    cx.cluster_dir()
        .unwrap_or_else(|| cx.work_dir())
        .join("compose.json")
}

/// The file with the release that the project's own command deploys.
pub fn upgrade_path(cx: &Context) -> PathBuf {
    file_path(cx).with_file_name("compose-upgrade.json")
}

/// The model of the living cluster.
pub fn read_file(cx: &Context) -> Result<Option<Model>> {
    read_model(&file_path(cx))
}

pub fn read_model(path: &Path) -> Result<Option<Model>> {
    let Some(bytes) = if_exists(std::fs::read(path))? else {
        return Ok(None);
    };
    let json: serde_json::Value = serde_json::from_slice(&bytes).map_err(|error| {
        Error::machine(format!("{} is damaged: {error}", path.display()))
            .hint("Run `kitchen destroy`, and create the cluster again.")
    })?;
    if json["x-kitchen"]["format"].as_u64() > Some(FORMAT_WITH_COPIES) {
        let message = format!("{} is from a newer kitchen", path.display());
        return Err(Error::new(ErrorKind::Config, message).hint("Use that version."));
    }
    Model::from_json(json).map(Some)
}

pub fn write_model(path: &Path, model: &Model) -> std::io::Result<()> {
    private::replace(path, format!("{:#}\n", model.to_json()).as_bytes())
}

pub fn require_file(cx: &Context) -> Result<Model> {
    read_file(cx)?.ok_or_else(|| {
        Error::machine("update the service: the Compose file of its cluster is missing")
            .hint("Run `kitchen destroy`, and create the cluster again.")
    })
}

/// The definition of `suite` in `model`, which is empty if that lacks it.
pub fn find_definition(model: &Model, suite: &str) -> Definition {
    model.services.get(suite).cloned().unwrap_or_default()
}
