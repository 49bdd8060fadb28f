//! The daily loop: edits reach the copy of a living cluster, and its data stays.

use super::{assert_nothing_is_left, with_keys};
use crate::support::{Project, needs, without_route};

/// `app` reads its code once, when it starts.
const SERVICES: &str = "
services:
  app:
    <<: *base
    command: sh -c 'cat /app/code /config /lib-code/version > /started; exec sleep 3600'
    volumes: ['./app:/app', './config:/config', './lib:/lib-code:ro']
  db: {<<: *idle, volumes: ['./data:/data']}";

fn project(steps: &str) -> Project {
    let project = with_keys("", SERVICES, steps);
    for file in ["app/code", "app/old", "config", "lib/version", "data/rows"] {
        project.write(file, "1\n");
    }
    project
}

fn read(project: &Project, member: &str, command: &str) -> String {
    let ran = project.kitchen(&format!("exec main-{member} -c 'echo seen: $({command}).'"));
    let transcript = ran.succeeds().transcript();
    let (_, rest) = transcript.rsplit_once("seen: ").unwrap();
    rest.split('.').next().unwrap().into()
}

#[needs("compose")]
#[test]
fn converge_brings_edits_and_keeps_the_data() {
    for project in [
        project("converge app db"),
        without_route(project("wait all"), ""),
    ] {
        project.kitchen("converge").succeeds();
        read(&project, "app", "echo copy >/app/state");
        read(&project, "db", "echo copy | tee /data/rows /mark");
        for file in ["app/code", "app/new/file", "config", "data/rows"] {
            project.write(file, "2\n");
        }
        std::fs::remove_file(project.path().join("app/old")).unwrap();
        project.kitchen("converge").succeeds();
        assert_eq!(
            read(&project, "app", "cat /started /app/state; ls /app"),
            "2 2 1 copy code new state"
        );
        assert_eq!(read(&project, "db", "cat /data/rows /mark"), "copy copy");

        project.write("lib/version", "3\n");
        project.write("app/code", "3\n");
        project.kitchen("converge").succeeds();
        assert_eq!(read(&project, "app", "cat /started; touch /mark"), "3 2 3");
        project.kitchen("converge").succeeds();
        assert_eq!(read(&project, "app", "ls /mark"), "/mark");

        project.kitchen("destroy").succeeds();
        assert_eq!(project.read("data/rows"), "2\n");
        assert!(!project.path().join("app/state").exists());
        assert_nothing_is_left(&project);
    }
}

#[needs("compose")]
#[test]
fn living_cluster_keeps_its_shared_mounts() {
    let project = project("converge app db\n{step: exec db, command: echo test >>/data/rows}");
    super::set_keys(&project, "mounts: shared");
    project.kitchen("converge").succeeds();
    super::set_keys(&project, "");
    project
        .kitchen("converge")
        .succeeds()
        .prints("the cluster shares ./data");
    read(&project, "db", "echo shared >>/data/rows");
    project
        .kitchen("test")
        .succeeds()
        .prints_no("the cluster shares");
    assert_eq!(project.read("data/rows"), "1\nshared\n");
}

mod smoke {
    use super::*;

    #[needs("compose")]
    #[test]
    fn verify_sees_an_edit_without_a_converge() {
        let project = project("verify app");
        let suite = "suites: [{name: app, verifier: {name: shell, remote_exec: true, command: grep 1 /app/code}}]";
        project.write("kitchen.yml", &(project.read("kitchen.yml") + suite));
        project.kitchen("converge").succeeds();
        project.kitchen("verify").succeeds();
        project.write("app/code", "2\n");
        project.kitchen("verify").exits(10).prints("./app/code");
    }
}
