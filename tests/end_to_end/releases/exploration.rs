//! An exploration of `fixtures/explore` that a release stopped at its first finding.

use serde_json::Value;

use super::stores::stored_projects;
use crate::support::{Project, require};

fn read_results(project: &Project) -> Value {
    serde_json::from_str(&project.read(".kitchen/explore/last.json")).unwrap()
}

#[test]
#[ignore = "slow, needs sandbox"]
fn stored_exploration_is_resumed_with_its_finding() {
    require("sandbox");
    for project in stored_projects("explore") {
        let before = read_results(&project);
        let resumed = project.kitchen("explore --resume --budget 1s");
        resumed.exits(10).prints("are not tested again");
        let after = read_results(&project);
        for key in ["rule", "members", "message", "reproducer"] {
            assert!(!before["findings"][0][key].is_null(), "{key}");
            assert_eq!(after["findings"][0][key], before["findings"][0][key]);
        }
        for (index, experiment) in before["experiments"].as_array().unwrap().iter().enumerate() {
            assert_eq!(after["experiments"][index]["name"], experiment["name"]);
        }
    }
}

#[test]
#[ignore = "slow, needs sandbox"]
fn stored_reproducer_fails_until_its_bug_is_fixed() {
    require("sandbox");
    for project in stored_projects("explore") {
        // With the stored id, this project would share its machines with that of the other test.
        std::fs::remove_file(project.path().join(".kitchen/project")).unwrap();
        let results = read_results(&project);
        let reproducer = results["findings"][0]["reproducer"].as_str().unwrap();
        let project = project.env("KITCHEN_YAML", reproducer);
        project.kitchen("test --destroy=always").exits(10);
        project.env("FIXED", "1").kitchen("test --gate").succeeds();
    }
}
