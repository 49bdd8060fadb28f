//! `kitchen report --judge`, and the other readers of stored runs.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use banquet_test_kit::{Project, repository};
use serde_json::{Value, json};

/// Its first attempt fails, so only a gate refuses it.
const FLAKY: &str = "{step: run, command: 'test -e seen || { touch seen; false; }', retries: 1}";

fn with_steps(steps: &str) -> Project {
    let file = format!(
        "driver: dummy
provisioner: {{name: dummy}}
verifier: dummy
faults: {{jam: {{set: 'true', undo: 'true', local: true}}}}
platforms: [{{name: host}}]
suites: [{{name: web}}]
multisuites: [{{name: shop, steps: [converge web, {steps}]}}]"
    );
    Project::new().file("kitchen.yml", &file)
}

fn list(directory: &Path) -> Vec<PathBuf> {
    directory
        .read_dir()
        .unwrap()
        .map(|entry| entry.unwrap().path())
        .collect()
}

fn only_run(project: &Project) -> PathBuf {
    list(&project.path().join(".kitchen/runs"))
        .into_iter()
        .find(|path| path.is_dir())
        .unwrap()
}

/// Each folder is named after the warning codes that its runs must get, joined by `+`, or `none`.
#[test]
fn stored_runs_get_the_warnings_of_their_folder() {
    let folders = list(&repository().join("tests/data/stored-runs"));
    assert!(folders.len() > 1);
    for folder in folders {
        let name = folder.file_name().unwrap().to_str().unwrap();
        let expected: BTreeSet<_> = name.split('+').filter(|code| *code != "none").collect();
        for run in list(&folder) {
            let project = Project::new();
            project.copy_from(&run);
            let ran = project.kitchen("report --judge --format json .");
            let verdict: Value = serde_json::from_str(&ran.out).expect(&ran.err);
            let subjects = verdict["subjects"].as_array().unwrap();
            let warnings = subjects
                .iter()
                .filter_map(|subject| subject["warnings"].as_array())
                .flatten();
            let codes: BTreeSet<_> = warnings
                .map(|warning| warning["code"].as_str().unwrap())
                .collect();
            assert_eq!(codes, expected, "{}", run.display());
        }
    }
}

#[test]
fn pass_is_judged_as_a_gate_without_its_file_and_stays_unchanged() {
    let project = with_steps(FLAKY);
    project.kitchen("test").succeeds();
    let run = only_run(&project);
    project.kitchen("destroy").succeeds();
    std::fs::remove_file(project.path().join("kitchen.yml")).unwrap();
    let read_all = || {
        list(&run)
            .iter()
            .map(|file| std::fs::read(file).ok())
            .collect::<Vec<_>>()
    };
    let before = read_all();
    project.kitchen("report --judge").succeeds();
    let judged = project
        .kitchen("report --judge --gate -l debug")
        .exits(10)
        .prints("warning[flaky]");
    assert!(
        judged.err.contains("decided: a gate allows no weak"),
        "{}",
        judged.err
    );
    project
        .kitchen("report --judge --gate -f junit")
        .exits(10)
        .prints("failures=\"0\" errors=\"1\"");
    assert_eq!(read_all(), before);
}

#[test]
fn gate_stays_a_gate_and_a_failed_step_stays_failed() {
    let project = with_steps(FLAKY);
    project.kitchen("test --gate").exits(10);
    project.kitchen("report --judge").exits(10);
    project.kitchen("report --judge --no-gate").succeeds();
    let project = with_steps("{step: run, command: 'false'}");
    project.kitchen("test").exits(10);
    project.kitchen("report --judge --no-gate").exits(10);
}

#[test]
fn run_without_a_test_or_without_all_steps_passes_no_gate() {
    let project = with_steps("sleep 1ms");
    project.kitchen("test").succeeds();
    project
        .kitchen("report --judge --gate")
        .exits(10)
        .prints("no test was run");
    project.kitchen("test --until 1").succeeds();
    project.kitchen("report --judge --gate").exits(2);
}

#[test]
fn old_or_incomplete_timeline_is_refused() {
    let project = with_steps(FLAKY);
    project.kitchen("test").succeeds();
    let path = only_run(&project).join("timeline.jsonl");
    let whole = std::fs::read_to_string(&path).unwrap();
    let without = |text| {
        whole
            .split_inclusive('\n')
            .filter(|line| !line.contains(text))
            .collect()
    };
    for (timeline, code) in [
        (without("flaky"), 20),
        (without("judged"), 20),
        (whole.replace("\"kind\":\"fact\"", "\"kind\":\"later\""), 20),
        ("{\"timeline\":1}\n".into(), 2),
    ] {
        std::fs::write(&path, timeline).unwrap();
        let ran = project.kitchen("report --judge").exits(code);
        assert!(ran.err.contains("cannot be judged"), "{}", ran.err);
        project.kitchen("report").succeeds();
    }
}

#[test]
fn records_and_reports_have_the_word_of_each_step() {
    let project = with_steps(
        r#"{step: jam web, for: 1ms}, {name: '"action": x', probe: {command: 'true', count: 1}}"#,
    );
    project.kitchen("test").succeeds();
    let read = |name| std::fs::read_to_string(only_run(&project).join(name)).unwrap();
    assert!(read("events.ndjson").contains(r#""word":"probe","action":"probe""#));
    let reports = ["", "--judge", "--merge ."]
        .map(|option| project.kitchen(&format!("report -f json {option}")).out);
    for text in reports.into_iter().chain([read("verdict.json")]) {
        let verdict: Value = text.parse().unwrap();
        let parts = verdict["subjects"][0]["parts"].as_array().unwrap();
        let steps = parts.iter().filter(|part| part["step"].is_array());
        let words: Value = steps
            .map(|part| json!([part["action"], part["word"]]))
            .collect();
        assert_eq!(
            words,
            json!([
                ["converge", "converge"],
                ["fault", "jam"],
                ["probe", "probe"]
            ])
        );
    }
}

#[test]
fn merge_replaces_a_failure_only_by_a_run_of_the_failed_step() {
    for shard in ["", "--partition 1/1"] {
        let project = with_steps("verify web, {step: run, command: test -e fixed}, verify web");
        project.kitchen(&format!("test {shard}")).exits(10);
        for later in [
            "verify",
            "test --from 4 --destroy=never",
            "test --until 2 --destroy=never",
        ] {
            project.kitchen(&format!("{later} {shard}")).succeeds();
            project.kitchen("report --merge .").exits(10);
        }
        project.write("fixed", "");
        project
            .kitchen(&format!("test --resume {shard}"))
            .succeeds();
        project.kitchen("report --merge .").succeeds();
    }
}

#[test]
fn merge_does_not_lose_a_failure_to_a_smaller_selection() {
    for (shard, code) in [("", 10), ("--partition 1/1", 2)] {
        let project = with_steps("{step: run, command: 'test $KITCHEN_CLUSTER = shop-host'}");
        let file = project.read("kitchen.yml");
        project.write(
            "kitchen.yml",
            &file.replace("{name: host}", "{name: host}, {name: bad}"),
        );
        project.kitchen(&format!("test {shard}")).exits(10);
        project
            .kitchen(&format!("test shop-host {shard}"))
            .succeeds();
        project.kitchen("report --merge .").exits(code);
    }
}
