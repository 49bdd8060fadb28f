//! Explorations of fixtures that a release stopped at their first finding.

use serde_json::Value;

use super::stores::stored_projects;
use crate::support::{Project, needs};

fn read_results(project: &Project) -> Value {
    serde_json::from_str(&project.read(".kitchen/explore/last.json")).unwrap()
}

/// The project `name` of each release, with its reproducer as the kitchen file.
fn projects_with_reproducer(name: &str) -> impl Iterator<Item = Project> {
    stored_projects(name).map(|project| {
        // With the stored id, this project would share its machines with that of another test.
        std::fs::remove_file(project.path().join(".kitchen/project")).unwrap();
        let results = read_results(&project);
        let reproducer = results["findings"][0]["reproducer"].as_str().unwrap();
        project.env("KITCHEN_YAML", reproducer)
    })
}

#[test]
fn findings_are_reported_and_their_reproducers_are_valid() {
    let projects = ["explore", "double-charge", "release"].map(projects_with_reproducer);
    for project in projects.into_iter().flatten() {
        let results = read_results(&project);
        let reproducer = results["findings"][0]["reproducer"].as_str().unwrap();
        project.kitchen("report").succeeds().prints(reproducer);
        project.kitchen("validate").succeeds().is_quiet();
    }
}

#[test]
fn a_reproducer_reads_its_secret_file() {
    for project in projects_with_reproducer("release") {
        project.kitchen("validate").succeeds();
        let secret = ".kitchen/explore/upgrades-upgrade-all.secret-1";
        std::fs::remove_file(project.path().join(secret)).unwrap();
        project
            .kitchen("validate")
            .exits(3)
            .prints("KITCHEN_SECRET_1");
    }
}

#[needs("time", "sandbox")]
#[test]
fn stored_exploration_is_resumed_with_its_finding() {
    for project in stored_projects("explore") {
        let before = read_results(&project);
        let resumed = project.kitchen("explore --resume --budget 1s");
        resumed.exits(10).prints("Keeping 1 finding");
        let after = read_results(&project);
        for key in ["rule", "members", "message", "reproducer"] {
            assert!(!before["findings"][0][key].is_null(), "{key}");
            assert_eq!(after["findings"][0][key], before["findings"][0][key]);
        }
        // These releases did not store which code had passed.
        let shown_by = before["findings"][0]["shown_by"].as_object().unwrap();
        let kept = after["experiments"].as_array().unwrap();
        let is_shown = |trial: &Value| shown_by.contains_key(trial["name"].as_str().unwrap());
        assert!(!kept.is_empty() && kept.iter().all(is_shown), "{kept:?}");
    }
}

#[needs("time", "sandbox")]
#[test]
fn stored_reproducer_fails_until_its_bug_is_fixed() {
    for project in projects_with_reproducer("explore") {
        project.kitchen("test --destroy=always").exits(10);
        project.env("FIXED", "1").kitchen("test --gate").succeeds();
    }
}
