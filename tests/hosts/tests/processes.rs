//! Which processes end with the kitchen, and which do not.

use std::time::Duration;

use banquet_test_kit::needs;

use crate::support::{LIMIT, Project, Watcher, assert_has, finish};

#[test]
fn a_kill_ends_the_commands_and_destroy_cleans_up() {
    let watcher = Watcher::new();
    let project = Project::dummies(&watcher.step("wait-for-holder"));
    let mut kitchen = project.start_test();
    let mut holder = watcher.wait_for_start();
    assert!(!holder.ends_within(Duration::from_millis(100)));
    let refusal = project.kitchen(&["destroy"], 20);
    assert_has(&refusal, &kitchen.id().to_string());

    kitchen.kill().unwrap();
    kitchen.wait().unwrap();
    assert!(holder.ends_within(LIMIT));
    assert!(project.path().join(".kitchen/a-p.yml").exists());
    project.kitchen(&["destroy"], 0);
    assert!(!project.path().join(".kitchen/a-p.yml").exists());
    assert!(!project.path().join(".kitchen/tmp").exists());
}

#[test]
fn ctrl_c_ends_the_commands_and_the_run() {
    let watcher = Watcher::new();
    let project = Project::dummies(&watcher.step("wait-for-holder"));
    let mut kitchen = project.start_test_on_console();
    let mut holder = watcher.wait_for_start();
    drop(kitchen.stdin.take());
    assert_eq!(
        finish(&mut kitchen),
        Some(130),
        "{}",
        project.read("test.txt")
    );
    assert!(holder.ends_within(LIMIT));
}

#[needs("time")]
#[test]
fn a_timeout_ends_the_whole_tree() {
    let watcher = Watcher::new();
    let step = watcher
        .step("wait-for-holder")
        .replace('}', ", timeout: 10s}");
    let project = Project::dummies(&step);
    let mut kitchen = project.start_test();
    assert!(watcher.wait_for_start().ends_within(LIMIT));
    assert_eq!(
        finish(&mut kitchen),
        Some(10),
        "{}",
        project.read("test.txt")
    );
}

#[test]
fn a_background_process_outlives_the_kitchen_and_does_not_hold_it_up() {
    let watcher = Watcher::new();
    let project = Project::dummies(&watcher.step("leave-holder"));
    project.kitchen(&["test"], 0);
    assert!(!watcher.wait_for_start().ends_within(Duration::from_secs(1)));
}
