//! Each mistake names its file or service, and leaves nothing.

use super::{assert_nothing_is_left, project, with_keys, with_steps};
use crate::support::{Project, needs};

fn assert_fails(project: &Project, code: i32, texts: &[&str]) {
    let transcript = project.kitchen("test").exits(code).transcript();
    for text in texts {
        assert!(
            transcript.contains(text),
            "{text:?} is not in:\n{transcript}"
        );
    }
    assert_nothing_is_left(project);
}

#[needs("compose")]
#[test]
fn files_that_compose_refuses() {
    for (services, cause) in [
        ("{a: {<<: *idle, env_file: missing.env}}", "missing.env"),
        ("{a: {image: '${BANQUET_UNSET:?set it}'}}", "BANQUET_UNSET"),
        (
            "{a: {<<: *idle, depends_on: [b]}, b: {<<: *idle, depends_on: [a]}}",
            "cycle",
        ),
    ] {
        assert_fails(
            &project(&format!("services: {services}"), ""),
            3,
            &["compose.yaml", cause],
        );
    }
}

#[needs("compose")]
#[test]
fn step_that_names_no_service() {
    assert_fails(
        &with_steps("services: {web: *idle}", "kill wbe"),
        3,
        &["kill wbe", "`web`"],
    );
}

#[needs("compose")]
#[test]
fn failing_build() {
    let project = project("services: {app: *idle, web: {build: .}}", "").file(
        "Dockerfile",
        "FROM banquet/busybox:1\nRUN echo no compiler; exit 3\n",
    );
    assert_fails(&project, 20, &["build the service web", "no compiler"]);
}

#[needs("compose")]
#[test]
fn service_that_never_becomes_healthy() {
    let services = |check: &str| {
        format!(
            "services:
  app: {{<<: *idle, depends_on: {{db: {{condition: service_healthy}}}}}}
  db:
    <<: *base
    command: sh -c 'echo disk is read-only; sleep 3600'
    volumes: ['data:/data']
    healthcheck: {{test: echo refused; false, interval: 200ms, {check}}}
volumes: {{data: }}"
        )
    };
    let gives_up = project(&services("retries: 2"), "");
    assert_fails(
        &gives_up,
        10,
        &[
            "the service db is unhealthy",
            "refused",
            "disk is read-only",
        ],
    );
    let never_gives_up = project(
        &services("start_period: 1h"),
        "driver: {start_timeout: 20s}",
    );
    assert_fails(
        &never_gives_up,
        10,
        &["the service db is not healthy yet", "start_timeout"],
    );
}

#[needs("compose")]
#[test]
fn missing_source_of_a_bind_mount() {
    let mount = "{type: bind, source: ./missing, target: /m, bind: {create_host_path: false}}";
    let project = project(
        &format!("services: {{app: *idle, web: {{<<: *idle, volumes: [{mount}]}}}}"),
        "",
    );
    assert_fails(&project, 3, &["the service web mounts", "/missing"]);
    assert!(!project.has("missing"));
}

#[test]
fn missing_or_old_compose() {
    let project = project("services: {web: *idle}", "");
    let path = project.path().join("bin").display().to_string();
    let project = project.env("PATH", &path);
    project
        .kitchen("test")
        .exits(3)
        .complains("Docker Compose is not installed");
    project.write_script("bin/docker-compose", "#!/bin/sh\necho 1.29.2\n");
    project
        .kitchen("test")
        .exits(3)
        .complains("Docker Compose 1.29.2")
        .complains("too old");
    assert!(!project.has(".kitchen/clusters"));
}

#[needs("compose")]
#[test]
fn cluster_is_destroyed_although_its_file_is_broken() {
    let project = project(
        "services: {db: {<<: *idle, volumes: ['data:/d']}}\nvolumes: {data: }",
        "",
    );
    project.kitchen("create").succeeds();
    project.write("compose.yaml", "services: [");
    project.kitchen("destroy").succeeds();
    assert_nothing_is_left(&project);
}

#[needs("compose")]
#[test]
fn host_port_of_a_service_is_refused_with_ports_none() {
    let services = "services: {web: {<<: *idle, ports: ['18099:80']}}";
    for step in [
        "{step: run, command: 'echo http://localhost:18099/'}",
        "{heartbeat: {http: 'http://127.0.0.1:18099/', count: 1}}",
    ] {
        let project = with_keys("ports: none", services, step);
        let ran = project.kitchen("test").exits(3);
        ran.complains("{{peers.web.ports.80}}");
    }
}

#[test]
fn conditions_of_services_are_refused_for_machines() {
    let config = "driver: dummy\nplatforms: [{name: p}]\nsuites: [{name: a}]\nmultisuites:\n\
                  - {name: m, steps: [{step: wait a, log: {matches: x}}]}";
    let project = Project::new().file("kitchen.yml", config);
    let transcript = project.kitchen("validate").exits(3).transcript();
    assert!(
        transcript.contains("a is not a Compose service"),
        "{transcript}"
    );
}
