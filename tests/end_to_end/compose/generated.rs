//! The test that `init --compose` writes.

use super::{ANCHORS, free_port};
use crate::support::{Project, needs};

/// Its limits are lowered, so that failures come soon.
fn generate(services: &str) -> Project {
    let project = Project::new().file("compose.yaml", &format!("{ANCHORS}{services}"));
    project.kitchen("init --compose").succeeds();
    let text = project.read("kitchen.yml").replace("40s", "10s");
    project.file("kitchen.yml", &text)
}

#[needs("compose")]
#[test]
fn port_that_stays_closed_after_a_kill_fails() {
    let port = free_port();
    let services = format!(
        "services: {{web: {{<<: *base, command: [sh, -c, 'mkdir /lock && httpd; exec sleep 999'], ports: ['{port}:80']}}}}"
    );
    generate(&services)
        .kitchen("test")
        .exits(10)
        .complains("port 80 of web does not answer, although it did before");
}

#[needs("compose")]
#[test]
fn jobs_and_unused_ports_pass_the_gate() {
    let services = "services:
  web: {<<: *base, command: httpd -f, expose: [80, 9229]}
  seed: {<<: *base, command: 'true'}
  import: {<<: *idle, restart: 'no'}";
    generate(services)
        .kitchen("test --gate")
        .succeeds()
        .prints("port 9229 of web")
        .prints_no("kill import");
}

#[needs("compose")]
#[test]
fn crash_loop_ends_the_wait() {
    let services = "services: {db: {<<: *base, restart: always, command: [sh, -c, 'mkdir /lock && exec sleep 999']}}";
    let project = generate(services);
    let text = project.read("kitchen.yml") + "driver: {max_restarts: 3}\n";
    project
        .file("kitchen.yml", &text)
        .kitchen("test")
        .exits(10)
        .complains("db crashes in a loop");
}

#[needs("compose")]
#[test]
fn port_on_loopback_fails_the_gate() {
    let services =
        "services: {web: {<<: *base, command: 'httpd -f -p 127.0.0.1:80', expose: [80]}}";
    generate(services)
        .kitchen("test --gate")
        .exits(10)
        .prints("loopback-only");
}
