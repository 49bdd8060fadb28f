//! fixtures/compose.

use super::assert_nothing_is_left;
use crate::support::{Project, needs, without_route};

const FIXTURE: &str = "fixtures/compose";

fn assert_passes(project: &Project) {
    project
        .kitchen("test --gate --concurrency 2 --destroy=always")
        .succeeds();
    assert_nothing_is_left(project);
    project.kitchen("gc --yes --all").succeeds();
}

#[needs("curl", "compose", "service-redis", "docker-haproxy")]
#[test]
fn passes_the_gate() {
    assert_passes(&Project::copy_of(FIXTURE));
}

#[needs("curl", "compose", "service-redis", "docker-haproxy", "root")]
#[test]
fn passes_the_gate_without_a_route() {
    assert_passes(&without_route(Project::copy_of(FIXTURE), ""));
}

#[needs("compose", "service-redis", "docker-haproxy")]
#[test]
fn fails_without_a_second_replica() {
    let project = Project::copy_of(FIXTURE);
    project.write(
        "kitchen.yml",
        &project
            .read("kitchen.yml")
            .replace("kill web-1", "kill web"),
    );
    let ran = project.kitchen("test failover --destroy=always").exits(10);
    ran.complains("From the logs:").complains("lb | ");
    project.kitchen("gc --yes --all").succeeds();
}

#[needs("compose", "service-redis", "docker-haproxy")]
#[test]
fn file_from_init_passes_at_once() {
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
