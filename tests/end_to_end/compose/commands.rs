//! Commands of Docker and Compose in a test, and services that run tests.

use banquet_test_kit::compose_command;

use super::{assert_nothing_is_left, compose, start_own, with_keys};
use crate::support::needs;

const SCRIPT: &str = r#"set -ex
$COMPOSE up -d
$COMPOSE exec -T --index 2 web touch /seeded
$COMPOSE cp test.sh db:/copied
docker exec "$($COMPOSE config | sed -n 's/^name: //p')-db-1" touch /seeded
$COMPOSE run --rm -T db touch /data/seeded
$COMPOSE run --rm -T -v "$($COMPOSE config | sed -n 's/^name: //p')_data:/named" db cp /named/seeded /named/again
$COMPOSE unpause db 2>&1 | grep 'not paused'
$COMPOSE pause db
$COMPOSE unpause db
$COMPOSE stop db
$COMPOSE start db
test -z "$($COMPOSE -p no-such-project ps -q)"
docker exec "$(docker ps -qf "name=$($COMPOSE config | sed -n 's/^name: //p')-db-1")" ls /seeded
VERSION=2 $COMPOSE up -d db 2>&1 | grep 'change the service db'
cp compose.yaml other.yaml
$COMPOSE -f other.yaml down -v 2>&1 | grep 'the test did not make'
$COMPOSE down -v
"#;

#[needs("compose")]
#[test]
fn act_on_the_copy_and_never_on_the_users_project() {
    let services = "services: {web: {<<: *idle, scale: 2}, db: {<<: *idle, expose: [80], environment: [VERSION], volumes: ['data:/data']}}\nvolumes: {data: }";
    let steps = "{step: run, command: sh test.sh}
    {step: exec web-2, command: ls /seeded}
    {step: exec db, command: ls /seeded /copied /data/seeded /data/again}";
    let project = with_keys("", services, steps)
        .file("test.sh", SCRIPT)
        .env("COMPOSE", &compose_command().unwrap().join(" "));
    project.write(
        "kitchen.yml",
        &(project.read("kitchen.yml") + "lifecycle: {pre_create: $COMPOSE down -v}"),
    );
    let _own = start_own(&project);
    project.kitchen("test").succeeds().prints("skipped `down`");
    compose(
        &project,
        &[
            "exec",
            "-T",
            "db",
            "sh",
            "-c",
            "test ! -e /seeded -a ! -e /copied -a ! -e /data/seeded",
        ],
    )
    .unwrap();
    assert_nothing_is_left(&project);
}

/// A stand-in for `sudo` with its options `secure_path` and `env_reset`. The real one would look up the name of this machine.
const SUDO: &str = r#"#!/bin/sh
[ "${1#-}" = "$1" ] || shift 2
unset COMPOSE_PROJECT_NAME DOCKER_HOST KITCHEN_CLUSTER KITCHEN_PROGRAM KITCHEN_STEP_SOCKET
PATH=$SECURE_PATH exec env "$@"
"#;

#[needs("compose")]
#[test]
fn sudo_does_not_lead_to_the_users_project() {
    let script = "set -ex
sudo $COMPOSE exec -T db touch /data/seeded
sudo VERSION=2 $COMPOSE up -d db 2>&1 | grep 'change the service db'
sudo -Eu root $COMPOSE exec -T db ls /data/seeded
sudo timeout 120 $COMPOSE exec -T db ls /data/seeded
sudo sh -c \"$COMPOSE stop db\"
sudo $COMPOSE start db
COMPOSE_PROJECT_NAME=other sudo $COMPOSE down -v
sudo -u root $COMPOSE down -v
sudo sh reset.sh
";
    let services = "services: {db: {<<: *idle, environment: [VERSION], volumes: ['data:/data']}}\nvolumes: {data: }";
    let steps = "{step: run, command: sh test.sh}
    {step: exec db, command: ls /data/again}";
    let project = with_keys("", services, steps)
        .file("test.sh", script)
        .file("reset.sh", "$COMPOSE down -v && $COMPOSE exec -T db rm /data/seeded && $COMPOSE exec -T db touch /data/again")
        .script("bin/sudo", SUDO)
        .env("COMPOSE", &compose_command().unwrap().join(" "));
    let path = std::env::var("PATH").unwrap();
    let path_with_sudo = format!("{}:{path}", project.path().join("bin").display());
    let project = project
        .env("SECURE_PATH", &path)
        .env("PATH", &path_with_sudo);
    let _own = start_own(&project);
    project.kitchen("test").succeeds().prints("skipped `down`");
    let is_untouched = ["exec", "-T", "db", "test", "!", "-e", "/data/again"];
    compose(&project, &is_untouched).unwrap();
    assert_nothing_is_left(&project);
}

#[needs("compose")]
#[test]
fn wait_takes_the_exit_code_of_a_service() {
    for (script, expected, result) in [
        ("sleep 3; exit 3", 0, 10),
        ("exit 3", 0, 10),
        ("exit 3", 3, 0),
        ("sleep 2", 0, 0),
    ] {
        let services = format!(
            "services: {{tests: {{<<: *base, expose: [1], command: [sh, -c, '{script}']}}}}"
        );
        let project = with_keys(
            "",
            &services,
            &format!("wait all\n{{step: wait tests, exit_code: {expected}}}"),
        );
        let ran = project.kitchen("test --gate").exits(result);
        if result != 0 {
            ran.complains("exit code 3, and not 0");
        }
    }
}

#[needs("compose")]
#[test]
fn timeout_of_a_command_replaces_that_of_the_service() {
    let services = r#"services:
  db: {<<: *base, stop_grace_period: 1m, command: [sh, -c, 'trap "sleep 2; echo clean >>/log; exit" TERM; sleep 3600 & wait']}"#;
    let steps = "{step: run, command: $COMPOSE restart -t 0 db}
        {step: exec db, command: test ! -e /log}
        {step: run, command: $COMPOSE restart db}
        {step: exec db, command: grep clean /log}";
    with_keys("", services, steps)
        .env("COMPOSE", &compose_command().unwrap().join(" "))
        .kitchen("test")
        .succeeds()
        .prints("needed SIGKILL");
}
