//! The step `approve` without the server.

use banquet_test_kit::{Project, needs};
use serde_json::Value;

use crate::serve::shop;

fn asking() -> Project {
    shop("approve ship it?, converge db, {step: run, command: touch shipped}")
}

#[test]
fn without_a_way_to_ask_nothing_runs() {
    let project = asking();
    for command in ["test", "converge", "test --mutate"] {
        project
            .kitchen(command)
            .exits(3)
            .complains("nobody can be asked")
            .complains("--approve");
    }
    assert!(!project.has(".kitchen/db-host.yml"));
    project
        .kitchen("plan")
        .succeeds()
        .prints("approve ship it?");
    project.kitchen("create").succeeds();
}

#[test]
fn the_option_approves_in_advance_and_the_record_says_so() {
    let project = asking();
    project
        .kitchen("test --approve")
        .succeeds()
        .prints("Approved by --approve");
    let report: Value = serde_json::from_str(&project.kitchen("report -f json").out).unwrap();
    let approval = &report["subjects"][0]["approvals"][0];
    assert_eq!(approval["question"], "ship it?");
    assert_eq!(approval["decision"]["by"], "--approve");
    assert!(approval["ended"].is_string() && project.has("shipped"));
}

#[needs("terminal")]
#[test]
fn a_key_on_the_terminal_answers_unless_it_was_typed_ahead() {
    let project = asking().env("USER", "ada");
    let question = "Approve shop-host: ship it? [y/n]";
    let running = project.terminal("test").types("y\n").until(question);
    running
        .types("n")
        .wait()
        .exits(10)
        .prints("refused by ada (terminal)");
    assert!(!project.has("shipped"));
    project
        .terminal("test --quiet")
        .until(question)
        .types("y")
        .wait()
        .succeeds();
    assert!(project.has("shipped"));
}

#[needs("terminal")]
#[test]
fn an_unanswered_question_fails_at_its_timeout() {
    let project = shop("{step: approve, timeout: 1s}, {step: run, command: touch shipped}");
    project
        .terminal("test")
        .wait()
        .exits(10)
        .prints(" 1s (`timeout`");
    assert!(!project.has("shipped"));
}

#[test]
fn a_fault_of_the_project_named_approve_keeps_its_meaning() {
    let project = shop("approve db");
    let fault = "faults: {approve: {local: true, set: touch set, undo: touch undone}}\n";
    project.write("kitchen.yml", &(project.read("kitchen.yml") + fault));
    project.kitchen("test").succeeds();
    assert!(project.has("set") && project.has("undone"));
}
