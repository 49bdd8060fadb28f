//! How a profile of the workstation is named on InSpec's command line.

use std::path::{Path, PathBuf};

use banquet_sdk::Result;
use banquet_sdk_tools::tool::local_path;
use banquet_sdk_tools::tool::lookup::there;

/// The path that the setting at the pointer `at` names. It must exist; `~/` is the home directory.
pub(crate) fn resolve(root: &Path, text: &str, at: &str) -> Result<PathBuf> {
    let expanded = local_path(Path::new(""), text);
    let path = there(root, &expanded.to_string_lossy(), at)?;
    Ok(path.components().collect())
}

/// The argument for the profile or file at `path`.
///
/// In Test Kitchen, a relative `path` in the profile's `depends` counts from the project. InSpec
/// does the same for a `file://` address, but counts from the profile for a plain path. So the path
/// stays plain only if all dependencies are found from the profile, and none from the project.
pub(crate) fn argument(root: &Path, path: &Path) -> String {
    let metadata = std::fs::read(path.join("inspec.yml")).unwrap_or_default();
    let metadata = banquet_system::text::from_bytes(&metadata);
    let is_profile = |path: PathBuf| path.is_file() || path.join("inspec.yml").is_file();
    let counts_from_profile = relative_dependencies(&metadata)
        .all(|it| is_profile(path.join(it)) && !is_profile(root.join(it)));
    let scheme = if counts_from_profile { "" } else { "file://" };
    format!("{scheme}{}", path.display())
}

/// The relative values of all keys `path`. The file may contain ERB, so it is not parsed as YAML.
fn relative_dependencies(metadata: &str) -> impl Iterator<Item = &str> {
    let lines = metadata
        .lines()
        .map(|line| line.split(" #").next().unwrap_or(line));
    let lines = lines.filter(|line| !line.starts_with('#'));
    lines
        .flat_map(|line| line.split([',', '{', '}']))
        .filter_map(|entry| entry.trim_start_matches([' ', '-']).split_once(':'))
        .filter(|(key, _)| key.trim_matches(['"', '\'', ' ']) == "path")
        .map(|(_, value)| value.trim().trim_matches(['"', '\'']))
        .filter(|value| Path::new(value).is_relative())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn relative_dependencies_are_found_in_block_and_flow_style() {
        let metadata = "depends:\n- name: a\n  path: ../a # near\n- path: 'b c'\n  # path: no\n\
                        - {name: d, \"path\": \"d\"}\n- {path: /e}\n- relative_path: f\n";
        assert_eq!(
            Vec::from_iter(relative_dependencies(metadata)),
            ["../a", "b c", "d"]
        );
    }
}
