//! `kitchen runs --flaky` and `kitchen report --merge`.

use banquet_test_kit::Project;
use serde_json::{Value, json};

use crate::serve::shop;
use crate::support::{is_junit, needs};

#[test]
fn tests_are_listed_with_their_failure_rate_and_the_flaky_ones_first() {
    let project = shop(
        "{step: run, command: echo, name: steady}, \
         {step: run, command: test ! -e broken, name: unsteady}",
    );
    project
        .kitchen("runs --flaky")
        .succeeds()
        .complains("No recorded run has a test");
    for _ in 0..3 {
        project.kitchen("test").succeeds();
    }
    project.write("broken", "");
    project.kitchen("test").exits(10);
    let listed = project.kitchen("runs --flaky").succeeds();
    listed.prints_in_order(&["unsteady", "25%", "flaky", "steady", "0%", "stable"]);
    let tests: Value = serde_json::from_str(&project.kitchen("runs --flaky --json").out).unwrap();
    let figures = ["runs", "failed", "failure_rate"].map(|key| tests[0][key].clone());
    assert_eq!(figures, [json!(4), json!(1), json!(0.25)]);
    assert!(tests[0]["median_seconds"].is_number());
}

#[test]
fn every_kind_of_step_can_be_flaky() {
    let project = shop("converge db, outage db, heal, {step: run, command: echo}");
    let config = project.read("kitchen.yml")
        + "faults: {outage: {local: true, set: test ! -e broken, undo: echo}}\n";
    project.write("kitchen.yml", &config);
    project.kitchen("test").succeeds();
    project.write("broken", "");
    project.kitchen("test").exits(20);
    project.write(
        "kitchen.yml",
        &config.replace(
            "provisioner: dummy",
            "provisioner: {name: dummy, fail: true}",
        ),
    );
    project.kitchen("test").exits(11);
    let tests: Vec<Value> =
        serde_json::from_str(&project.kitchen("runs --flaky --json").out).unwrap();
    for name in ["converge db", "outage db"] {
        assert!(
            tests
                .iter()
                .any(|it| it["name"] == name && it["stability"] == "flaky"),
            "{name}: {tests:#?}"
        );
    }
}

/// A project with one cluster on each of four platforms, after `commands`.
pub(super) fn shard(commands: &[&str]) -> Project {
    let project = shop("{step: run, command: test ! -e broken}");
    let platforms = "[{name: a}, {name: b}, {name: c}, {name: d}]";
    project.write(
        "kitchen.yml",
        &project
            .read("kitchen.yml")
            .replace("[{name: host}]", platforms),
    );
    for command in commands {
        project.kitchen(command).succeeds();
    }
    project
}

pub(super) fn merge(shards: &[&Project], format: &str) -> banquet_test_kit::Ran {
    let paths: Vec<_> = shards
        .iter()
        .map(|it| it.path().display().to_string())
        .collect();
    Project::new().kitchen(&format!("report -f {format} --merge {}", paths.join(" ")))
}

#[needs("xmllint")]
#[test]
fn shards_make_one_report_and_a_missing_one_fails_it() {
    let first = shard(&[
        "test --partition 1/2",
        "test shop-a",
        "create --partition 1/2",
    ]);
    let second = shard(&["test --partition 2/2"]);
    let report: Value =
        serde_json::from_str(&merge(&[&first, &second], "json").succeeds().out).unwrap();
    assert_eq!(
        (&report["result"], &report["tests"]["passed"]),
        (&json!("passed"), &json!(4))
    );
    merge(&[&first, &second], "html")
        .succeeds()
        .prints("All 4 passed");

    let junit = merge(&[&first], "junit")
        .exits(20)
        .complains("missing shard: 2/2");
    is_junit(&junit.prints("missing shard: 2/2").out);
    merge(&[&first, &second, &Project::new()], "tap")
        .exits(20)
        .prints("not ok");
    merge(&[&first, &first], "json")
        .exits(2)
        .complains("is named twice");
    let other = shard(&["test --partition 2/2 shop-a"]);
    merge(&[&first, &other], "json").exits(2);

    second.write("broken", "");
    second.kitchen("test --partition 2/2").exits(10);
    merge(&[&first, &second], "terminal").exits(10);
}

#[test]
fn merge_of_anything_but_records_says_what_it_needs() {
    let project = shard(&["test --partition 1/1 --junit out/junit.xml --html out/report.html"]);
    project.write("out/empty", "");
    for path in ["out/junit.xml", "out/report.html", "out/empty", "out"] {
        project
            .kitchen(&format!("report --merge {path}"))
            .exits(if path == "out" { 20 } else { 2 })
            .complains(".kitchen/runs");
    }
}

#[test]
fn a_shard_that_was_killed_fails_the_report() {
    let (first, second) = (
        shard(&["test --partition 1/2"]),
        shard(&["test --partition 2/2"]),
    );
    let runs: Value = serde_json::from_str(&second.kitchen("runs --json").out).unwrap();
    let path = runs[0]["record"].as_str().unwrap();
    let record = std::fs::read_to_string(path).unwrap();
    std::fs::write(path, &record[..record.find("\"step_finished\"").unwrap()]).unwrap();
    merge(&[&first, &second], "json")
        .exits(20)
        .complains("has no end");
}

#[test]
fn partial_tests_and_records_without_a_partition_are_merged_with_a_warning() {
    let partial = shard(&["test --until 1 --partition 1/1"]);
    merge(&[&partial], "terminal")
        .succeeds()
        .complains("shop-a has left out some of its steps");
    let (first, second) = (shard(&["test shop-a"]), shard(&["test shop-b"]));
    merge(&[&first, &second], "terminal")
        .succeeds()
        .complains("would not be noticed");
}
