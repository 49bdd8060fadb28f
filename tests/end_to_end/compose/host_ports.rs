//! Tests that ask `localhost`, with and without `ports: publish`.

use super::{assert_nothing_is_left, free_port, start_own, with_keys};
use crate::support::{Project, require, without_route};

const TEST_OF_A_FAULT: &str = "{step: run, command: 'kitchen step main \"kill web\" && ./ask && kitchen step main \"start web\"'}";

fn with_web(keys: &str, port: u16, steps: &str) -> Project {
    let services = format!("services: {{web: {{<<: *base, command: httpd -f -h /etc, ports: ['127.0.0.1:{port}:80'], expose: [81],
  healthcheck: {{test: wget -qO- 127.0.0.1/hostname, interval: 300ms}}}}}}");
    let script = format!(
        "#!/bin/sh\nport={port}\nexec curl -fsS --noproxy '*' http://localhost:$port/hostname\n"
    );
    with_keys(
        keys,
        &services,
        &steps.replace("HOST_PORT", &port.to_string()),
    )
    .script("ask", &script)
}

#[test]
#[ignore = "needs compose, curl"]
fn port_follows_the_service_and_refuses_while_it_is_dead() {
    require("compose");
    require("curl");

    let steps = "{step: run, command: './ask && test -n \"$KITCHEN_WEB_PORT_81\"'}
    kill web
    {step: run, command: ./ask, expect_failure: {exit_code: 7}}
    {step: start web, new_address: true}
    {step: run, command: ./ask}
    recreate web
    {heartbeat: {http: 'http://localhost:HOST_PORT/hostname', count: 3}}
    {step: run, command: ./ask}";
    let project = || with_web("ports: publish", free_port(), steps);
    for project in [project(), without_route(project(), "")] {
        project.kitchen("test --gate").succeeds();
    }
}

#[test]
#[ignore = "needs compose, curl"]
fn another_program_is_named_and_another_run_is_waited_for() {
    require("compose");
    require("curl");

    let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let port = listener.local_addr().unwrap().port();
    let first = with_web(
        "ports: publish",
        port,
        "{step: run, command: 'until test -e go; do sleep 0.1; done; ./ask'}",
    );
    first
        .kitchen("test")
        .exits(20)
        .complains(&format!("(process {})", std::process::id()));
    assert_nothing_is_left(&first);
    first.kitchen("destroy").succeeds();
    drop(listener);
    let running = first.start("test").until("Step 1");
    let second = with_web("ports: publish", port, "{step: run, command: ./ask}");
    let waiting = second
        .start("test")
        .until(&format!("waiting for port {port}"));
    first.write("go", "");
    running.wait().succeeds();
    waiting.wait().succeeds();
}

#[test]
#[ignore = "needs compose, curl"]
fn test_that_asks_the_users_project_is_a_weak_pass() {
    require("compose");
    require("curl");

    let port = free_port();
    let project = with_web("", port, TEST_OF_A_FAULT);
    let _own = start_own(&project);
    project.kitchen("test --gate").exits(10).prints(&format!(
        "sent nothing to the cluster, and host port {port} is served by the container own"
    ));
    with_web("ports: publish", port, TEST_OF_A_FAULT)
        .kitchen("test")
        .exits(20)
        .complains("in use by the container own");
    let steps = "reboot web\n{step: run, command: 'curl -f --noproxy \"*\" $KITCHEN_WEB_PORT_80/hostname'}\n{step: run, command: echo done}";
    with_web("", port, steps).kitchen("test --gate").succeeds();
}

#[test]
#[ignore = "needs compose"]
fn test_that_asks_nobody_is_a_weak_pass() {
    require("compose");

    let project = with_web("", free_port(), TEST_OF_A_FAULT).script("ask", "#!/bin/sh\n");
    project
        .kitchen("test --gate")
        .exits(10)
        .prints("sent nothing to the cluster");
}

#[test]
#[ignore = "needs compose, curl"]
fn engine_publishes_a_port_that_needs_privileges() {
    require("compose");
    require("curl");

    let project = with_web(
        "ports: publish",
        981,
        "reboot web\n{step: run, command: ./ask}",
    );
    let project = project.behind(["unshare", "--map-root-user"]);
    project.kitchen("test --destroy=never").succeeds();
    project.kitchen("test").succeeds();
}
