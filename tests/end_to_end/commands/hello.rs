//! The fixtures that people are asked to run first, run for real.
#![cfg(target_os = "linux")]

use std::path::Path;

use crate::support::{Project, needs};

#[needs("sandbox")]
#[test]
fn the_first_command_passes_on_the_embedded_driver() {
    let project = Project::copy_of("fixtures/hello-db");
    project
        .kitchen("test --gate")
        .succeeds()
        .prints("hello world from web1-host");
    assert!(
        left_behind(project.path()).is_empty(),
        "{:?}",
        left_behind(project.path())
    );
}

#[test]
fn a_suggested_command_names_the_directory_as_it_was_given() {
    let config = "driver: dummy\nprovisioner: {name: dummy, fail: true}\n\
                  platforms: [{name: p}]\nsuites: [{name: a}]\n";
    let project = Project::new().file("web/kitchen.yml", config);
    let again = "Run again: kitchen -C web ";
    project.kitchen("-C web test").exits(11).prints(again);
    project.kitchen("report -C web").succeeds().prints(again);
}

#[test]
fn doctor_says_which_instances_it_leaves_out() {
    let config = "driver: dummy\nprovisioner: dummy\nverifier: dummy\n\
                  platforms: [{name: p}]\nsuites: [{name: a}, {name: b}]\n";
    let project = Project::new().file("kitchen.yml", config);
    let first = project.kitchen("doctor").succeeds();
    first.prints_in_order(&["verifier of a-p.", "--all` checks all 2 instances."]);
    let all = project.kitchen("doctor --all").succeeds();
    all.prints("verifier of 2 instances.").prints_no("--all");
}

#[needs("sandbox", "user-sandbox")]
#[test]
fn the_first_command_passes_for_an_ordinary_user() {
    let project = Project::copy_of("fixtures/hello-db").as_ordinary_user();
    project
        .kitchen("test")
        .succeeds()
        .prints("hello world from web2-host");
    assert!(
        left_behind(project.path()).is_empty(),
        "{:?}",
        left_behind(project.path())
    );
}

#[needs("docker-redis")]
#[test]
fn the_same_passes_on_docker_with_redis() {
    let project = Project::copy_of("fixtures/hello-redis");
    let beside = Project::copy_of("fixtures/hello-db");
    let text = project.read("kitchen.yml");
    project.write(
        "kitchen.yml",
        &text.replace("../hello-db", &beside.path().to_string_lossy()),
    );
    project
        .kitchen("test --gate --destroy=always")
        .succeeds()
        .prints("hello world from web1");
}

#[needs("time", "sandbox")]
#[test]
fn members_live_from_one_command_to_the_next() {
    let project = Project::copy_of("fixtures/hello-db");
    project.kitchen("create").succeeds();
    assert!(
        left_behind(project.path()).len() >= 3,
        "what lives can be seen"
    );
    project.kitchen("converge").succeeds();
    project
        .kitchen("verify")
        .succeeds()
        .prints("hello world from web1-host");
    project
        .kitchen("exec -c hostname")
        .succeeds()
        .prints("web1-host")
        .prints("db-host");
    project.kitchen("destroy").succeeds();
    assert!(left_behind(project.path()).is_empty());
}

#[needs("time", "sandbox")]
#[test]
fn copies_of_one_job_do_not_touch_each_other() {
    let jobs: Vec<Project> = (0..3)
        .map(|_| Project::copy_of("fixtures/hello-db"))
        .collect();
    let running: Vec<_> = jobs.iter().map(|job| job.start("test")).collect();
    for ran in running {
        ran.wait().succeeds();
    }
}

/// Processes of the sandbox that belong to the project in `directory`.
fn left_behind(directory: &Path) -> Vec<String> {
    let entries = std::fs::read_dir("/proc").expect("/proc").flatten();
    let commands = entries.filter_map(|it| std::fs::read(it.path().join("cmdline")).ok());
    let lines = commands.map(|bytes| String::from_utf8_lossy(&bytes).replace('\0', " "));
    let ours = crate::support::project_id(directory);
    lines
        .filter(|line| line.contains("__sandbox") && line.contains(&ours))
        .collect()
}

#[test]
fn version_names_the_build() {
    let output = Project::new().command("version").output().unwrap();
    let line = String::from_utf8(output.stdout).unwrap();
    let form = r"^Test Kitchen version [\d.]+ \(Banquet [\d.]+\+(source\.|\w+\.modified\.)?[0-9a-f]{8,}\)\n$";
    assert!(regex::Regex::new(form).unwrap().is_match(&line), "{line}");
}
