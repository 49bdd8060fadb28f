//! Copies of a project interfere neither with each other nor with the user's own.

use super::{Cleanup, assert_nothing_is_left, compose, project, unique_name, with_steps};
use crate::support::{Project, ask_docker, needs};

/// Everything in it has a fixed name or port. `name` keeps tests apart.
fn fixed_names(name: &str, port: u16) -> String {
    format!(
        "name: {name}
services:
  web:
    <<: *base
    container_name: {name}-web
    command: httpd -f -p 80 -h /data
    ports: ['127.0.0.1:{port}:80']
    volumes: ['data:/data']
volumes: {{data: {{name: {name}-data}}}}
networks: {{default: {{name: {name}-net}}}}"
    )
}

#[needs("compose", "curl")]
#[test]
fn ten_copies_run_at_the_same_time() {
    let copy = |number| {
        let steps = format!(
            "{{step: exec web, command: 'test ! -e /data/id && echo copy-{number}. >/data/id'}}
             {{step: wait web, port: 80}}"
        );
        with_steps(&fixed_names("ten-copies", 18081), &steps)
    };
    let copies: Vec<Project> = (0..10).map(copy).collect();
    let running: Vec<_> = copies
        .iter()
        .map(|it| it.start("test --destroy=never"))
        .collect();
    for run in running {
        run.wait_while_it_prints().succeeds();
    }
    for (number, project) in copies.iter().enumerate() {
        let asked = project.kitchen("exec main-web -c 'wget -qO- http://ten-copies-web/id'");
        asked.succeeds().prints(&format!("copy-{number}."));
    }
    for project in &copies {
        project.kitchen("destroy").succeeds();
        assert_nothing_is_left(project);
    }
}

#[needs("compose")]
#[test]
fn running_project_of_the_user_is_not_touched() {
    let steps = "{step: exec web, command: 'test ! -e /data/mine'}\nreboot web\n\
                 {step: converge web, environment: {A: b}}";
    let project = with_steps("", steps);
    let name = unique_name(&project);
    let port = std::net::TcpListener::bind("127.0.0.1:0")
        .unwrap()
        .local_addr()
        .unwrap()
        .port();
    project.write(
        "compose.yaml",
        &(project.read("compose.yaml") + &fixed_names(&name, port)),
    );
    let _down = Cleanup(|| drop(compose(&project, &["down", "--volumes"])));
    compose(&project, &["up", "--detach"]).unwrap();
    compose(&project, &["exec", "-T", "web", "touch", "/data/mine"]).unwrap();
    let describe = || {
        ask_docker(&[
            "inspect",
            "-f",
            "{{.Id}} {{.State.StartedAt}}",
            &format!("{name}-web"),
        ])
    };
    let before = describe();
    project.kitchen("test").succeeds();
    project.kitchen("gc --yes --all").succeeds();
    assert_eq!(describe(), before);
    compose(&project, &["exec", "-T", "web", "test", "-e", "/data/mine"]).unwrap();
}

#[needs("compose")]
#[test]
fn second_user_of_a_fixed_subnet_fails_clearly() {
    let services = "services: {db: {<<: *idle, networks: {lan: {ipv4_address: 198.18.77.10}}}}
networks: {lan: {ipam: {config: [{subnet: 198.18.77.0/24}]}}}";
    let (first, second) = (project(services, ""), project(services, ""));
    first.kitchen("create").succeeds();
    second
        .kitchen("test")
        .exits(20)
        .complains("a subnet cannot be shared");
    assert_nothing_is_left(&second);
    first
        .kitchen("exec default-db -c 'ip address'")
        .succeeds()
        .prints("198.18.77.10");
}

mod smoke {
    use super::*;

    #[needs("compose")]
    #[test]
    fn external_volume_stays_and_own_ones_go() {
        let project = with_steps("", "{step: exec db, command: touch /kept/file}");
        let name = unique_name(&project);
        let services = format!(
            "services: {{db: {{<<: *idle, volumes: ['kept:/kept', 'own:/own']}}}}
volumes: {{own: , kept: {{external: true, name: {name}}}}}"
        );
        project.write("compose.yaml", &(project.read("compose.yaml") + &services));
        project.kitchen("test").exits(3).prints(&name);
        ask_docker(&["volume", "create", &name]);
        let _remove = Cleanup(|| drop(ask_docker(&["volume", "rm", &name])));
        project.kitchen("test --destroy=never").succeeds();
        project.kitchen("gc").succeeds().prints_no("Left behind");
        std::fs::remove_dir_all(project.path().join(".kitchen")).unwrap();
        project
            .kitchen("gc --yes")
            .succeeds()
            .prints("Removed volume");
        assert_nothing_is_left(&project);
        assert_eq!(
            ask_docker(&["volume", "ls", "-q", "-f", &format!("name={name}")]).trim(),
            name
        );
    }
}
