//! A project's own command for an upgrade, in which the real Compose acts on the copy.

use banquet_test_kit::compose_command;

use super::{
    ANCHORS, assert_nothing_is_left, compose, free_port, multisuite, start_own, unique_name,
};
use crate::support::{Project, ask_docker, needs, without_route};

const UPGRADE: &str = "{step: upgrade all, command: sh -e deploy}";

/// `@` in `files` becomes 1 in the directory `old`, and 2 in the working tree. The first one is compose.yaml.
fn with_deployment(files: &[(&str, &str)], script: &str, steps: &str) -> Project {
    let config = format!(
        "compose: compose.yaml\n{}  release: old\n",
        multisuite(&steps.replace("UPGRADE", UPGRADE))
    );
    let project = Project::new()
        .env("COMPOSE", &compose_command().unwrap().join(" "))
        .file("kitchen.yml", &config);
    let head = format!("name: {}{ANCHORS}", unique_name(&project));
    for (directory, number) in [("old", "1"), (".", "2")] {
        project.write(&format!("{directory}/deploy"), script);
        for (index, (name, text)) in files.iter().enumerate() {
            let head = if index == 0 { head.as_str() } else { "" };
            project.write(
                &format!("{directory}/{name}"),
                &format!("{head}{}", text.replace('@', number)),
            );
        }
    }
    project
}

const DATABASE: (&str, &str) = (
    "compose.yaml",
    "services: {db: {<<: *idle, init: true, environment: {V: '@'}, volumes: [/anonymous, 'data:/named', './files:/files']}}\nvolumes: {data: }",
);

#[needs("compose")]
#[test]
fn down_loses_what_it_loses_with_compose_and_spares_the_users_project() {
    for (options, kept) in [
        ("", "/files/row /named/row"),
        ("--volumes --rmi all", "/files/row"),
    ] {
        let steps = format!(
            "{{step: exec db, command: 'touch /anonymous/row /named/row /files/row; grep -o \"[0-9a-f]*/_data /anonymous\" /proc/self/mountinfo'}}
            UPGRADE
            {{step: exec db, command: 'test \"$(echo /*/row)\" = \"{kept}\" -a $V = 2'}}"
        );
        let script = format!("$COMPOSE down {options}\n$COMPOSE up -d");
        let project = with_deployment(&[DATABASE], &script, &steps);
        let _own = start_own(&project);
        let own = compose(&project, &["ps", "--quiet"]).unwrap();
        let ran = project.kitchen("test --gate").succeeds();
        let (before, _) = ran.out.rsplit_once("/_data /anonymous").unwrap();
        let volume = format!("name={}", &before[before.len() - 64..]);
        assert_eq!(ask_docker(&["volume", "ls", "-q", "-f", &volume]), "");
        assert_eq!(compose(&project, &["ps", "--quiet"]).unwrap(), own);
        assert_ne!(ask_docker(&["images", "-q", "banquet/busybox:1"]), "");
        assert_nothing_is_left(&project);
    }
}

#[needs("compose")]
#[test]
fn command_that_leaves_a_service_off_fails_and_the_way_back_works() {
    let steps = "
        {step: upgrade all, command: sh -e deploy, expect_failure: {contains: the command has left db off}}
        {step: upgrade all, to: old}
        {step: exec db, command: test $V = 1}";
    let project = with_deployment(&[DATABASE], "$COMPOSE down", steps);
    project.kitchen("test").succeeds();
    assert_nothing_is_left(&project);
}

#[needs("compose")]
#[test]
fn image_without_a_name_changes_only_if_the_command_builds_it() {
    let files = [
        (
            "compose.yaml",
            "services:\n  web: {build: ., init: true, scale: 2}\n  worker: {build: ., init: true}",
        ),
        (
            "Dockerfile",
            "FROM banquet/busybox:1\nCOPY . /app\nENV V=@\nCMD [\"sleep\", \"3600\"]",
        ),
    ];
    let steps = "UPGRADE
        {step: exec web, command: test $V = 2 -a ! -e /app/.kitchen}
        {step: upgrade all, to: old}
        {step: exec all, command: test $V = 1}";
    let project = with_deployment(
        &files,
        "$COMPOSE build --pull=false web\n$COMPOSE up -d",
        steps,
    );
    project
        .kitchen("test --destroy=always")
        .exits(10)
        .prints("has not moved worker to the image of the working tree");
    project.write("deploy", "$COMPOSE up -d --build --pull always");
    project.kitchen("test --gate").succeeds();
    project.kitchen("gc --yes --all").succeeds();
}

