//! Services without a health check, whose images expose ports.

use super::with_keys;
use crate::support::{needs, without_route};

#[needs("compose", "service-postgres")]
#[test]
fn first_step_waits_for_the_entry_script() {
    let services = "services:
  db:
    image: banquet/service-postgres:1
    dns: 127.0.0.1
    environment: {POSTGRES_PASSWORD: example-password}
    volumes: ['./setup:/docker-entrypoint-initdb.d:ro']";
    let steps = "{step: exec db, command: pg_isready -h db}\n{step: recreate db, graceful: true}\n{step: exec db, command: pg_isready -h db}";
    let project = with_keys("", services, steps).file("setup/slow.sql", "select pg_sleep(11);");
    project
        .kitchen("test --gate")
        .succeeds()
        .prints("waiting for the entry script");
}

#[needs("compose", "curl", "service-nginx")]
#[test]
fn port_of_the_image_is_awaited_and_has_a_variable() {
    let services = r#"services:
  web: {<<: *base, image: 'banquet/service-nginx:1', command: [sh, -c, 'sleep 4; exec nginx -g "daemon off;"']}"#;
    let steps = "{step: run, command: ./check}\nreboot web\n{step: run, command: ./check}";
    let check =
        "#!/bin/sh\ncurl --silent --output /dev/null \"http://${KITCHEN_WEB_PORT_80:?}/\"\n";
    let project = || with_keys("", services, steps).script("check", check);
    for project in [project(), without_route(project(), "")] {
        project.kitchen("test").succeeds();
    }
}

#[needs("compose", "service-redis")]
#[test]
fn port_that_never_opens_fails_no_wait() {
    let services = "services: {worker: {<<: *idle, image: 'banquet/service-redis:1'}}";
    let steps = "{step: wait worker, ports: true, timeout: 10s}\nreboot worker\n{step: wait worker, ports: true}";
    with_keys("", services, steps)
        .kitchen("test")
        .succeeds()
        .prints("worker counts as ready");
}
