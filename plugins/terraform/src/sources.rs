//! Reads the files in a module's own directory, for answers that are needed before the tool runs.

use std::path::{Path, PathBuf};

use banquet_sdk_tools::tool::{file_name, list_directory};
use banquet_system::text;

/// Larger files are not read.
const LARGEST_FILE: u64 = 4 << 20;

/// The files whose name, without any `.json`, fits.
fn list(directory: &Path, fits: fn(&str) -> bool) -> impl Iterator<Item = PathBuf> + use<> {
    let paths = list_directory(directory).unwrap_or_default().into_iter();
    paths.filter(move |path| fits(file_name(path).trim_end_matches(".json")))
}

pub(crate) fn configuration_files(directory: &Path) -> impl Iterator<Item = PathBuf> + use<> {
    list(directory, |name| {
        !name.starts_with('.') && (name.ends_with(".tf") || name.ends_with(".tofu"))
    })
}

/// The files of variables that the tool reads without being asked, in its order.
pub(crate) fn variable_files(directory: &Path) -> Vec<PathBuf> {
    list(directory, |name| name == "terraform.tfvars")
        .chain(list(directory, |name| name.ends_with(".auto.tfvars")))
        .collect()
}

pub(crate) fn read(path: &Path) -> Option<String> {
    text::read_lossy(path, LARGEST_FILE).ok()
}
