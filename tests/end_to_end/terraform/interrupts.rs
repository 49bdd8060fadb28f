//! The kitchen or the tool is stopped during an apply.

use banquet_test_kit::{Running, needs, send_signal};

use super::*;

/// Notes the process id of the tool, and waits.
const HANG: &str = "ps -o ppid= -p $PPID > tool.new; mv tool.new tool; sleep 600";

fn hanging_project(driver: &str) -> Project {
    project(driver, "")
        .file("module/second.tf", SECOND)
        .file("module/second", HANG)
}

/// Starts a converge, and returns it with the tool's process once `first` exists and `second` hangs.
fn start_converge(project: &Project) -> (Running, u32) {
    let running = project.start("converge");
    wait_for_file(project, "module/tool");
    (running, project.read("module/tool").trim().parse().unwrap())
}

#[needs("ps", "opentofu")]
#[test]
fn the_tool_saves_its_state_after_a_kill_of_the_kitchen() {
    let project = hanging_project("");
    start_converge(&project).0.signal("KILL").wait();
    project
        .kitchen("destroy")
        .succeeds()
        .prints_no("may remain");
    assert_nothing_remains(&project);
}

#[needs("ps", "opentofu")]
#[test]
fn the_kitchen_waits_for_the_tool_after_an_interrupt() {
    let project = hanging_project("");
    let (running, tool) = start_converge(&project);
    running
        .signal("INT")
        .wait()
        .exits(130)
        .prints("waiting until it has saved its state");
    assert!(!std::path::Path::new(&format!("/proc/{tool}")).exists());
    project.kitchen("destroy").succeeds();
    assert_nothing_remains(&project);
}

#[needs("ps", "opentofu")]
#[test]
fn a_time_limit_interrupts_the_tool() {
    let project = hanging_project("command_timeout: 5");
    project
        .kitchen("converge")
        .exits(21)
        .complains("apply took longer than 5s");
    project.write("kitchen.yml", &configuration("", ""));
    project.kitchen("destroy").succeeds();
    assert_nothing_remains(&project);
}

#[needs("ps", "opentofu")]
#[test]
fn destroy_names_the_resources_of_a_killed_tool() {
    let project = hanging_project("");
    let (running, tool) = start_converge(&project);
    send_signal("KILL", &[tool]);
    running.wait().exits(20).complains("killed by signal 9");
    let destroyed = project.kitchen("destroy").succeeds();
    // The tool may have saved its state in the meantime.
    let is_named = destroyed.out.contains("may remain")
        && destroyed.out.contains("  terraform_data.first (id ");
    assert_eq!(
        is_named,
        !resources(&project).is_empty(),
        "{}",
        destroyed.transcript()
    );
}

/// A stand-in for the tool's `apply`, which notes its signals and ignores them.
const DEAF: &str = r#"#!/bin/sh
[ "$1" = apply ] || exec tofu "$@"
trap 'echo INT >> signals' INT
trap 'echo TERM >> signals' TERM
echo '{"type":"apply_start","hook":{"resource":{"addr":"cloud_server.a"},"action":"create"}}'
echo $$ > tool.new; mv tool.new tool
while :; do sleep 0.1; done
"#;

#[needs("opentofu")]
#[test]
fn a_tool_that_does_not_stop_gets_one_interrupt_and_is_then_killed() {
    let project = project("client: ./deaf, interrupt_timeout: 2", "");
    let project = project.script("deaf", DEAF);
    start_converge(&project).0.signal("KILL").wait();
    project
        .kitchen("destroy")
        .succeeds()
        .prints_in_order(&["may remain", "cloud_server.a"]);
    assert_eq!(project.read("module/signals"), "INT\n");
}

#[needs("ps", "opentofu")]
#[test]
fn a_tool_that_a_build_server_has_signalled_gets_no_second_signal() {
    let project = project("client: ./deaf, interrupt_timeout: 2", "");
    let project = project.script("deaf", DEAF);
    let (running, tool) = start_converge(&project);
    let group = format!("kill -s TERM -- -$(ps -o pgid= -p {tool} | tr -d ' ')");
    assert!(
        Command::new("sh")
            .args(["-c", &group])
            .status()
            .unwrap()
            .success()
    );
    running.signal("TERM").wait().exits(130);
    assert_eq!(project.read("module/signals"), "TERM\n");
}
