//! Shared mounts and ways out of the copy, their warnings, and the removal of volumes.

use super::{assert_nothing_is_left, compose, free_port, set_keys, start_own, with_keys};
use crate::support::{ask_docker, needs, without_route};

#[needs("compose")]
#[test]
fn only_listed_paths_and_sockets_stay_shared() {
    let services = "services: {a: {<<: *idle, volumes: ['./app:/app', './missing:/missing', './socket:/socket']}}";
    let steps = "{step: exec a, command: 'test -S /socket && rm /app/code && touch /app/reports/new /missing/new'}";
    let project = || with_keys("shared: ./app/reports", services, steps);
    for project in [project(), without_route(project(), "")] {
        project.write("app/code", "mine");
        project.write("app/reports/old", "");
        let _socket =
            std::os::unix::net::UnixListener::bind(project.path().join("socket")).unwrap();
        project
            .kitchen("test --strict")
            .succeeds()
            .prints("copying ./app")
            .prints_no("warning");
        let exists =
            ["app/code", "app/reports/new", "missing"].map(|it| project.path().join(it).exists());
        assert_eq!(exists, [true, true, false]);
        assert_nothing_is_left(&project);
    }
}

#[needs("compose")]
#[test]
fn shared_data_is_named_and_refused_only_while_in_use() {
    let services = "services: {db: {<<: *idle, volumes: ['./data:/data']}}";
    let project = with_keys(
        "mounts: shared",
        services,
        "{step: exec db, command: 'echo test >>/data/rows'}",
    )
    .file("data/rows", "");
    for command in ["validate --strict", "test --strict --gate"] {
        project
            .kitchen(command)
            .succeeds()
            .prints("db can write to ./data");
    }
    let _own = start_own(&project);
    for command in ["validate --strict", "test --strict", "test --gate"] {
        let transcript = project.kitchen(command).exits(3).transcript();
        assert!(transcript.contains("running"), "{transcript}");
    }
    assert_eq!(project.read("data/rows"), "test\n");
}

#[needs("compose")]
#[test]
fn anonymous_volume_of_an_upgraded_service_goes_without_the_state() {
    let steps = "{step: converge db, environment: {A: b}}\n{step: exec db, command: grep /data /proc/self/mountinfo}";
    let project = with_keys("", "services: {db: {<<: *idle, volumes: [/data]}}", steps);
    for command in ["destroy", "gc --yes"] {
        project.kitchen("test --destroy=never").succeeds();
        let log = project.read(".kitchen/logs/main-db-compose.log");
        let filter = format!("name={}", &log.rsplit_once("volumes/").unwrap().1[..64]);
        assert_ne!(ask_docker(&["volume", "ls", "-qf", &filter]), "");
        std::fs::remove_dir_all(project.path().join(".kitchen")).unwrap();
        project.kitchen(command).succeeds();
        assert_eq!(ask_docker(&["volume", "ls", "-qf", &filter]), "");
        assert_nothing_is_left(&project);
    }
}

#[needs("compose")]
#[test]
fn listed_paths_start_empty() {
    let services = "services: {a: {<<: *idle, volumes: ['./app:/app', './photos:/photos']}}";
    let steps = "{step: exec a, command: 'find /app /photos | sort | xargs', expect: {matches: '^/app /app/cache /app/code /photos\\s*$'}}";
    let project = with_keys("empty: [./photos, ./app/cache]", services, steps);
    for file in ["app/code", "app/cache/page", "photos/cat"] {
        project.write(file, "mine");
    }
    project
        .kitchen("test --strict")
        .succeeds()
        .prints("./photos starts empty");
    assert_eq!(project.read("photos/cat"), "mine");
    for (keys, complaint) in [
        ("mounts: shared, empty: ./photos", "`mounts: shared`"),
        ("empty: ./fotos", "`./fotos`"),
    ] {
        with_keys(keys, services, steps)
            .kitchen("validate --strict")
            .exits(3)
            .prints(complaint);
    }
}

