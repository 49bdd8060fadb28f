//! What `explore` says about the files of `.kitchen`. None of this needs a machine.

use crate::support::Project;

/// Its setup fails, so the exploration ends at once.
fn project() -> Project {
    let config = "driver: dummy
provisioner: dummy
platforms: [{name: host}]
suites: [{name: a}, {name: b}]
multisuites:
- name: app
  steps:
  - {step: run, command: 'cat .kitchen/locks/* > holders; exit 1'}
  - converge a b
explore: {check: 'true'}
";
    Project::new().file("kitchen.yml", config)
}

#[cfg(unix)]
#[test]
fn locks_name_explore_as_their_holder() {
    let project = project();
    let ran = project.kitchen("explore --yes");
    let holders = std::fs::read_to_string(project.path().join("holders")).unwrap_or_default();
    let count = holders.matches(r#""command":"explore""#).count();
    // One for the project, and one for the cluster.
    assert_eq!(count, 2, "{holders}\n{}", ran.transcript());
}

#[test]
fn record_that_cannot_be_written_is_named() {
    project()
        .file(".kitchen/runs", "not a directory")
        .kitchen("explore --yes")
        .exits(20)
        .complains("runs");
}
