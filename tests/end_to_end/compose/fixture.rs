//! fixtures/compose.

use super::assert_nothing_is_left;
use crate::support::{Project, needs, without_route};

const FIXTURE: &str = "fixtures/compose";

fn can_run() -> bool {
    needs("compose") && needs("docker-redis") && needs("docker-haproxy")
}

fn assert_passes(project: &Project) {
    project
        .kitchen("test --gate --concurrency 2 --destroy=always")
        .succeeds();
    assert_nothing_is_left(project);
    project.kitchen("gc --yes --all").succeeds();
}

#[test]
fn passes_the_gate() {
    if can_run() && needs("curl") {
        assert_passes(&Project::copy_of(FIXTURE));
    }
}

#[test]
fn passes_the_gate_without_a_route() {
    if can_run() && needs("curl") && needs("root") {
        assert_passes(&without_route(Project::copy_of(FIXTURE), ""));
    }
}

#[test]
fn fails_without_a_second_replica() {
    if !can_run() {
        return;
    }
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
fn file_from_init_passes_at_once() {
    if !can_run() {
        return;
    }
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