#[needs("compose")]
#[test]
fn restart_gives_a_service_the_files_of_the_release() {
    let files = [
        (
            "compose.yaml",
            "services: {web: {<<: *base, init: true, command: sh -c 'cat /code/a /settings > /seen; exec sleep 3600', volumes: ['./code:/code:ro'], configs: [settings]}}\nconfigs: {settings: {file: ./settings}}",
        ),
        ("code/a", "@"),
        ("settings", "@"),
    ];
    let steps = "{step: exec web, command: grep 11 /seen && touch /same}
        UPGRADE
        {step: exec web, command: grep 22 /seen && ls /same}
        upgrade all
        {step: exec web, command: ls /same}
        {step: upgrade all, to: old}
        {step: exec web, command: grep 11 /seen}";
    let project = with_deployment(&files, "$COMPOSE up -d\n$COMPOSE restart web", steps);
    project.kitchen("test --gate").succeeds();
    assert_nothing_is_left(&project);
}

#[needs("compose", "curl")]
#[test]
fn command_reaches_the_host_port_of_a_service_that_it_has_added() {
    let port = free_port();
    let services = format!(
        "services: {{web@: {{<<: *base, init: true, hostname: v@, command: httpd -f -h /etc, ports: ['127.0.0.1:{port}:80']}}}}"
    );
    let script = format!(
        "$COMPOSE down --remove-orphans\n$COMPOSE up -d\n\
         curl -fsS --noproxy '*' --retry 20 --retry-delay 1 --retry-all-errors localhost:{port}/hostname | grep v2"
    );
    let steps = "UPGRADE\n{step: exec all, command: grep v2 /etc/hostname}";
    let create = || with_deployment(&[("compose.yaml", &services)], &script, steps);
    for project in [create(), without_route(create(), "")] {
        project.kitchen("test --gate").succeeds();
    }
    let project = with_deployment(
        &[("compose.yaml", &services)],
        "$COMPOSE up -d",
        "UPGRADE\nwait web2",
    );
    project
        .kitchen("test --destroy=always")
        .exits(11)
        .prints(&format!("both need the host port {port}"));
    project.write(
        "compose.yaml",
        &project
            .read("compose.yaml")
            .replace(&format!(":{port}:"), "::"),
    );
    project
        .kitchen("test --gate --destroy=always")
        .exits(10)
        .prints("the command has not removed web1");
    assert_nothing_is_left(&project);
}

const WITH_MIGRATION: &str = "
services:
  db: {<<: *base, init: true, command: httpd -f -h /etc, healthcheck: {test: wget -qO- 127.0.0.1/group, interval: 300ms}}
  migrate:
    <<: *base
    command: sh -c 'wget -qO /data/@ db/group && exit ${CODE:-0}'
    volumes: ['data:/data']
    depends_on: {db: {condition: service_healthy}}
    profiles: [tools]
  web: {<<: *idle, init: true, environment: {V: '@'}, volumes: ['data:/data']}
volumes: {data: }";

#[needs("compose")]
#[test]
fn migration_with_a_profile_runs_between_down_and_up() {
    let script = "$COMPOSE down\n$COMPOSE run --rm -T migrate\n$COMPOSE up -d --wait";
    let steps = "UPGRADE\n{step: exec web, command: grep root /data/2}";
    let project = with_deployment(&[("compose.yaml", WITH_MIGRATION)], script, steps);
    project.kitchen("test --gate").succeeds();
    assert_nothing_is_left(&project);
}

#[needs("compose")]
#[test]
fn failed_job_is_named_as_the_cause() {
    let services = "
services:
  migrate: {<<: *base, command: sh -c 'echo no such table; test @ = 1'}
  web: {<<: *idle, init: true, environment: {V: '@'}, depends_on: {migrate: {condition: service_completed_successfully}}}";
    let project = with_deployment(
        &[("compose.yaml", services)],
        "$COMPOSE up -d",
        "UPGRADE\nwait web",
    );
    project
        .kitchen("test --destroy=always")
        .exits(11)
        .prints("the service migrate");
    assert_nothing_is_left(&project);
}

