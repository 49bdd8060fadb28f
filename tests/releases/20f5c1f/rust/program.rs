//! A program that adds its own plugins and lists the clusters of a project.

use kitchen::config::{self, LoadOptions};
use kitchen::matrix::{Action, Kind, Matrix, reference};
use kitchen::registry::Registry;

use super::plugin::{Lab, Touch};

const KITCHEN_YML: &str = "
driver: dummy
provisioner: touch
platforms: [{name: host}]
suites: [{name: db}, {name: web}]
multisuites:
- name: shop
  steps:
  - converge db
  - {step: converge db, idempotent: true}
  - converge web
";

#[test]
fn lists_clusters() {
    let directory = tempfile::tempdir().unwrap();
    std::fs::write(directory.path().join("kitchen.yml"), KITCHEN_YML).unwrap();
    let mut registry = Registry::of_project(directory.path());
    registry.add_provisioner(Touch);
    registry.add_driver(Lab);
    assert!(registry.builtin_names(Kind::Driver).contains(&"lab".into()));

    let config = config::load(&LoadOptions::from_env(directory.path())).unwrap();
    let matrix = Matrix::build(&config, &registry).unwrap();
    let selection = matrix.select(Some("shop")).unwrap();
    let members = &selection.clusters[0].members;
    let names: Vec<&str> = members.iter().map(|it| it.name.as_str()).collect();
    assert_eq!(names, ["db-host", "web-host"]);
}

#[test]
fn names_actions_and_results() {
    assert_eq!(kitchen::plan::word(&Action::Converge), "converge");
    assert!(reference::ACTIONS.iter().any(|it| it.word == "converge"));
    assert!(kitchen::leftovers::Standing::Lost.is_left(false));
    assert!(kitchen::report::Told::read("no-such-record".as_ref()).is_err());
}
