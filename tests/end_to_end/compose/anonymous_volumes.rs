//! `recreate` with an image that declares a `VOLUME`.

use super::{assert_nothing_is_left, multisuite, with_keys};
use crate::support::{Project, ask_docker, needs};

const STEPS: &str =
    "{step: exec db, command: 'echo socks >/data/orders; grep /data /proc/self/mountinfo'}
    {step: recreate db, anonymous_volumes: keep}
    {step: exec db, command: grep socks /data/orders}
    recreate db
    {step: exec db, command: 'grep /data /proc/self/mountinfo && test ! -e /data/orders'}";

fn assert_named_and_dropped(project: &Project) {
    let ran = project.kitchen("test --gate").succeeds().prints_in_order(&[
        "db has data in an anonymous volume at /data",
        "db loses the data in its anonymous volume at /data",
    ]);
    let volumes: Vec<&str> = ran
        .out
        .split("/volumes/")
        .skip(1)
        .map(|rest| &rest[..64])
        .collect();
    assert_ne!(volumes.first(), volumes.last());
    let remaining = ask_docker(&["volume", "ls", "--quiet"]);
    assert!(volumes.iter().all(|name| !remaining.contains(name)));
    assert_nothing_is_left(project);
}

#[needs("compose", "service-redis")]
#[test]
fn data_of_a_service_is_named_and_can_be_dropped() {
    let services = "services: {db: {image: 'banquet/service-redis:1', dns: 127.0.0.1}}";
    assert_named_and_dropped(&with_keys("", services, STEPS));
}

#[needs("compose")]
#[test]
fn data_of_a_container_is_named_and_can_be_dropped() {
    let head = "driver: {name: docker, image: 'banquet/busybox:1', pull: never, volume: /data}
platforms: [{name: busybox}]
suites: [{name: db}]";
    assert_named_and_dropped(
        &Project::new().file("kitchen.yml", &format!("{head}\n{}", multisuite(STEPS))),
    );
}

#[needs("compose")]
#[test]
fn named_volume_inside_of_an_empty_anonymous_one_stays() {
    let services =
        "services: {db: {<<: *idle, volumes: [/data, 'store:/data/store']}}\nvolumes: {store: }";
    let steps = "{step: exec db, command: touch /data/store/orders}
        {step: recreate db, anonymous_volumes: drop}
        {step: exec db, command: cat /data/store/orders}";
    with_keys("", services, steps)
        .kitchen("test")
        .succeeds()
        .prints_no("anonymous volume");
}

#[needs("compose")]
#[test]
fn command_of_compose_keeps_them_unless_it_renews_them() {
    let steps = "{step: exec db, command: touch /data/orders}
        {step: run, command: docker compose up -d --force-recreate db}
        {step: exec db, command: test -e /data/orders}
        {step: run, command: docker compose up -d -V db}
        {step: exec db, command: test ! -e /data/orders}";
    with_keys("", "services: {db: {<<: *idle, volumes: [/data]}}", steps)
        .kitchen("test")
        .succeeds();
}
