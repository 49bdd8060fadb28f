//! The driver `exec`: what the kitchen puts on the workstation lies where no other user waits.

use std::os::unix::fs::{MetadataExt, symlink};
use std::path::PathBuf;

use crate::support::{Project, needs};

const KITCHEN: &str = "
driver: exec
provisioner: {name: shell, command: 'cp /proc/self/environ /dev/null; pwd > ran'}
verifier: dummy
platforms: [{name: host}]
suites: [{name: a}]
";

/// A project with a directory for temporary files of its own, and the name of this user's
/// directory in it.
fn project() -> (Project, String) {
    let project = Project::new().file("kitchen.yml", KITCHEN);
    std::fs::create_dir(project.path().join("tmp")).expect("a directory");
    let user = std::fs::metadata(project.path())
        .expect("it is there")
        .uid();
    let tmp = project.path().join("tmp").display().to_string();
    (project.env("TMPDIR", &tmp), format!("tmp/kitchen-{user}"))
}

fn listed(project: &Project, directory: &str) -> Vec<PathBuf> {
    let entries = std::fs::read_dir(project.path().join(directory)).expect("a directory");
    entries.flatten().map(|entry| entry.path()).collect()
}

#[test]
fn files_lie_in_a_directory_of_the_users_own() {
    let (project, own) = project();
    project.kitchen("converge").succeeds();
    let seen = std::fs::symlink_metadata(project.path().join(&own)).expect("it was made");
    assert_eq!(seen.mode() & 0o7777, 0o700);
    let of_instances = listed(&project, &own);
    assert!(of_instances[0].join("kitchen").is_dir(), "{of_instances:?}");
}

#[test]
fn so_they_do_with_the_transport_exec_of_another_driver() {
    let (project, own) = project();
    let other = KITCHEN.replace("driver: exec", "driver: dummy\ntransport: exec");
    let project = project.file("kitchen.yml", &other);
    project.kitchen("converge").succeeds();
    assert!(listed(&project, &own)[0].join("kitchen").is_dir());
    project.kitchen("destroy").succeeds();
    assert!(listed(&project, &own).is_empty());
}

#[test]
fn the_transport_exec_brings_no_peers_and_no_faults_to_the_workstation() {
    let other = KITCHEN.replace("driver: exec", "driver: dummy\ntransport: exec");
    let with = |step: &str| {
        let cluster = format!("{other}multisuites: [{{name: c, steps: [converge a, {step}]}}]");
        project().0.file("kitchen.yml", &cluster)
    };
    let ran = with("verify a").kitchen("test -l debug").succeeds();
    assert!(!ran.transcript().contains("sh -s"), "{}", ran.transcript());
    let ran = with("{step: pause a, process: nonesuch}").kitchen("test");
    ran.exits(3).complains("is the workstation itself");
}

#[test]
fn projects_and_instances_do_not_run_each_others_files() {
    const TWO: &str = "
driver: exec
provisioner: {name: shell, script: remember.sh, sudo: false}
verifier: dummy
platforms: [{name: host}]
suites: [{name: a}, {name: b}]
";
    let (one, own) = project();
    let tmp = one.path().join("tmp").display().to_string();
    let two = Project::new().env("TMPDIR", &tmp);
    // Each converge fails where another one has left its file.
    let script = "set -C; echo \"$KITCHEN_INSTANCE_NAME\" > \"$(dirname \"$0\")/mine\"\n";
    let projects = [one, two].map(|project| {
        let project = project.env("KITCHEN_PROJECT", "the same");
        project.file("kitchen.yml", TWO).file("remember.sh", script)
    });
    for project in &projects {
        project.kitchen("converge").succeeds();
    }
    let [one, two] = &projects;
    let files = || {
        let directories = listed(one, &own).into_iter();
        directories
            .filter(|it| it.join("kitchen/mine").is_file())
            .count()
    };
    assert_eq!(files(), 4);
    one.kitchen("destroy").succeeds();
    assert_eq!(files(), 2);
    two.kitchen("destroy").succeeds();
    assert!(listed(one, &own).is_empty());
}

#[test]
fn destroy_does_not_follow_a_link_in_its_place() {
    let (project, own) = project();
    project.kitchen("converge").succeeds();
    let (own, moved) = (project.path().join(own), project.path().join("moved"));
    std::fs::rename(&own, &moved).expect("it is moved");
    symlink(moved, own).expect("a link");
    let ran = project.kitchen("destroy").succeeds();
    assert!(ran.transcript().contains("stays: it is a link"));
    assert_eq!(listed(&project, "moved").len(), 1);
}

#[test]
fn a_link_in_its_place_is_refused_before_anything_is_put_there() {
    let (project, own) = project();
    project.write("waiting/here", "");
    symlink(project.path().join("waiting"), project.path().join(&own)).expect("a link");
    let ran = project.kitchen("converge");
    assert_ne!(ran.code, Some(0), "{}", ran.transcript());
    ran.complains("it is a link").complains("root_path");
    assert_eq!(listed(&project, "waiting").len(), 1);
}

#[needs("root", "ordinary-user")]
#[test]
fn a_directory_of_another_user_is_refused() {
    let (project, _) = project();
    let waiting = project.path().join("tmp/kitchen-54321");
    let project = project.as_ordinary_user();
    std::fs::create_dir(&waiting).expect("a directory of root's");
    let ran = project.kitchen("converge");
    assert_ne!(ran.code, Some(0), "{}", ran.transcript());
    ran.complains("belongs to another user");
    assert_eq!(std::fs::read_dir(waiting).expect("it is there").count(), 0);
}

#[test]
fn root_path_is_as_before_where_it_is_set() {
    let (project, own) = project();
    let there = project.path().join("there").display().to_string();
    let set = KITCHEN.replace(
        "{name: shell,",
        &format!("{{name: shell, root_path: {there},"),
    );
    project.write("kitchen.yml", &set);
    project.kitchen("converge").succeeds();
    assert!(project.has("there") && !project.has(&own));
}
