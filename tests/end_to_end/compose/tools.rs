//! Tools that ask for host ports, services that run on demand, and optional dependencies.

use banquet_test_kit::compose_command;

use super::{assert_nothing_is_left, free_port, project, with_keys};
use crate::support::{Project, needs, without_route};

fn with_script(keys: &str, services: &str, script: &str, more_steps: &str) -> Project {
    with_keys(
        keys,
        services,
        &format!("{{step: run, command: sh -ex test.sh}}\n{more_steps}"),
    )
    .env("COMPOSE", &compose_command().unwrap().join(" "))
    .file("test.sh", script)
}

const ASK_FOR_PORTS: &str = r#"for service in fixed chosen; do
    id=$($COMPOSE ps -q $service)
    for port in \
        "$($COMPOSE port $service 80)" "$(docker port $id 80)" "$(docker port $id | grep 80/tcp)" \
        "$(docker ps -f id=$id --format '{{.Ports}}' | grep -o ':[0-9]*->80/' | cut -d- -f1)" \
        "$($COMPOSE ps --format json $service | jq '.Publishers[] | select(.TargetPort == 80).PublishedPort')" \
        "$(docker inspect $id | jq -r '.[0].NetworkSettings.Ports["80/tcp"][0].HostPort')"
    do
        curl -fsS --noproxy '*' "127.0.0.1:${port##*:}/hostname" | grep $service
    done
done
$COMPOSE port --protocol udp chosen 53 | grep '^127.0.0.1:[1-9]'
"#;

#[needs("compose", "curl", "jq")]
#[test]
fn every_way_of_asking_gives_a_host_port_that_works() {
    let port = free_port();
    let services = format!(
        "x-web: &web {{<<: *base, init: true, command: httpd -f -h /etc, healthcheck: {{test: wget -qO- 127.0.0.1/group, interval: 300ms}}}}
services:
  fixed: {{<<: *web, hostname: fixed, ports: ['127.0.0.1:{port}:80']}}
  chosen: {{<<: *web, hostname: chosen, ports: ['80', 53/udp]}}"
    );
    let create = |keys| with_script(keys, &services, ASK_FOR_PORTS, "");
    for project in [
        create(""),
        create("ports: none"),
        without_route(create(""), ""),
    ] {
        project.kitchen("test").succeeds();
    }
}

#[needs("compose")]
#[test]
fn service_that_is_no_member_runs_with_its_image_its_dependencies_and_private_data() {
    let services = "
x-web: &web {<<: *base, init: true, command: httpd -f -h /etc, healthcheck: {test: wget -qO- 127.0.0.1/group, interval: 300ms}}
services:
  web: {<<: *web}
  mock: {<<: *web, profiles: [test]}
  tests:
    build: .
    command: sh -c 'wget -qO- web/group && wget -qO- mock/group && rm /data/row && test ! -e /app/.kitchen'
    volumes: ['./data:/data']
    depends_on: {web: {condition: service_healthy}, mock: {condition: service_healthy}}
    profiles: [test]
  console: {<<: *base, scale: 0, command: wget -qO- web/group}";
    let script = "$COMPOSE run --rm -T tests
$COMPOSE run --rm -T console
$COMPOSE run --rm -T missing 2>&1 | grep 'no such service'
$COMPOSE --profile test up -d 2>&1 | grep 'add or change the service mock'
$COMPOSE watch 2>&1 | grep 'kitchen converge'";
    let project = with_script("", services, script, "")
        .file("Dockerfile", "FROM banquet/busybox:1\nCOPY . /app")
        .file("data/row", "");
    project.kitchen("test").succeeds();
    assert!(project.has("data/row"));
    project.kitchen("gc --yes --all").succeeds();
    assert_nothing_is_left(&project);
}

#[needs("compose")]
#[test]
fn command_starts_a_dependency_unless_a_step_has_taken_it_down() {
    let services = "
services:
  db: {<<: *base, init: true, command: httpd -f -h /etc, healthcheck: {test: wget -qO- 127.0.0.1/group, interval: 300ms}}
  web: {<<: *idle, init: true, depends_on: {db: {condition: service_healthy}}}";
    let script = "$COMPOSE stop db
$COMPOSE run --rm -T web wget -qO- db/group
$COMPOSE stop
$COMPOSE up -d web
$COMPOSE exec -T web wget -qO- db/group";
    let steps = "kill db
        {step: run, command: '$COMPOSE run --rm -T web true && test -z \"$($COMPOSE ps -q db)\"'}
        start db";
    with_script("", services, script, steps)
        .kitchen("test")
        .succeeds();
}

const OPTIONAL: &str = "
services:
  tracing: {<<: *idle, init: true, healthcheck: {test: 'false', interval: 300ms, retries: 1}}
  samples: {<<: *base, command: 'false'}
  cache: {<<: *base, init: true, command: sh -c 'until test -e /end; do sleep 0.1; done; exit 3'}
  web:
    <<: *idle
    depends_on:
      tracing: {condition: service_healthy, required: false}
      samples: {condition: service_completed_successfully, required: false}
      cache: {condition: service_started, required: false}";

#[needs("compose")]
#[test]
fn optional_dependency_may_fail_only_at_its_start() {
    project(OPTIONAL, "")
        .kitchen("test")
        .succeeds()
        .prints("without the optional service tracing, which is unhealthy");
    for (steps, code) in [
        ("wait all", 0),
        ("{step: wait tracing, timeout: 1s}", 10),
        (
            "{step: exec cache, command: touch /end}\nsleep 2s\nwait web",
            10,
        ),
    ] {
        with_keys("", OPTIONAL, steps)
            .kitchen("test --destroy=always")
            .exits(code);
    }
}

#[needs("compose")]
#[test]
fn secret_of_a_service_that_is_no_member_is_masked() {
    let services = "
services:
  web: {<<: *idle, init: true}
  tool: {<<: *base, command: sh -c 'echo it is $$(cat /run/secrets/key)', secrets: [key], profiles: [tools]}
secrets: {key: {file: ./key}}";
    with_script("", services, "$COMPOSE run --rm -T tool", "")
        .file("key", "Zq81xxT0kB7")
        .kitchen("test")
        .succeeds()
        .prints("it is ******");
}
