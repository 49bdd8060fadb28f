//! Paths by which reports refer to files.

use std::path::{Component, Path, PathBuf};

/// The directory below which the build server looks for the files that annotations name: the
/// repository's, else the nearest above `project` that is a repository, else `project`.
pub fn workspace_root(project: &Path) -> PathBuf {
    let workspace = std::env::var_os("GITHUB_WORKSPACE").map(PathBuf::from);
    let workspace = workspace.filter(|workspace| project.starts_with(workspace));
    let repository = || project.ancestors().find(|it| it.join(".git").exists());
    workspace
        .or_else(|| repository().map(Path::to_path_buf))
        .unwrap_or_else(|| project.to_path_buf())
}

/// The absolute path `file` as seen from the directory `base`.
pub fn relative_path(file: &str, base: &Path) -> String {
    let file = Path::new(file);
    let common = file
        .components()
        .zip(base.components())
        .take_while(|(a, b)| a == b)
        .count();
    let up = base.components().skip(common).map(|_| Component::ParentDir);
    let path: PathBuf = up.chain(file.components().skip(common)).collect();
    banquet_system::os::slashed(&path)
}

#[test]
fn relative_paths_go_up_to_the_common_directory() {
    assert_eq!(
        relative_path("/p/.kitchen/log", Path::new("/p")),
        ".kitchen/log"
    );
    assert_eq!(
        relative_path("/p/.kitchen/log", Path::new("/p/out/html")),
        "../../.kitchen/log"
    );
}