#[needs("compose")]
#[test]
fn upgrade_can_mount_around_and_inside_of_a_copy() {
    let services = "services: {a: {<<: *idle, volumes: ['${SOURCE:-./app/data}:/m']}}";
    let steps = "{step: exec a, command: 'echo test >/m/rows'}
        {step: converge a, environment: {SOURCE: ./app/data/new}}
        {step: exec a, command: touch /m/file}
        {step: converge a, environment: {SOURCE: ./app}}
        {step: exec a, command: 'grep test /m/data/rows && ls /m/code /m/data/new/file'}";
    let project = with_keys("", services, steps)
        .file("app/code", "")
        .file("app/data/rows", "mine");
    project.kitchen("test").succeeds();
    assert_eq!(project.read("app/data/rows"), "mine");
    assert_nothing_is_left(&project);
}

#[needs("compose")]
#[test]
fn copy_does_not_create_a_path_that_compose_requires() {
    let mount = "{type: bind, source: ./missing, target: /m, bind: {create_host_path: false}}";
    let services = format!("services: {{web: {{<<: *idle, volumes: [{mount}]}}}}");
    let project = with_keys("", &services, "wait web");
    project
        .kitchen("test")
        .exits(3)
        .prints("/missing, which does not exist");
    assert_nothing_is_left(&project);
}

#[needs("compose")]
#[test]
fn ways_out_of_the_copy_are_named_and_fail_no_gate() {
    let services = "services:
  login: {<<: *idle, ports: ['8080:80']}
  jobs: {<<: *idle, volumes: ['./dead.sock:/var/run/docker.sock:ro'], extra_hosts: ['login.test:host-gateway']}";
    let steps = "{step: exec jobs, command: test -S /var/run/docker.sock}";
    let project = with_keys("", services, steps);
    std::os::unix::net::UnixListener::bind(project.path().join("dead.sock")).unwrap();
    for command in ["validate --strict", "test --strict --gate"] {
        project
            .kitchen(command)
            .succeeds()
            .prints("jobs has the engine's socket")
            .prints("the host as login.test");
    }
    let accepting = with_keys("shared: [./dead.sock, login.test]", services, steps);
    accepting
        .kitchen("validate --strict")
        .succeeds()
        .prints_no("jobs");
}

#[needs("compose")]
#[test]
fn way_out_is_refused_while_it_leads_to_the_users_project() {
    let socket = "volumes: ['./dead.sock:/var/run/docker.sock:ro']";
    let gateway = "extra_hosts: ['login.test:host-gateway']";
    for (way, entry, code_while_stopped) in [
        (socket, "./dead.sock", 3),
        (gateway, "login.test", 0),
        ("network_mode: host", "host", 0),
    ] {
        let port = free_port();
        let services = format!(
            "services: {{login: {{<<: *idle, ports: ['127.0.0.1:{port}:80']}}, jobs: {{<<: *image, command: sleep 3600, {way}}}}}"
        );
        let project = with_keys("", &services, "{step: exec jobs, command: ls}");
        std::os::unix::net::UnixListener::bind(project.path().join("dead.sock")).unwrap();
        let _own = start_own(&project);
        project
            .kitchen("test")
            .exits(3)
            .complains("your own project");
        assert_nothing_is_left(&project);
        compose(&project, &["stop"]).unwrap();
        let ran = project.kitchen("test").exits(code_while_stopped);
        assert!(ran.transcript().contains(entry), "{}", ran.transcript());
        compose(&project, &["start"]).unwrap();
        set_keys(&project, &format!("shared: [{entry}]"));
        project.kitchen("test --strict").succeeds();
    }
}

mod smoke {
    use super::*;

    #[needs("compose")]
    #[test]
    fn volume_on_a_directory_is_copied_unless_it_is_listed() {
        let services = "services: {db: {<<: *idle, volumes: ['store:/data']}}
volumes: {store: {driver_opts: {type: none, o: bind, device: '${PWD}/data'}}}";
        for (keys, expected) in [("", "mine\n"), ("shared: [store]", "test\n")] {
            let project = with_keys(
                keys,
                services,
                "{step: exec db, command: 'grep mine /data/rows && echo test >/data/rows'}",
            );
            project.write("data/rows", "mine\n");
            project.kitchen("test").succeeds();
            assert_eq!(project.read("data/rows"), expected);
        }
        with_keys("shared: [stor]", services, "wait db")
            .kitchen("validate --strict")
            .exits(3)
            .prints("`stor`");
    }
}
