//! Files and commands of the workstation, as the plugins of several tools use them.

use std::path::{Path, PathBuf};

use banquet_sdk::lenient::Seconds;
use banquet_sdk::{Context, Result, Stdin, wording};
use banquet_system::process;
use serde::de::DeserializeOwned;

use crate::shell::script;

/// Resolves a configured path from `root`, or from the home directory if it starts with `~/`.
pub fn local_path(root: &Path, text: &str) -> PathBuf {
    match text.strip_prefix("~/").zip(std::env::home_dir()) {
        Some((rest, home)) => home.join(rest),
        None => root.join(text),
    }
}

/// The last component of `path`, or an empty text.
pub fn file_name(path: &Path) -> String {
    let name = path.file_name().unwrap_or_default();
    name.to_string_lossy().into_owned()
}

/// The paths in `directory`, sorted.
pub fn list_directory(directory: &Path) -> std::io::Result<Vec<PathBuf>> {
    let entries = std::fs::read_dir(directory)?.map(|entry| Ok(entry?.path()));
    let mut paths = entries.collect::<std::io::Result<Vec<_>>>()?;
    paths.sort();
    Ok(paths)
}

/// Parses a JSON file. The error is only the reason, without the path.
pub fn read_json<T: DeserializeOwned>(path: &Path) -> Result<T, String> {
    let bytes = std::fs::read(path).map_err(|error| error.to_string())?;
    serde_json::from_slice(&bytes).map_err(|error| error.to_string())
}

/// Runs a user's command on the workstation. It must succeed; `what` names it in the error.
pub async fn run_locally(cx: &Context, what: &str, command: &str) -> Result<()> {
    let command = script::local_command(cx, command)?;
    let status = process::run(command, &Stdin::Empty, &*cx.output).await?;
    status.into_result(what)
}

/// Waits for the time of a setting `sleep`, and tells the user.
pub async fn pause(cx: &Context, Seconds(time): &Seconds) {
    if !time.is_zero() {
        let note = format!("waiting for {}", wording::time(*time));
        cx.note(note).await;
        tokio::time::sleep(*time).await;
    }
}
