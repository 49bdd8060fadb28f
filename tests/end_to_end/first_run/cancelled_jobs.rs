//! Stand-ins for the ways in which build servers cancel a job. docs/guides/ci.md names their sources.

use std::path::Path;
use std::process::Command;
use std::thread::sleep;
use std::time::{Duration, Instant};

use crate::support::{Project, Ran, needs, processes};

const TEST: &str = "test --destroy=always --junit junit.xml";
/// The kitchen prints the command too, so it does not contain the word that it prints.
const SLOW: &str = "echo be''gan; sleep 300";

fn project(step: &str, command: &str) -> Project {
    let text = format!(
        "driver: sandbox\nprovisioner: shell\nverifier: shell\nplatforms: [{{name: host}}]\nsuites: [{{name: one}}]\n\
         multisuites:\n- name: slow\n  steps:\n  - create one\n  - {{step: {step}, command: \"{command}\"}}\n"
    );
    Project::new().file("kitchen.yml", &text)
}

/// Children before their parents, and the youngest sibling first.
fn descendants(parent: u32) -> Vec<u32> {
    let tasks = std::fs::read_dir(format!("/proc/{parent}/task"))
        .into_iter()
        .flatten()
        .flatten();
    let lists = String::from_iter(
        tasks.filter_map(|it| std::fs::read_to_string(it.path().join("children")).ok()),
    );
    let mut children: Vec<u32> = lists
        .split_whitespace()
        .map(|it| it.parse().unwrap())
        .collect();
    children.sort_unstable();
    children
        .into_iter()
        .rev()
        .flat_map(|it| descendants(it).into_iter().chain([it]))
        .collect()
}

fn is_gone_by(process: u32, deadline: Instant) -> bool {
    let exists = || Path::new(&format!("/proc/{process}")).exists();
    while exists() && Instant::now() < deadline {
        sleep(Duration::from_millis(10));
    }
    !exists()
}

/// Sends SIGTERM to each descendant and waits for it, five seconds in all. Then it waits for `pause`.
fn terminate_descendants(kitchen: u32, pause: Duration) {
    // Lets the shell start its `sleep`.
    sleep(Duration::from_millis(200));
    let deadline = Instant::now() + Duration::from_secs(5);
    for process in descendants(kitchen) {
        Command::new("sh")
            .args(["-c", &format!("kill {process}")])
            .output()
            .unwrap();
        is_gone_by(process, deadline);
    }
    sleep(pause);
}

fn cancel_children_first(project: &Project, pause: Duration) -> Ran {
    let running = project.start(TEST).until("began");
    terminate_descendants(running.id(), pause);
    running.signal("TERM").wait()
}

#[track_caller]
fn assert_cancelled(project: &Project, ran: Ran) {
    ran.exits(130);
    let report = project.read("junit.xml");
    assert!(!report.contains("<failure"), "{report}");
    let interruptions = report.matches("type=\"interrupted\"").count();
    assert!(
        interruptions > 0 && interruptions == report.matches("<error").count(),
        "{report}"
    );
    assert_eq!(processes(project), 0);
}

#[needs("sandbox")]
#[test]
fn jenkins_abort_is_no_failure_of_any_kind_of_step() {
    for step in ["run", "exec one", "converge one", "verify one"] {
        let project =
            project(step, &format!("{SLOW} || exit 1")).env("JENKINS_SERVER_COOKIE", "job");
        assert_cancelled(&project, cancel_children_first(&project, Duration::ZERO));
    }
}

#[needs("sandbox")]
#[test]
fn step_that_may_fail_does_not_hide_the_abort() {
    for step in ["run, expect_failure: true", "run, allow_failure: true"] {
        let project = project(step, SLOW).env("JENKINS_SERVER_COOKIE", "job");
        assert_cancelled(
            &project,
            cancel_children_first(&project, Duration::from_millis(500)),
        );
    }
}

