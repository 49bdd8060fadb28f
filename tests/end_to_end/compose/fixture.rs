//! fixtures/compose.

use super::assert_nothing_is_left;
use crate::support::{Project, require, without_route};

const FIXTURE: &str = "fixtures/compose";

fn require_tools() {
    require("compose");
    require("service-redis");
    require("docker-haproxy");
}

fn assert_passes(project: &Project) {
    project
        .kitchen("test --gate --concurrency 2 --destroy=always")
        .succeeds();
    assert_nothing_is_left(project);
    project.kitchen("gc --yes --all").succeeds();
}

#[test]
#[ignore = "needs curl, compose, service-redis, docker-haproxy"]
fn passes_the_gate() {
    require_tools();
    require("curl");
    assert_passes(&Project::copy_of(FIXTURE));
}

#[test]
#[ignore = "needs curl, compose, service-redis, docker-haproxy, root"]
fn passes_the_gate_without_a_route() {
    require_tools();
    require("curl");
    require("root");
    assert_passes(&without_route(Project::copy_of(FIXTURE), ""));
}

#[test]
#[ignore = "needs compose, service-redis, docker-haproxy"]
fn fails_without_a_second_replica() {
    require_tools();
    let project = Project::copy_of(FIXTURE);
    project.write(
        "kitchen.yml",
        &project
            .read("kitchen.yml")
            .replace("kill web-1", "kill web"),
    );
    let ran = project.kitchen("test failover --destroy=always").exits(10);
    ran.complains("Last output of services:").complains("lb | ");
    project.kitchen("gc --yes --all").succeeds();
}

#[test]
#[ignore = "needs compose, service-redis, docker-haproxy"]
fn file_from_init_passes_at_once() {
    require_tools();
    let project = Project::copy_of(FIXTURE);
    std::fs::remove_file(project.path().join("kitchen.yml")).unwrap();
    project
        .kitchen("init --compose")
        .succeeds()
        .prints("kitchen test");
    assert!(!project.has("chefignore"));
    let ran = project.kitchen("test --gate --destroy=always").succeeds();
    ran.prints_in_order(&[
        "Healed: kill db",
        "Healed: kill web-2",
        "Healed: kill client",
    ]);
    project.kitchen("gc --yes --all").succeeds();
}
