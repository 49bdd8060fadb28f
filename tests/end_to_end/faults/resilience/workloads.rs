//! Clients that behave, and clients that do not.

use super::trio::trio;
use crate::support::{Project, needs};

const ADD: &str = "echo invoke 1 add k 1; echo ok 1 add k 1";
const READ: &str = "echo invoke 1 read k; echo ok 1 read k";

fn client(script: &str, check: &str) -> Project {
    let step = format!(
        "{{during: {{workload: {{command: exec sh client, grace: 3s}}, check: {check}}}, steps: [kill a]}}"
    );
    trio("driver: dummy\ntransport: dummy", "", &step).file("client", script)
}

#[test]
fn a_client_ends_with_its_input_or_with_sigterm() {
    for script in [
        format!("{ADD}; cat; {READ} 1"),
        format!("trap '{READ} 1; exit 0' TERM; {ADD}; sleep 600 & wait"),
    ] {
        let project = client(&script, "set");
        project
            .kitchen("test --require-tests --html h")
            .succeeds()
            .prints_in_order(&["Workload: 2 operations", "check set holds"]);
        assert!(project.read("h").contains("Rate of operations"));
    }
}

#[test]
fn a_history_in_utf16_with_logs_lists_and_objects_is_read() {
    let values = "1, ".repeat(30_000);
    let history = format!(
        "\u{FEFF}invoke 1 add k 1\r\ninfo connecting to db\r\nOK 1 add k 1\r\ninvoke 1 read k\r\n\
         {{\"value\": [{values}1], \"type\": \"ok\", \"process\": 1}}\r\n"
    );
    let step = "{workload: {command: cat history}, check: set}";
    let project = trio("driver: dummy\ntransport: dummy", "", step);
    let utf16 = Vec::from_iter(history.encode_utf16().flat_map(u16::to_le_bytes));
    for bytes in [history.into_bytes(), utf16] {
        std::fs::write(project.path().join("history"), bytes).unwrap();
        project
            .kitchen("test")
            .succeeds()
            .prints("info connecting to db")
            .prints("check set holds for 1 operations");
    }
}

#[test]
fn a_long_read_is_one_operation() {
    let adds = "seq 30000 | sed 's/.*/invoke 1 add k &\\nok 1 add k &/'";
    let project = client(&format!("{adds}; cat; {READ} $(seq 30000)"), "set");
    project.write(
        "kitchen.yml",
        &project.read("kitchen.yml").replace("3s", "3m"),
    );
    project.kitchen("test").succeeds().prints("holds for 30000");
}

#[needs("time")]
#[test]
fn a_client_that_proves_nothing_neither_passes_nor_fails_as_expected() {
    for (script, check, code, message) in [
        ("echo rubbish".into(), "set", 10, "printed no operation"),
        (
            "echo ok then; echo invoke 1 add; sleep 600".into(),
            "set",
            10,
            "undecided: line 1 of the history, `invoke 1 add`",
        ),
        (
            format!("{ADD}; cat; {READ} '[2,'"),
            "set",
            10,
            "but not `ok 1 read k [2,`",
        ),
        (format!("{ADD}; {READ} 1; exit 7"), "set", 10, "exit code 7"),
        (
            format!("{ADD}; echo invoke 1 read k"),
            "set",
            10,
            "undecided",
        ),
        (
            format!("trap '' TERM; {ADD}; sleep 600"),
            "set",
            10,
            "after SIGTERM",
        ),
        (
            ADD.into(),
            "{command: 'kill -SEGV $$'}",
            10,
            "exit code 139",
        ),
    ] {
        client(&script, &format!("{check}, expect_failure: true"))
            .kitchen("test")
            .exits(code)
            .complains(message);
    }
}

#[test]
fn a_command_checks_the_lines_of_the_client() {
    client(ADD, "{command: grep -x 'ok 1 add k 1'}")
        .kitchen("test")
        .succeeds();
    client(ADD, "{command: grep read}")
        .kitchen("test")
        .exits(10);
}

pub(crate) fn stored_history(ran: &banquet_test_kit::Ran) -> &str {
    let mut words = ran.out.split_whitespace();
    words
        .find(|it| it.contains("/history-"))
        .expect("the run names its history")
}

#[test]
fn dropped_operation_makes_the_run_and_its_stored_history_undecided() {
    for (lost, check) in [
        (
            "printf 'reconnecting... '; echo invoke 1 add k 2; echo ok 1 add k 2",
            "set",
        ),
        ("echo invoke 2 add k 2; echo ok 2 add k 2 >&2", "set"),
        (
            r"echo invoke 2 add k 2; printf 'log: \033[32mok\033[0m 2 add k 2\n'",
            "set",
        ),
        ("echo ok 1 add k 2", "{command: grep read}"),
    ] {
        let project = client(&format!("{ADD}; {lost}; cat; {READ} 1"), check);
        let ran = project
            .kitchen("test")
            .exits(10)
            .complains("undecided")
            .complains("add k 2`");
        let again = format!("check --checker set {}", stored_history(&ran));
        project.kitchen(&again).exits(10).complains("undecided");
    }
}

#[test]
fn traces_and_copies_on_standard_error_are_harmless() {
    let script = format!("{{ {ADD}; }} >&2; set -x; {ADD}; cat; {READ} 1");
    client(&script, "set").kitchen("test").succeeds();
}

#[test]
fn run_and_check_agree_on_a_history_in_brackets() {
    let history = "[{:type :invoke, :f :add, :value 1, :process 0}\n {:type :ok, :f :add,\n  :value 1, :process 0}\n \
                   {:type :invoke, :f :read, :process 1} {:type :ok, :f :read, :value RESULT, :process 1}\n]\n";
    let project = trio(
        "driver: dummy\ntransport: dummy",
        "",
        "{workload: {command: cat h}, check: set}",
    );
    for (result, code) in [("#{1}", 0), ("#{}", 10)] {
        project.write("h", &history.replace("RESULT", result));
        let ran = project.kitchen("test").exits(code);
        project.write(
            "h.json",
            &project
                .kitchen("check --checker set --export json h")
                .succeeds()
                .out,
        );
        for file in ["h", "h.json", stored_history(&ran)] {
            let checked = project
                .kitchen(&format!("check --checker set {file}"))
                .exits(code);
            checked.prints(if code == 0 { "holds" } else { "are lost: 1" });
        }
    }
}

#[test]
fn list_append_applies_its_level_and_counts_no_conflict_as_an_outage() {
    let script = "txn() { echo \"invoke 1 txn [$1]\"; echo \"ok 1 txn [$1]\"; }
        txn '[r x []] [append y 1]'; txn '[r y []] [append x 1]'
        echo 'invoke 1 txn [[append x 2]]'; echo fail 1 txn conflict
        cat; txn '[r x [1]] [r y [1]]'";
    let passed = client(script, "{list-append: snapshot-isolation}")
        .kitchen("test")
        .succeeds();
    assert!(
        !passed
            .prints("check list-append holds for 3")
            .out
            .contains("Outage")
    );
    client(script, "{list-append: serializable}")
        .kitchen("test")
        .exits(10)
        .complains("G2-item")
        .complains("T0 comes before T1");
}
