//! What is there of a project outside of its directory.

use banquet_test_kit::{ask_docker, find_processes};

use super::Project;

/// The sandbox's processes of a project, keepers as well.
pub fn processes(project: &Project) -> usize {
    let label = format!("--project={}", crate::support::project_id(project.path()));
    find_processes(&label).len()
}

/// Ids of the containers, networks and volumes of a project.
pub fn labelled(project: &Project) -> Vec<String> {
    let id = crate::support::project_id(project.path());
    let filter = format!("label=org.banquet.project={id}");
    let all = [
        &["ps", "-aq"][..],
        &["network", "ls", "-q"],
        &["volume", "ls", "-q"],
    ]
    .map(|what| ask_docker(&[what, &["--filter", &filter]].concat()));
    let lines = all.iter().flat_map(|text| text.lines());
    lines.map(str::to_owned).collect()
}
