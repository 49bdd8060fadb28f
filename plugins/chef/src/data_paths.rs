//! Finds the directories of roles, nodes, data bags and other data on the workstation.

use std::path::{Path, PathBuf};

use banquet_sdk::Context;
use banquet_sdk_tools::tool::{local_path, lookup};

/// The `configured` paths, or else the one that is looked up as `name`.
pub fn data_paths(
    cx: &Context,
    configured: &[String],
    name: &str,
    exists: fn(&Path) -> bool,
) -> Vec<PathBuf> {
    match configured {
        [] => Vec::from_iter(lookup(cx, None, name, exists)),
        paths => paths.iter().map(|it| local_path(&cx.root, it)).collect(),
    }
}
