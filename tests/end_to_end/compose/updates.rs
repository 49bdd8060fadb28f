//! `converge` of a service.

use super::{assert_nothing_is_left, with_steps};
use crate::support::{ask_docker, needs};

#[needs("compose", "service-redis")]
#[test]
fn one_replica_is_recreated_and_keeps_its_volumes() {
    let services = "
services:
  db: {<<: *idle, scale: 2, hostname: 'v${VERSION:-1}', volumes: ['data:/named', /anonymous]}
volumes: {data: }";
    let steps = r#"
        {step: exec db-1, command: touch /named/a /anonymous/b /own}
        {step: converge db-1, idempotent: true}
        {step: converge db-1, environment: {VERSION: 2, PRICE: 5 $US}}
        {step: exec db-1, command: 'ls /named/a /anonymous/b && test ! -e /own && echo "$(hostname) $PRICE"', expect: {contains: v2 5 $US}}
        {step: exec db-2, command: hostname, expect: {contains: v1}}
        {step: converge db-1, image: 'banquet/service-redis:1'}
        {step: exec db-1, command: ls /anonymous/b /usr/bin/redis-cli}"#;
    let project = with_steps(services, steps);
    project.kitchen("test --gate --destroy=never").succeeds();
    let state = project.read(".kitchen/main-db-1-compose.yml");
    let mut words = state.split(|it: char| !it.is_ascii_hexdigit());
    let volume = format!("name={}", words.find(|it| it.len() == 64).unwrap());
    assert_ne!(ask_docker(&["volume", "ls", "-q", "-f", &volume]), "");
    project.kitchen("destroy").succeeds();
    assert_eq!(ask_docker(&["volume", "ls", "-q", "-f", &volume]), "");
    assert_nothing_is_left(&project);
}

#[needs("compose")]
#[test]
fn converge_applies_a_change_of_the_source() {
    let dockerfile = |text: &str| {
        format!("FROM banquet/busybox:1\nENV BUILD={text}\nCMD [\"sleep\", \"3600\"]\n")
    };
    let project = with_steps(
        "services: {app: {build: ., stop_grace_period: 1s}}",
        "converge app",
    )
    .file("Dockerfile", &dockerfile("first"));
    project.kitchen("converge").succeeds();
    project.write("Dockerfile", &dockerfile("second"));
    project.kitchen("converge").succeeds();
    project
        .kitchen("exec main-app -c env")
        .succeeds()
        .prints("BUILD=second");
    project.kitchen("gc --yes --all").succeeds();
}

#[needs("compose")]
#[test]
fn upgrade_without_a_health_check_must_stay_up() {
    let services = "services: {web: {<<: *base, command: 'sh -c \"sleep ${LIFE:-3600}; exit 4\"'}}";
    let project = with_steps(
        services,
        "wait web\n{step: converge web, environment: {LIFE: 2}}",
    );
    let ran = project.kitchen("test --gate --destroy=always");
    // A slow engine finds the exit earlier, so only the message is certain.
    assert_ne!(ran.code, Some(0));
    ran.prints("code 4");
    project.kitchen("test --destroy=always").prints("code 4");
}

mod smoke {
    use super::*;

    #[needs("compose")]
    #[test]
    fn failed_upgrade_is_rolled_back() {
        let services = "
services:
  web:
    <<: *base
    scale: 2
    command: sh -c '[ -z \"$$BROKEN\" ] && exec sleep 3600; echo bad release; exit 4'
    healthcheck: {test: 'true', interval: 500ms}";
        let rolling = r#"{rolling: {over: web, steps: [{step: "converge {{member.suite}}", environment: {BROKEN: 1}}], on_failure: back, back: ["converge {{member.suite}}"]}}"#;
        let project = with_steps(services, rolling);
        project
            .kitchen("test")
            .exits(11)
            .prints("exit code 4")
            .prints("bad release");
        project
            .kitchen("list --live")
            .succeeds()
            .prints("2 of 2 live");
    }
}
