//! Compose files as clusters, with the real Compose and engine.
#![cfg(target_os = "linux")]

mod anonymous_volumes;
mod bad_input;
mod builds;
mod changes;
mod checkouts;
mod commands;
mod configuration;
mod corpus;
mod crashes;
mod deployments;
mod edits;
mod first_process;
mod fixture;
mod generated;
mod guard;
mod guard_clients;
mod hardened;
mod host_ports;
mod isolation;
mod kills;
mod laptops;
mod mounts;
mod output;
mod own_data;
mod parity;
mod power;
mod project_files;
mod releases;
mod restarts;
mod secrets;
mod services;
mod startup;
mod tools;
mod updates;
mod verdicts;

use std::process::Command;

use banquet_test_kit::compose_command;

use crate::support::{Project, labelled, project_id};

/// `*idle` is a service that sleeps. No name is looked up outside of the cluster.
pub(crate) const ANCHORS: &str = "
x-image: &image {image: 'banquet/busybox:1', pull_policy: never, stop_grace_period: 1s}
x-base: &base {<<: *image, dns: 127.0.0.1}
x-idle: &idle {<<: *base, command: sleep 3600}
";

/// A project whose compose.yaml is `compose`, and whose kitchen.yml has `config` beside `compose`.
fn project(compose: &str, config: &str) -> Project {
    Project::new()
        .file("compose.yaml", &format!("{ANCHORS}{compose}"))
        .file("kitchen.yml", &format!("compose: compose.yaml\n{config}"))
}

/// The same with one multisuite, `main`. `steps` has one step in each line.
fn with_steps(compose: &str, steps: &str) -> Project {
    project(compose, &multisuite(steps))
}

fn multisuite(steps: &str) -> String {
    let steps = steps
        .trim()
        .lines()
        .map(|it| format!("  - {}\n", it.trim()));
    format!(
        "multisuites:\n- name: main\n  steps:\n{}",
        steps.collect::<String>()
    )
}

/// Calls Compose itself in the directory of `project`. Returns its output if it succeeds.
fn compose(project: &Project, arguments: &[&str]) -> Result<String, String> {
    let words = compose_command().unwrap();
    let mut command = Command::new(words[0]);
    command.args(&words[1..]).args(arguments);
    let output = command
        .current_dir(project.path())
        .env("PWD", project.path())
        .output()
        .unwrap();
    if output.status.success() {
        Ok(String::from_utf8(output.stdout).unwrap())
    } else {
        Err(String::from_utf8(output.stderr).unwrap())
    }
}

pub(crate) fn assert_nothing_is_left(project: &Project) {
    assert_eq!(labelled(project), Vec::<String>::new());
}

/// Runs a command of Docker or Compose when the test ends.
struct Cleanup<F: FnMut()>(F);

impl<F: FnMut()> Drop for Cleanup<F> {
    fn drop(&mut self) {
        (self.0)();
    }
}

fn unique_name(project: &Project) -> String {
    format!("own{}", project_id(project.path()))
}

/// Creates a project whose key `compose` has `keys`. Replaces `UNIQUE` in its Compose file by [`unique_name`].
pub(crate) fn with_keys(keys: &str, compose: &str, steps: &str) -> Project {
    let project = Project::new().file(
        "kitchen.yml",
        &format!("compose: {{{keys}}}\n{}", multisuite(steps)),
    );
    let text = format!("name: UNIQUE{ANCHORS}{compose}").replace("UNIQUE", &unique_name(&project));
    project.file("compose.yaml", &text)
}

/// Replaces the keys of a project from [`with_keys`].
fn set_keys(project: &Project, keys: &str) {
    let text = project.read("kitchen.yml");
    let (_, rest) = text.split_once('\n').unwrap();
    project.write("kitchen.yml", &format!("compose: {{{keys}}}\n{rest}"));
}

/// Starts the user's own project, and removes it at the end of the test.
fn start_own(project: &Project) -> Cleanup<impl FnMut()> {
    let down = Cleanup(|| drop(compose(project, &["down", "--volumes", "--timeout", "0"])));
    compose(project, &["up", "--detach"]).unwrap();
    down
}

pub(crate) fn free_port() -> u16 {
    std::net::TcpListener::bind("127.0.0.1:0")
        .unwrap()
        .local_addr()
        .unwrap()
        .port()
}