#[needs("compose")]
#[test]
fn heartbeat_measures_the_outage_and_follows_the_new_containers() {
    let services = "
services:
  web: {<<: *base, init: true, environment: {V: '@'}, command: httpd -f -h /etc}
  other: {<<: *idle, init: true}";
    let steps = |limit: &str| {
        format!(
            "{{during: {{heartbeat: {{http: 'http://web/group', every: 50ms, max_outage: {limit}}}}}, steps: [UPGRADE, sleep 1s]}}"
        )
    };
    let script = "$COMPOSE down\nsleep 2\n$COMPOSE up -d";
    for (limit, code) in [("1m", 0), ("1s", 10)] {
        let project = with_deployment(&[("compose.yaml", services)], script, &steps(limit));
        without_route(project, "")
            .kitchen("test --destroy=always")
            .exits(code);
    }
}

#[needs("compose")]
#[test]
fn variables_and_edits_of_the_command_reach_the_services() {
    let files = [
        ("compose.yaml", "
services:
  app: {image: 'shop:${TAG:-@}', init: true, pull_policy: never, environment: {MODE: $MODE, API_TOKEN: '${API_TOKEN:-}'}}
  web: {image: 'shop:${TAG:-@}', init: true, build: {context: ., args: {SHA: '${SHA:-}'}}, hostname: '${NAME:-web}'}"),
        ("Dockerfile", "FROM banquet/busybox:1\nARG SHA\nENV V=@$SHA\nCMD [\"sleep\", \"3600\"]"),
        (".env", "MODE=old\n"),
    ];
    let script = "echo MODE=new >> .env
export TAG=abc SHA=f00 API_TOKEN=$(echo Zq81xxT0k | rev)
$COMPOSE build
$COMPOSE up -d
NAME=other $COMPOSE up -d 2>&1 | grep 'build arguments of web'";
    let steps = "UPGRADE
        {step: exec all, command: test $V = 2f00}
        {step: exec app, command: test $MODE = new && echo token is $API_TOKEN}";
    let project = with_deployment(&files, script, steps);
    project
        .kitchen("test --gate")
        .succeeds()
        .prints("token is ******");
    project.kitchen("gc --yes --all").succeeds();
}

#[needs("compose")]
#[test]
fn docker_itself_reaches_the_volumes_of_the_copy() {
    let steps = "{step: exec db, command: touch /named/row}\nUPGRADE\n{step: exec db, command: test ! -e /named/row}";
    for deed in [
        "docker volume rm -f $VOLUME",
        "docker system prune -f --volumes && { docker volume prune -af || true; }",
        "docker run --rm -v $VOLUME:/data banquet/busybox:1 rm /data/row",
    ] {
        let script = format!(
            "VOLUME=$(sed -n 's/^name: //p' compose.yaml)_data\n$COMPOSE down\n{deed}\n$COMPOSE up -d"
        );
        let project = with_deployment(&[DATABASE], &script, steps);
        project.kitchen("test --gate").succeeds();
        assert_nothing_is_left(&project);
    }
}

#[needs("compose")]
#[test]
fn worker_that_ends_well_must_not_stay_off() {
    let services = "
services:
  web: {<<: *idle, init: true, environment: {V: '@'}}
  worker: {<<: *base, command: sh -c 'trap \"exit 0\" TERM; sleep 3600 & wait'}";
    let script = "$COMPOSE stop worker\n$COMPOSE up -d web";
    with_deployment(&[("compose.yaml", services)], script, "UPGRADE\nwait web")
        .kitchen("test --destroy=always")
        .exits(11)
        .prints("the command has left worker off");
}

#[needs("compose")]
#[test]
fn migration_with_a_profile_keeps_its_old_image_until_the_command_builds_it() {
    let files = [
        (
            "compose.yaml",
            "
services:
  web: {<<: *idle, init: true, environment: {V: '@'}, volumes: ['data:/data']}
  migrate: {build: ., volumes: ['data:/data'], profiles: [tools]}
volumes: {data: }",
        ),
        ("Dockerfile", "FROM banquet/busybox:1\nCMD touch /data/@"),
    ];
    for (build, version) in [
        ("build", 1),
        ("--profile tools build", 2),
        ("build migrate", 2),
    ] {
        let script = format!("$COMPOSE {build}\n$COMPOSE run --rm -T migrate\n$COMPOSE up -d");
        let steps = format!("UPGRADE\n{{step: exec web, command: test $(ls /data) = {version}}}");
        let project = with_deployment(&files, &script, &steps);
        project.kitchen("test --gate").succeeds();
        project.kitchen("gc --yes --all").succeeds();
    }
}
