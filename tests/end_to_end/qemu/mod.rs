//! The driver `qemu`, with real QEMU and the small guest of `fixtures/qemu-cluster`.

mod bad_input;
mod boot;
mod downloads;
mod faults;
mod kills;
mod known_failure;
mod links;
mod power;
mod proof;
mod snapshots;

use std::path::{Path, PathBuf};

use banquet_test_kit::{find_processes, small_guest};
use serde_json::{Value, json};

use crate::support::{Project, needs};

const APPEND: &str = "quiet mitigations=off cryptomgr.notests";

/// The settings of the small guest, changed by `keys`. Null removes a key.
fn driver(keys: &Value) -> Value {
    let images = small_guest().unwrap_or_default();
    let mut driver = json!({
        "name": "qemu",
        "memory": "192M",
        "image": images.join("root.qcow2"),
        "kernel": images.join("vmlinux"),
        "initrd": images.join("initrd"),
        "append": APPEND,
    });
    let settings = driver.as_object_mut().unwrap();
    settings.extend(keys.as_object().unwrap().clone());
    settings.retain(|_, value| !value.is_null());
    driver
}

fn with_config(keys: &Value, rest: &str) -> Project {
    let config = format!(
        "driver: {}\nprovisioner: {{name: shell, command: 'true'}}\n{rest}",
        driver(keys)
    );
    // The machines and the cache are then below the project's own home.
    let project = Project::new()
        .env("XDG_STATE_HOME", "")
        .env("XDG_CACHE_HOME", "");
    project.file("kitchen.yml", &config)
}

/// The instance `a-vm`, outside of a cluster.
fn single(keys: &Value) -> Project {
    with_config(keys, "platforms: [{name: vm}]\nsuites: [{name: a}]")
}

/// The cluster `pair-vm` of `a` and `b`. Each line of `steps` is a step.
fn pair(keys: &Value, steps: &str) -> Project {
    let lines = steps.lines().filter(|line| !line.is_empty());
    let steps: String = lines.map(|line| format!("  - {line}\n")).collect();
    let rest = format!(
        "platforms: [{{name: vm}}]\nsuites: [{{name: a}}, {{name: b}}]\n\
         multisuites:\n- name: pair\n  steps:\n  - concurrent: [converge a, converge b]\n{steps}"
    );
    with_config(keys, &rest)
}

/// What a command prints on `member`. It must succeed.
#[track_caller]
fn output(project: &Project, member: &str, command: &str) -> String {
    let command = shell_words::quote(&format!("({command}) >/tmp/out && sed 's/^/= /' /tmp/out"))
        .into_owned();
    let ran = project
        .kitchen(&format!("exec {member}-vm -c {command}"))
        .succeeds();
    let lines = ran
        .out
        .lines()
        .filter_map(|line| line.trim().strip_prefix("= "));
    lines.collect::<Vec<_>>().join("\n")
}

/// The processes whose command line has `word`, and that run in a directory of the project.
fn daemons(project: &Project, word: &str) -> Vec<u32> {
    let is_ours = |id: &u32| {
        let directory = std::fs::read_link(format!("/proc/{id}/cwd"));
        directory.is_ok_and(|it| it.starts_with(project.path().join("home")))
    };
    find_processes(word)
        .into_iter()
        .map(|it| it.0)
        .filter(is_ours)
        .collect()
}

fn entries(directory: &Path) -> Vec<PathBuf> {
    let entries = directory.read_dir().into_iter().flatten();
    entries.map(|entry| entry.unwrap().path()).collect()
}

#[track_caller]
pub fn assert_nothing_is_left(project: &Project) {
    assert_eq!(daemons(project, "qemu"), [0; 0]);
    let mut left = entries(&project.path().join("home/.local/state/banquet/qemu"));
    left.retain(|path| !path.ends_with("lock"));
    let drafts = entries(&project.path().join("home/.cache/banquet/qemu/boots"));
    left.extend(
        drafts
            .into_iter()
            .filter(|it| it.extension() == Some("part".as_ref())),
    );
    assert_eq!(left, Vec::<PathBuf>::new());
}

#[needs("qemu", "ordinary-user")]
#[test]
fn the_fixture_passes_the_gate_as_an_ordinary_user() {
    let project = Project::copy_of("fixtures/qemu-cluster")
        .env("XDG_STATE_HOME", "")
        .env("XDG_CACHE_HOME", "");
    let project = project.as_ordinary_user();
    let ran = project.kitchen("test --gate").succeeds();
    ran.prints("acknowledged writes are lost: 1")
        .prints_no("guest: ready");
    assert!(
        project
            .read(".kitchen/logs/store-small.log")
            .contains("console | ")
    );
    assert_nothing_is_left(&project);
}