#[needs("sandbox")]
#[test]
fn cleanup_that_the_abort_has_broken_is_repeated() {
    let hook = format!("lifecycle: {{pre_destroy: [\"if rm tested; then {SLOW}; fi\"]}}");
    let project = project("run", "touch tested").file("kitchen.local.yml", &hook);
    let project = project.env("JENKINS_SERVER_COOKIE", "job");
    cancel_children_first(&project, Duration::ZERO).succeeds();
    assert_eq!(processes(&project), 0);
}

#[needs("sandbox")]
#[test]
fn gitlab_reaches_the_kitchen_seconds_after_its_command() {
    let project = project("run", &format!("{SLOW} || exit 1")).env("GITLAB_CI", "true");
    assert_cancelled(
        &project,
        cancel_children_first(&project, Duration::from_secs(2)),
    );
}

#[needs("sandbox")]
#[test]
fn command_that_sigterm_ended_shows_an_unknown_server() {
    let project = project("run", SLOW);
    assert_cancelled(
        &project,
        cancel_children_first(&project, Duration::from_secs(1)),
    );
}

#[needs("sandbox")]
#[test]
fn terminated_command_is_a_failure_if_no_signal_follows() {
    let project = project("run", "kill $$");
    project.kitchen(TEST).exits(10);
    assert!(project.read("junit.xml").contains("<failure"));
}

#[needs("sandbox")]
#[test]
fn wait_for_a_signal_does_not_turn_a_failure_into_a_timeout() {
    let project = project("verify one, timeout: 5s", "exit 7").env("GITLAB_CI", "true");
    project.kitchen(TEST).exits(10).complains("exit code 7");
}

#[needs("sandbox", "bash")]
#[test]
fn github_signals_only_the_shell_of_the_documented_step() {
    let page =
        std::fs::read_to_string(banquet_test_kit::repository().join("docs/guides/ci.md")).unwrap();
    let mut steps = page
        .lines()
        .filter_map(|it| it.trim().strip_prefix("- run: "));
    let (start, _) = steps.find_map(|it| it.split_once("kitchen test")).unwrap();
    let project = project("run", SLOW).file("step.sh", &format!("{start}\"$@\"\n"));
    let project = project.behind(["bash", "-e", "step.sh"]);
    assert_cancelled(
        &project,
        project.start(TEST).until("began").signal("INT").wait(),
    );
}

#[test]
fn repeated_signal_of_jenkins_does_not_end_the_cleanup() {
    let project = Project::new().env("JENKINS_SERVER_COOKIE", "job").file(
        "kitchen.yml",
        &format!(
            "driver:\n  name: exec\n  pre_create_command: touch made; {SLOW}\n  \
             reset_command: if [ -e made ]; then echo reset''ting; sleep 2; rm made; fi\n\
             verifier: dummy\nplatforms: [{{name: host}}]\nsuites: [{{name: a}}]\n"
        ),
    );
    let running = project.start(TEST).until("began").signal("TERM");
    running.until("resetting").signal("TERM").wait().exits(130);
    assert!(!project.has("made"));
}

#[needs("sandbox")]
#[test]
fn guard_does_not_delay_the_server_and_still_ends_commands() {
    let project = project("run", "echo be''gan; exec sleep 300.5607");
    let running = project.start(TEST).until("began");
    sleep(Duration::from_millis(500));
    let guards = banquet_test_kit::find_processes("kitchen-guard")
        .into_iter()
        .map(|it| it.0);
    let own = descendants(running.id());
    let guard = guards.filter(|it| own.contains(it)).max().unwrap();
    crate::support::send_signal("TERM", &[guard]);
    let deadline = Instant::now() + Duration::from_secs(30);
    assert!(is_gone_by(guard, deadline));
    let has_command = || !banquet_test_kit::find_processes("300.5607").is_empty();
    assert!(has_command());
    running.signal("KILL").wait();
    while has_command() {
        assert!(
            Instant::now() < deadline,
            "the command outlived the kitchen"
        );
        sleep(Duration::from_millis(20));
    }
}
