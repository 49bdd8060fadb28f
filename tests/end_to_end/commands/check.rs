//! `kitchen check`.

use banquet_test_kit::Project;
use serde_json::Value;

use crate::serve::shop;

const STALE: &str = "invoke 1 write k 1\nok 1 write k 1\ninvoke 1 write k 2\nok 1 write k 2\ninvoke 2 read k\nok 2 read k 1\n";

#[test]
fn a_stored_history_gets_the_verdict_of_its_run() {
    let project =
        shop("{workload: {command: cat history}, check: register}").file("history", STALE);
    project
        .kitchen("test")
        .exits(10)
        .complains("key k: not linearizable");
    let report: Value = serde_json::from_str(&project.kitchen("report -f json").out).unwrap();
    let stored = report["subjects"][0]["files"][0].as_str().unwrap();
    let ran = project.kitchen(&format!("check {stored}")).exits(10);
    ran.prints("check register: key k: not linearizable")
        .prints("s  ok 2 read k 1");
    let own = r#"grep -x 'ok 2 read k 1' && test -s "$KITCHEN_HISTORY""#;
    project
        .kitchen(&format!(
            "check {stored} --command {}",
            shell_words::quote(own)
        ))
        .succeeds();
    project
        .kitchen(&format!("check {stored} --command false"))
        .exits(10)
        .complains("exit code 1");
}

#[test]
fn printed_lines_are_checked_and_a_file_without_evidence_fails() {
    let project = Project::new()
        .file(
            "fresh",
            &format!(
                "\u{feff}{}connected\r\n",
                STALE.replace("read k 1", "read k 2").replace('\n', "\r\n")
            ),
        )
        .file(
            "adds",
            "invoke 1 add k 1\nok 1 add k 1\ninvoke 1 read k\nok 1 read k 1\n",
        )
        .file("log", "connected\n");
    project
        .kitchen("check fresh")
        .succeeds()
        .prints("check register holds for 3 operations");
    project
        .kitchen("check fresh --checker set")
        .exits(10)
        .complains("undecided");
    project
        .kitchen("check adds")
        .exits(2)
        .complains("--checker set");
    project.kitchen("check adds --checker counter").succeeds();
    project
        .kitchen("check log")
        .exits(10)
        .complains("no line `invoke`");
    project.kitchen("check log --command true").exits(10);
    project.kitchen("check fresh --command ''").exits(2);
    project
        .kitchen("check missing")
        .exits(2)
        .complains("read missing");
}
