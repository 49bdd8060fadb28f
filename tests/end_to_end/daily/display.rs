//! One row for each step, as a pseudo-terminal shows it.

use super::{cluster, edit};
use crate::support::{Project, Ran, needs};

const HEAD: &str = "driver: exec
provisioner: {name: shell, command: 'echo installing-$((1+1))'}
suites: [{name: db}, {name: web}]";

/// What remains on a terminal that is high enough for all of it.
fn rows(ran: &Ran, columns: u16) -> Vec<String> {
    let mut terminal = vt100::Parser::new(1200, columns, 0);
    terminal.process(ran.out.as_bytes());
    let rows = terminal.screen().rows(0, columns);
    rows.map(|row| row.trim().to_owned())
        .filter(|row| !row.is_empty())
        .collect()
}

fn screen(project: &Project, arguments: &str, code: i32) -> String {
    rows(&project.terminal(arguments).wait().exits(code), 100).join("\n")
}

#[track_caller]
fn assert_in_order(screen: &str, texts: &[&str]) {
    let mut rest = screen;
    for text in texts {
        let (_, after) = rest
            .split_once(text)
            .unwrap_or_else(|| panic!("{text} in\n{screen}"));
        rest = after;
    }
}

#[needs("terminal", "sandbox")]
#[test]
fn hello_db_fits_into_24_lines_on_wide_and_narrow_terminals() {
    for columns in [80, 40, 24] {
        let project = Project::copy_of("fixtures/hello-db");
        let rows = rows(
            &project.terminal_of(columns, "test").wait().succeeds(),
            columns,
        );
        assert!(rows.len() <= 24, "{rows:#?}");
        let first = rows
            .iter()
            .position(|row| row.starts_with("ok create"))
            .unwrap();
        for number in 1..=7 {
            let row = &rows[first + number];
            assert!(
                row.starts_with(&format!("ok {number} ")) && row.ends_with('s'),
                "{rows:#?}"
            );
        }
        assert_in_order(
            &project.read(".kitchen/logs/kitchen.log"),
            &["Starting", "Step 6.2", "Summary"],
        );
        assert!(
            project
                .read(".kitchen/logs/db-host.log")
                .contains("started the database")
        );
    }
}

#[needs("terminal")]
#[test]
fn last_lines_show_while_the_step_runs_and_then_disappear() {
    for columns in [100, 30] {
        let steps = r#"- step: exec db
  name: slow
  command: seq -f 'line-%g' 50; printf 'wide\t日本%0300d\n' 0; until [ -e go ]; do sleep 0.05; done"#;
        let project = cluster(HEAD, steps);
        let ran = project
            .terminal_of(columns, "test")
            .until("line-50")
            .until("wide")
            .after(|| project.write("go", ""))
            .wait()
            .succeeds();
        let screen = rows(&ran, columns).join("\n");
        assert!(screen.contains("ok 1 slow"), "{screen}");
        assert!(
            !screen.contains('|') && !screen.contains("0000"),
            "{screen}"
        );
    }
}

#[needs("terminal")]
#[test]
fn failed_step_keeps_its_output_and_cause_and_warnings_stay() {
    let steps = "- converge db web
- {step: run, name: optional, command: 'false', allow_failure: true}
- {step: run, name: second try, command: 'test -e once || ! touch once', retries: 1}
- concurrent:
  - {step: exec db, name: fine, command: 'echo quiet-db; touch said'}
  - {step: exec web, name: broken, command: 'until [ -e said ]; do sleep 0.1; done; sleep 1; seq -f line-%g 40; exit 7'}";
    let screen = screen(&cluster(HEAD, steps), "test", 10);
    assert_in_order(
        &screen,
        &[
            "ok 1 converge",
            "allowed 2 optional",
            "$$$$$$",
            "flaky 3 second try (2 attempts)",
            "FAILED 4 ",
            "FAILED   4.2 broken",
            "line-1\n",
            "line-40\n",
            "exit code 7",
        ],
    );
    assert_eq!(screen.matches("line-40").count(), 1, "{screen}");
    assert!(
        !screen.contains("installing-2") && !screen.contains("quiet-db"),
        "{screen}"
    );
}

#[needs("terminal")]
#[test]
fn flood_of_a_failed_step_is_cut() {
    let screen = screen(
        &cluster(HEAD, "- {step: exec db, command: 'seq 5000; false'}"),
        "test",
        10,
    );
    assert_in_order(&screen, &["FAILED 1", "earlier lines", "4001\n", "5000\n"]);
}

#[needs("terminal")]
#[test]
fn failed_creation_keeps_its_output() {
    let head = format!("{HEAD}\nlifecycle: {{post_create: 'echo hook-$((1+1)); false'}}");
    let project = cluster(&head, "- converge db");
    assert_in_order(
        &screen(&project, "create", 20),
        &["FAILED create", "hook-2", "exit code 1"],
    );
}

#[needs("terminal")]
#[test]
fn concurrent_clusters_are_named_and_weak_passes_stay() {
    let project = cluster(HEAD, "- converge db\n- {step: exec all, command: 'true'}");
    edit(
        &project,
        "multisuites:\n",
        "multisuites:\n- {name: other, steps: [converge db]}\n",
    );
    let screen = screen(&project, "test -c", 0);
    assert_in_order(
        &screen,
        &[
            "ok [shop] 1 converge db",
            "Summary",
            "warning[suite-left-out]",
        ],
    );
    assert_in_order(&screen, &["ok [other] 1 converge db", "no test was run"]);
}

#[needs("terminal")]
#[test]
fn options_build_servers_and_single_instances_keep_all_lines() {
    let project = || cluster(HEAD, "- converge db web");
    for (project, arguments) in [
        (project(), "converge --progress plain"),
        (project(), "converge --verbose"),
        (project(), "converge db-host"),
        (project().env("KITCHEN_PROGRESS", "plain"), "converge"),
        (project().env("CI", "true"), "converge"),
    ] {
        assert_in_order(
            &screen(&project, arguments, 0),
            &["Converging <db-host>", "installing-2"],
        );
    }
}
