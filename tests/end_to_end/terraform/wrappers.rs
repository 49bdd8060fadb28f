//! The client is a script around the real tool.

use banquet_test_kit::needs;

use super::*;

const HIDES_FAILURES: &str =
    "#!/bin/sh\necho \"[command]tofu $1\"\ntofu \"$@\"\necho '::debug::done'\n";
const FORWARDS_SIGNALS: &str = "#!/usr/bin/env perl\nmy $tool = fork or exec 'tofu', @ARGV;\n\
                                $SIG{INT} = sub { sleep 1; kill INT => $tool };\nwait;\nexit $? >> 8;\n";
const HAS_A_FILTER: &str =
    "#!/bin/sh\ntofu \"$@\" | while read -r line; do printf '%s\\n' \"$line\"; done\n";
const LEAVES_THE_GROUP: &str = "#!/bin/sh\ntimeout 600 tofu \"$@\"\nexit $?\n";
const ENDS_EARLY: &str =
    "#!/bin/sh\n[ \"$1\" = apply ] || exec tofu \"$@\"\ntofu \"$@\" &\nsleep 1\n";
const IDEMPOTENT: &str =
    "multisuites: [{name: twice, steps: [converge app, {step: converge app, idempotent: true}]}]";

fn project_with_second(wrapper: &str, second: &str) -> Project {
    with_wrapper(project("", ""), wrapper)
        .file("module/second.tf", SECOND)
        .file("module/second", second)
}

#[needs("opentofu")]
#[test]
fn a_plan_with_changes_fails_without_its_exit_code() {
    let project = with_wrapper(project("", IDEMPOTENT), GITHUB_WRAPPER);
    project.kitchen("test").succeeds();
    for (source, change) in [
        (
            "resource \"terraform_data\" \"stamp\" { triggers_replace = uuid() }",
            "terraform_data.stamp (replace)",
        ),
        (
            "output \"stamp\" { value = uuid() }",
            "output stamp (update)",
        ),
    ] {
        project.write("module/more.tf", source);
        project
            .kitchen("test --destroy=always")
            .exits(11)
            .complains(change);
    }
}

#[needs("opentofu")]
#[test]
fn a_plan_that_is_not_printed_does_not_pass() {
    let silent = "#!/bin/sh\n[ \"$1\" = plan ] || exec tofu \"$@\"\n";
    let project = with_wrapper(project("", IDEMPOTENT), silent);
    project
        .kitchen("test --destroy=always")
        .exits(20)
        .complains("printed no plan");
}

#[needs("opentofu")]
#[test]
fn failures_count_without_their_exit_code() {
    let project = project_with_second(HIDES_FAILURES, "echo no quota; exit 1");
    project.kitchen("converge").exits(11).complains("no quota");
    project.write("module/second", "");
    project.write(
        "module/more.tf",
        "output \"hidden\" {\n  value = \"sesame\"\n  sensitive = true\n}\n",
    );
    project.kitchen("converge").succeeds();
    project.write("module/refuse-destroy", "");
    project
        .kitchen("destroy")
        .exits(20)
        .complains("The state is kept");
    std::fs::remove_file(project.path().join("module/refuse-destroy")).unwrap();
    project.kitchen("destroy").succeeds();
    assert_nothing_remains(&project);
}

#[needs("opentofu")]
#[test]
fn a_foreign_workspace_stays_although_its_refusal_has_no_exit_code() {
    for wrapper in [HIDES_FAILURES, "#!/bin/sh\ntofu \"$@\" 2>&1 | tee log\n"] {
        let project = project("client: ./wrapper", "").script("wrapper", wrapper);
        by_hand(&project, &format!("workspace new {WORKSPACE}"));
        by_hand(&project, "apply -auto-approve");
        project
            .kitchen("test")
            .succeeds()
            .prints("It stays as it is");
        assert_eq!(resources(&project), [format!("{WORKSPACE}-first")]);
    }
}

#[needs("ps", "opentofu")]
#[test]
fn a_killed_tool_is_not_a_success() {
    let project = project_with_second(HIDES_FAILURES, "kill -9 $(ps -o ppid= -p $PPID)");
    project
        .kitchen("converge")
        .exits(20)
        .complains("ended without a result");
}

#[track_caller]
fn assert_interrupt_keeps_the_state(project: &Project) {
    let running = project.start("converge");
    wait_for_file(project, "module/begun");
    running.signal("INT").wait().exits(130);
    project
        .kitchen("destroy")
        .succeeds()
        .prints_no("may remain");
    assert_nothing_remains(project);
}

#[needs("opentofu")]
#[test]
fn an_interrupt_reaches_only_the_tool() {
    for wrapper in [
        GITHUB_WRAPPER,
        FORWARDS_SIGNALS,
        HAS_A_FILTER,
        LEAVES_THE_GROUP,
    ] {
        println!("{wrapper}");
        assert_interrupt_keeps_the_state(&project_with_second(wrapper, "touch begun; sleep 600"));
    }
}

#[cfg(target_os = "linux")]
#[needs("opentofu")]
#[test]
fn the_tool_is_found_without_ps() {
    let project = project_with_second(GITHUB_WRAPPER, "touch begun; sleep 600");
    let path = format!(
        "{}/bin:{}",
        project.path().display(),
        std::env::var("PATH").unwrap()
    );
    assert_interrupt_keeps_the_state(
        &project
            .script("bin/ps", "#!/bin/sh\nexit 1\n")
            .env("PATH", &path),
    );
}

#[needs("opentofu")]
#[test]
fn the_call_lasts_until_the_tool_has_ended() {
    let project = project_with_second(ENDS_EARLY, "sleep 6; touch done");
    project.kitchen("converge").succeeds();
    assert!(project.has("module/done"));
}

#[needs("opentofu")]
#[test]
fn a_daemon_of_the_module_is_neither_awaited_nor_ended() {
    let daemon = "timeout --foreground 60 sh -c 'until [ -e ask ]; do sleep 0.1; done; touch answer' >/dev/null 2>&1 &";
    let project = project_with_second(GITHUB_WRAPPER, daemon);
    project.kitchen("converge").succeeds();
    project.write("module/ask", "");
    wait_for_file(&project, "module/answer");
}

#[needs("opentofu")]
#[test]
fn destroy_finds_the_workspace_of_a_wrapper_without_the_record() {
    let project = project("client: ./wrapper", "").script("wrapper", GITHUB_WRAPPER);
    project.kitchen("converge").succeeds();
    std::fs::remove_dir_all(project.path().join(".kitchen")).unwrap();
    project
        .kitchen("destroy")
        .succeeds()
        .prints("today's variables");
    assert_nothing_remains(&project);
}
