//! The files that Busser's tools find on the instance. The verifier `busser` sends them all at once, and
//! the verifiers that it calls choose their tests among them.

use std::collections::BTreeMap;
use std::path::PathBuf;

use banquet_sdk::{Context, Result, Tests};

use crate::shell::login;
use crate::tool::lookup;

/// The verifier `busser` sets it for the tools whose files it sends.
pub const ROOT_VARIABLE: &str = "BUSSER_ROOT";
/// The directory beside the suites' tests with the files that all of them get.
pub const HELPERS: &str = "helpers";

/// Whether the verifier `busser` is the caller, and sends the files.
pub fn sends_files(cx: &Context) -> bool {
    cx.environment.get(ROOT_VARIABLE).is_some()
}

/// Whether Test Kitchen would use the real Busser, so that all of its rules apply.
pub fn is_imitated(cx: &Context) -> bool {
    sends_files(cx) && !login::has_multisuites(cx)
}

/// The visible files of the directory `tool`, by their paths in it. A file of the suite replaces the
/// helper with the same path.
pub fn merge_files(cx: &Context, tool: &str) -> Result<BTreeMap<String, PathBuf>> {
    let mut merged = BTreeMap::new();
    for directory in [cx.test_dir.join(HELPERS).join(tool), cx.tests().join(tool)] {
        for path in lookup::files_in(&directory, |_| true)? {
            merged.insert(lookup::shown(&path, &directory), path);
        }
    }
    Ok(merged)
}

/// The tests among the [merged files](merge_files). `pattern` describes them for the user.
pub fn find_tests(
    cx: &Context,
    tool: &str,
    pattern: &str,
    is_test: impl Fn(&str) -> bool,
) -> Result<Tests> {
    let mut files = merge_files(cx, tool)?;
    files.retain(|name, _| is_test(name));
    Ok(Tests::Directory {
        directory: cx.tests().join(tool),
        pattern: pattern.into(),
        files: files.into_values().collect(),
    })
}

/// Prints `reason` with the first of `paths`, unless there is none.
pub async fn name_left_out(cx: &Context, reason: &str, paths: &[PathBuf]) {
    const SHOWN: usize = 20;
    let mut names: Vec<String> = paths
        .iter()
        .take(SHOWN)
        .map(|path| lookup::shown(path, &cx.root))
        .collect();
    if paths.len() > SHOWN {
        names.push(format!("and {} more", paths.len() - SHOWN));
    }
    if !names.is_empty() {
        cx.note(format!("{reason}: {}", names.join(", "))).await;
    }
}
