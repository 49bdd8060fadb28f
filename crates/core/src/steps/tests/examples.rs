//! Runs the fault, the check and the block that CONTRIBUTING.md shows, with a real shell.

use std::path::PathBuf;
use std::time::Duration;

use serde_json::{Value, json};

use super::{TestCluster, assert_planned, assert_refused};
use crate::Suspect;
use crate::plan::{self, Command};
use crate::run::Outcome;

const HIDE: &str = "{step: hide a, path: real-a}";

fn with_file(steps: &str) -> (TestCluster, PathBuf) {
    let cluster = TestCluster::new(steps);
    let file = cluster.directory.path().join("real-a");
    std::fs::write(&file, "").unwrap();
    (cluster, file)
}

#[test]
fn contributing_shows_the_whole_examples() {
    let page = concat!(env!("CARGO_MANIFEST_DIR"), "/../../CONTRIBUTING.md");
    let page = std::fs::read_to_string(page).unwrap();
    for example in [
        include_str!("../faults/hide.rs"),
        include_str!("../checks/exists.rs"),
        include_str!("../blocks/paced.rs"),
    ] {
        assert!(page.contains(&format!("```rs\n{example}```")), "{example}");
    }
}

#[tokio::test]
#[cfg_attr(windows, ignore = "needs a POSIX shell on the workstation")]
async fn check_fails_only_while_the_fault_is_in_force() {
    let check = "step: exists a, path: 'real-{{suite.name}}'";
    let (cluster, _) = with_file(&format!(
        "{{during: {HIDE}, steps: [{{{check}, expect_failure: {{exit_code: 1}}}}]}}, {{{check}}}"
    ));
    let summary = cluster.run(cluster.plan(Command::Test)).await;
    assert!(matches!(summary.outcome, Outcome::Passed), "{summary:?}");

    let mut runs = cluster
        .directory
        .path()
        .join(".kitchen/runs")
        .read_dir()
        .unwrap();
    let timeline = runs.next().unwrap().unwrap().path().join("timeline.jsonl");
    let timeline = std::fs::read_to_string(timeline).unwrap();
    let lines = Vec::from_iter(timeline.lines().map(|it| it.parse::<Value>().unwrap()));
    assert_eq!(lines[0], json!({"timeline": 1}));
    let checks = lines[1..]
        .iter()
        .filter(|it| it["kind"] == "check")
        .map(|it| json!([it["kind"], it["step"], it["observer"], it["passed"]]));
    assert_eq!(
        Value::from_iter(checks),
        json!([
            ["check", [2, 2], "a-host", false],
            ["check", [3], "a-host", true]
        ])
    );
}

#[tokio::test]
#[cfg_attr(windows, ignore = "needs a POSIX shell on the workstation")]
async fn failed_check_fails_the_test_and_the_fault_is_undone() {
    let (cluster, file) = with_file(&format!("{HIDE}, {{step: exists a b, path: real-a}}"));
    let summary = cluster.run(cluster.plan(Command::Test)).await;
    assert_eq!(summary.steps[2].title, "exists a b real-a");
    assert!(
        matches!(&summary.outcome, Outcome::Failed(it) if it.message == "real-a does not exist"),
        "{summary:?}"
    );
    assert!(file.exists());
}

#[tokio::test]
#[cfg_attr(windows, ignore = "needs a POSIX shell on the workstation")]
async fn next_command_undoes_the_fault_of_an_abandoned_run() {
    let (cluster, file) = with_file(&format!("{HIDE}, sleep 1m"));
    let hidden = async {
        while file.exists() {
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    };
    tokio::select! {
        summary = cluster.run(cluster.plan(Command::Test)) => panic!("{summary:?}"),
        () = hidden => {}
    }
    assert!(!file.exists());
    let summary = cluster.run(cluster.plan(Command::Heal)).await;
    assert!(file.exists(), "{summary:?}");
}

#[test]
fn fault_works_in_chaos_and_in_its_reproducer() {
    let chaos = "{chaos: {faults: [hide], path: /f, members: a, min_in_service: 0, for: 15s}}";
    assert_planned(chaos, r#"after 10s: hide a, path: "/f", for 5s"#);
    let plan = TestCluster::new(chaos).plan(Command::Test);
    let steps = Suspect::yaml(&Suspect::all(&plan.tasks[0]));
    assert!(
        steps.contains(r#"{step: "hide a", path: "/f", for: 5s}"#),
        "{steps}"
    );
}

#[test]
fn expressions_of_the_check_are_checked_before_the_run() {
    assert_refused(
        "{step: exists a, path: '/{{peers.nobody.address}}'}",
        "peers.nobody",
    );
}

#[test]
fn own_fault_wins_over_a_later_step_of_its_name() {
    for word in ["hide", "exists", "reinstall"] {
        let cluster = TestCluster::open(&format!("{word} a b"), word).unwrap();
        let text = plan::render(&cluster.plan(Command::Test));
        assert!(
            text.contains(&format!("a-host, b-host: {word}, until it is healed")),
            "{text}"
        );
    }
}

#[test]
fn schema_has_the_keys_of_both() {
    let schema = crate::matrix::schema::of_file();
    let description = schema["$defs"]["Step"]["properties"]["path"]["description"].to_string();
    assert!(
        description.contains("exists, hide: The file on the member."),
        "{description}"
    );
}

#[tokio::test]
#[cfg_attr(windows, ignore = "needs a POSIX shell on the workstation")]
async fn misspelt_expression_in_the_check_fails_a_gate() {
    for (path, passes) in [("real-b", true), ("real-{{b.address}}", false)] {
        let cluster = TestCluster::new(&format!(
            "{{step: exists a, path: '{path}', expect_failure: true}}"
        ));
        let summary = cluster.run(cluster.plan(Command::Test)).await;
        assert_eq!(
            matches!(summary.outcome, Outcome::Passed),
            passes,
            "{summary:?}"
        );
    }
}

#[tokio::test(start_paused = true)]
async fn block_runs_with_its_own_keys() {
    let steps = "{paced: [sleep 1s, sleep 2s], rest: 10s}";
    assert_planned(steps, "2 one after another, with pauses of 10s");
    let cluster = TestCluster::new(steps);
    let summary = cluster.run(cluster.plan(Command::Test)).await;
    assert_eq!(summary.steps[1].outcome, Outcome::Passed);
    assert_eq!(summary.steps[1].title, "paced: sleep 1s, sleep 2s");
    assert_eq!(summary.steps[1].duration.as_secs(), 23);
}

#[test]
fn block_keeps_its_keys_if_a_command_leaves_out_steps() {
    let cluster =
        TestCluster::new("{paced: [sleep 1s, converge a], rest: 7s}, {paced: [sleep 1s]}");
    let text = plan::render(&cluster.plan(Command::Converge));
    assert!(
        text.contains("pauses of 7s") && text.contains("2.2 converge a"),
        "{text}"
    );
    assert!(
        text.contains("left out: sleep 1s\n") && !text.contains("pauses of 1s"),
        "{text}"
    );
}
