//! `release` and the step `upgrade` with services, and what a plain converge leaves old.

use super::{
    ANCHORS, assert_nothing_is_left, compose, free_port, multisuite, unique_name, with_keys,
    with_steps,
};
use crate::support::{Project, ask_docker, needs};
use banquet_test_kit::compose_command;

/// The cluster starts with the services `old`, which are in the directory of that name.
fn releases(old: &str, new: &str, steps: &str) -> Project {
    let config = format!(
        "compose: {{ports: publish}}\n{}  release: old\n",
        multisuite(steps)
    );
    Project::new()
        .env("COMPOSE", &compose_command().unwrap().join(" "))
        .file("kitchen.yml", &config)
        .file("old/compose.yaml", &format!("{ANCHORS}{old}"))
        .file("compose.yaml", &format!("{ANCHORS}{new}"))
}

const WITH_JOB: &str = "
services:
  db: {<<: *idle, volumes: ['./db:/db:ro', 'data:/data']}
  job: {<<: *base, command: sh /app/migrate, volumes: ['./app:/app:ro', 'data:/data'], depends_on: [db]}
  web: {<<: *idle, scale: 2, volumes: ['./app:/app'], depends_on: {job: {condition: service_completed_successfully}}}
volumes: {data: }";

fn with_job(steps: &str) -> Project {
    releases(WITH_JOB, WITH_JOB, steps)
        .file("old/db/conf", "")
        .file("db/conf", "")
        .file("old/app/migrate", "printf 1 >> /data/schema")
        .file("old/app/obsolete", "")
        .file("app/migrate", "printf 2 >> /data/schema")
}

#[needs("compose")]
#[test]
fn code_follows_the_release_and_data_stays() {
    let steps = "
        {step: exec web-1, command: touch /app/upload && ls /app/obsolete}
        {step: exec db, command: touch /own}
        {rolling: {step: upgrade web}}
        {step: exec web, command: 'grep 2 /app/migrate && ls /app/upload && test ! -e /app/obsolete'}
        {step: exec db, command: ls /own && grep -x 12 /data/schema}
        {step: upgrade all, to: old}
        {step: exec web, command: ls /app/upload /app/obsolete}
        {step: exec db, command: ls /own && grep -x 121 /data/schema}";
    let project = with_job(steps);
    project
        .kitchen("test --gate")
        .succeeds()
        .prints("job changes: code in /app");
    assert!(!project.has("app/upload") && !project.has("old/app/upload"));
    assert_nothing_is_left(&project);
}

#[needs("compose")]
#[test]
fn failed_job_fails_the_upgrade_and_the_way_back_works() {
    let steps = "
        {step: upgrade web, expect_failure: {contains: no such table}}
        {step: upgrade all, to: old}
        {step: exec web, command: ls /app/obsolete}";
    let project = with_job(steps).file("app/migrate", "echo no such table; exit 3");
    project.kitchen("test").succeeds();
    assert_nothing_is_left(&project);
}

#[needs("compose")]
#[test]
fn interrupted_job_runs_again() {
    let job = "mkdir /data/lock || exit 9; sleep 2; rmdir /data/lock";
    let project = with_job("{step: upgrade all, interrupt_jobs: 700ms}").file("app/migrate", job);
    project
        .kitchen("test --destroy=always")
        .exits(11)
        .prints("exit code 9");
    project.write("app/migrate", "sleep 2");
    project
        .kitchen("test")
        .succeeds()
        .prints("each a little later");
}

#[needs("compose", "curl")]
#[test]
fn renamed_service_keeps_its_host_port_and_its_volume() {
    let port = free_port();
    let services = |name: &str, inner: u16| {
        format!(
            "services: {{{name}: {{<<: *base, init: true, command: httpd -f -p {inner} -h /www, volumes: ['pages:/www'], \
             ports: ['127.0.0.1:{port}:{inner}']}}}}\nvolumes: {{pages: }}"
        )
    };
    let probe =
        format!("{{probe: {{command: 'curl -fsS localhost:{port}/page', within: 20s, count: 1}}}}");
    let steps = format!(
        "{{step: exec front, command: touch /www/page}}
        {probe}
        upgrade all
        {probe}
        {{step: exec all, command: netstat -ltn | grep :81}}
        {{step: upgrade all, to: old}}
        {probe}
        {{step: exec all, command: netstat -ltn | grep :80}}"
    );
    let project = releases(&services("front", 80), &services("web", 81), &steps);
    project
        .kitchen("test --gate")
        .succeeds()
        .prints("web changes: added")
        .prints("front changes: removed");
    assert_nothing_is_left(&project);
}

