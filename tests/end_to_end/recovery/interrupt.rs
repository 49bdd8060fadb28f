//! Ctrl-C, SIGTERM and a closed terminal end a run in order and clean up by the `--destroy` rule.
#![cfg(unix)]

use crate::support::{Project, needs};

fn project() -> Project {
    Project::new().file(
        "kitchen.yml",
        "driver: {name: dummy, journal: journal}\ntransport: dummy\nverifier: dummy\n\
         provisioner: {name: dummy, sleep: 600}\n\
         platforms: [{name: host}]\nsuites: [{name: a}, {name: b}]\n\
         multisuites:\n- name: pair\n  steps:\n  - concurrent: [converge a, converge b]\n",
    )
}

#[test]
fn ctrl_c_with_destroy_always_destroys() {
    let project = project();
    let ran = project
        .start("test --destroy=always")
        .until("Converging <b-host>")
        .signal("INT")
        .wait();
    assert_eq!(ran.code, Some(130), "{}", ran.transcript());
    assert!(!project.has(".kitchen/a-host.yml"), "{}", ran.transcript());
    assert!(!project.has(".kitchen/b-host.yml"));
}

#[test]
fn sigterm_with_destroy_passing_leaves_the_members() {
    let project = project();
    let ran = project
        .start("test")
        .until("Converging <b-host>")
        .signal("TERM")
        .wait();
    assert_eq!(ran.code, Some(130), "{}", ran.transcript());
    assert!(project.has(".kitchen/a-host.yml"));
    project.kitchen("destroy").succeeds();
    assert!(!project.has(".kitchen/a-host.yml"));
}

#[test]
fn a_second_ctrl_c_ends_the_cleanup_too() {
    // The kitchen prints the commands too, so they do not have the words that they print.
    let project = Project::new().file(
        "kitchen.yml",
        "driver:\n  name: exec\n  pre_create_command: touch made; echo crea''ting; sleep 600\n  \
         reset_command: if [ -e made ]; then echo reset''ting; sleep 600; fi\n\
         verifier: dummy\nplatforms: [{name: host}]\nsuites: [{name: a}]\n",
    );
    let ran = project
        .start("test --destroy=always")
        .until("creating")
        .signal("INT")
        .until("resetting")
        .signal("INT")
        .wait();
    assert_eq!(ran.code, Some(130), "{}", ran.transcript());
    std::fs::remove_file(project.path().join("made")).expect("the machine was begun");
}

/// Its `reset_command` is the cleanup, and takes a moment.
fn project_with_slow_cleanup(work: &str) -> Project {
    let file = format!(
        "driver:\n  name: exec\n  pre_create_command: touch made; echo crea''ting; {work}\n  \
         reset_command: if [ -e made ]; then echo reset''ting; sleep 1; rm made; fi\n\
         provisioner: dummy\nverifier: dummy\nplatforms: [{{name: host}}]\nsuites: [{{name: a}}]\n"
    );
    Project::new().file("kitchen.yml", &file)
}

#[test]
fn second_sighup_does_not_end_the_cleanup() {
    let project = project_with_slow_cleanup("sleep 600");
    let ran = project
        .start("test --destroy=always")
        .until("creating")
        .signal("HUP")
        .until("resetting")
        .signal("HUP")
        .wait();
    assert_eq!(ran.code, Some(129), "{}", ran.transcript());
    assert!(!project.has("made"), "{}", ran.transcript());
}

#[test]
fn run_under_nohup_survives_sighup() {
    let project = project_with_slow_cleanup("kill -HUP $(cat pid); sleep 1");
    let output = project
        .other_command("sh")
        .args(["-c", r#"echo $$ >pid; exec nohup "$0" test"#])
        .arg(env!("CARGO_BIN_EXE_kitchen"))
        .output()
        .unwrap();
    assert!(output.status.success(), "{output:?}");
}

#[needs("python3")]
#[test]
fn closed_terminal_ends_the_run_with_its_cleanup_and_reports() {
    let script = "
import os, pty, sys
child, terminal = pty.fork()
if child == 0:
    os.execv(sys.argv[1], sys.argv[1:])
while not os.path.exists('made'):
    os.read(terminal, 4096)
os.close(terminal)
sys.exit(os.waitstatus_to_exitcode(os.waitpid(child, 0)[1]))";
    let project = project_with_slow_cleanup("sleep 600");
    let output = project
        .other_command("python3")
        .args(["-c", script, env!("CARGO_BIN_EXE_kitchen")])
        .args(["test", "--destroy=always", "--junit=junit.xml"])
        .output()
        .unwrap();
    assert_eq!(output.status.code(), Some(129), "{output:?}");
    assert!(!project.has("made"));
    assert!(project.has("junit.xml"));
}