#[needs("compose")]
#[test]
fn own_command_moves_the_services_that_it_names() {
    let steps = "
        {step: upgrade all, command: ./deploy}
        {step: exec web, command: test ! -e /app/obsolete}
        {step: exec db, command: grep 12 /data/schema}";
    let script = "#!/bin/sh -e\n$COMPOSE pull\n$COMPOSE run --rm --no-deps -T job\n$COMPOSE up -d --no-deps --force-recreate web\n";
    let project = with_job(steps).script("deploy", script);
    project.kitchen("test --gate").succeeds();
    project.write_script("deploy", "#!/bin/sh\n$COMPOSE run --rm --no-deps -T job\n");
    project
        .kitchen("test --gate --destroy=always")
        .exits(10)
        .prints("the command has not restarted web-1, web-2");
    assert_nothing_is_left(&project);
}

const VERSIONED: &str = "
services:
  job: {<<: *base, command: 'sh -c \"sleep 1; touch /data/${VERSION:-1}\"', volumes: ['data:/data']}
  app:
    <<: *base
    command: sh -c 'ls /data/${VERSION:-1} > /seen; exec sleep 3600'
    volumes: ['data:/data']
    depends_on: {job: {condition: service_completed_successfully}}
volumes: {data: }";

#[needs("compose")]
#[test]
fn converge_of_several_services_follows_depends_on() {
    let steps = "
        {step: converge app job, environment: {VERSION: 2}}
        {step: exec app, command: grep /data/2 /seen}";
    with_steps(VERSIONED, steps)
        .kitchen("test --gate")
        .succeeds();
}

#[needs("compose")]
#[test]
fn converge_that_leaves_a_job_old_or_has_a_misspelt_variable_is_a_weak_pass() {
    for (variable, warning) in [
        ("VERSION", "depends on the job job"),
        ("VERSOIN", "have changed nothing"),
    ] {
        let steps = format!(
            "{{step: converge app, environment: {{{variable}: 2}}}}\n{{step: exec app, command: ls}}"
        );
        let project = with_steps(VERSIONED, &steps);
        project
            .kitchen("test --gate --destroy=always")
            .exits(10)
            .prints(warning);
    }
}

#[needs("compose")]
#[test]
fn recreate_with_an_old_copy_of_the_code_is_a_weak_pass() {
    let steps = "
        {step: run, command: echo 2 > code/version}
        recreate app
        {step: exec app, command: ls}";
    with_keys(
        "",
        "services: {app: {<<: *idle, volumes: ['./code:/code']}}",
        steps,
    )
    .file("code/version", "1")
    .kitchen("test --gate --destroy=always")
    .exits(10)
    .prints("its private copy is from before that file changed");
}

mod smoke {
    use super::*;

    #[needs("compose")]
    #[test]
    fn images_of_both_releases_are_built_and_the_users_tag_stays() {
        let steps = "
        {step: exec app, command: test $BUILD = old}
        upgrade app
        {step: exec app, command: test $BUILD = new}";
        let project = releases("", "", steps);
        let tag = unique_name(&project);
        let services =
            format!("services: {{app: {{build: ., image: {tag}, stop_grace_period: 1s}}}}");
        let write_dockerfile = |path: &str, word: &str| {
            project.write(
                path,
                &format!("FROM banquet/busybox:1\nENV BUILD={word}\nCMD [\"sleep\", \"3600\"]\n"),
            );
        };
        project.write("compose.yaml", &services);
        project.write("old/compose.yaml", &services);
        write_dockerfile("Dockerfile", "own");
        compose(&project, &["build"]).unwrap();
        let _removal = crate::compose::Cleanup(|| drop(ask_docker(&["rmi", &tag])));
        write_dockerfile("Dockerfile", "new");
        write_dockerfile("old/Dockerfile", "old");
        project
            .kitchen("test --gate")
            .succeeds()
            .prints("app changes: image");
        assert!(ask_docker(&["inspect", &tag]).contains("BUILD=own"));
        project.kitchen("gc --yes --all").succeeds();
    }
}
