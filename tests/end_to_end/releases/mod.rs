//! What each release stored still opens, and what was written for the last one still works. The data is in
//! `tests/releases/COMMIT`; `src/cli/args/released.rs` checks the command lines.
#![cfg(target_os = "linux")]

mod exploration;
mod stores;
mod upgrade;

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use banquet_test_kit::releases::restore_files;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::Value;

use crate::support::{Project, is_junit, needs};

/// The folder of a release.
struct Release {
    commit: String,
    path: PathBuf,
}

/// An entry of `outputs.json`.
#[derive(Deserialize)]
struct Output {
    arguments: String,
    exit_code: i32,
    /// Paths of JSON keys, separated by blanks.
    keys: String,
}

/// All releases. Each prints its name when its turn comes, for the output of a failed test.
fn releases() -> impl Iterator<Item = Release> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/releases");
    let entries = std::fs::read_dir(&root).expect("the releases");
    let names = entries.map(|it| {
        it.expect("an entry")
            .file_name()
            .to_string_lossy()
            .into_owned()
    });
    let commits: BTreeSet<String> = names
        .filter(|name| name.chars().all(|c| c.is_ascii_hexdigit()) && root.join(name).is_dir())
        .collect();
    assert!(commits.len() >= 2, "{commits:?}");
    commits.into_iter().rev().map(move |commit| {
        println!("release {commit}");
        let path = root.join(&commit);
        Release { commit, path }
    })
}

/// The only release whose commands, example file and plugins are recorded.
fn last_release() -> Release {
    let found = releases().find(|release| release.path.join("outputs.json").exists());
    found.expect("a release with outputs.json")
}

impl Release {
    fn read<T: DeserializeOwned>(&self, name: &str) -> T {
        let text = std::fs::read_to_string(self.path.join(name)).expect(name);
        serde_json::from_str(&text).expect(name)
    }

    /// Its project, without stored data.
    fn new_project(&self) -> Project {
        Project::copy_of(&format!("tests/releases/{}", self.commit))
    }

    /// Its project, with the `.kitchen` that it wrote.
    fn stored_project(&self) -> Project {
        let project = self.new_project();
        restore_files(&self.path.join(".kitchen"), &project, ".kitchen");
        project
    }

    /// Its `fixtures/plugins`.
    fn plugin_project(&self) -> Project {
        let project = Project::copy_of(&format!("tests/releases/{}/plugins", self.commit));
        // The released driver takes a process for ended while it calls `exec`, so keep its shell.
        let config = project.read("kitchen.yml");
        let config = config.replace(r#"--directory "$site""#, r#"--directory "$site" & wait"#);
        project.file("kitchen.yml", &config)
    }

    /// The ids of its runs of `good-p`, `bad-p` and `solo-p`.
    fn runs(&self) -> [String; 3] {
        let runs: Vec<Value> = self.read("runs.json");
        ["good-p", "bad-p", "solo-p"].map(|subject| {
            let run = runs.iter().find(|it| it.to_string().contains(subject));
            run.and_then(|it| it["run"].as_str()).expect(subject).into()
        })
    }
}

#[track_caller]
fn json(project: &Project, arguments: &str) -> Value {
    serde_json::from_str(&project.kitchen(arguments).succeeds().out).expect(arguments)
}

/// Adds the path of each key, as `tests/releases/add` computes it.
fn collect_keys(value: &Value, path: &str, keys: &mut BTreeSet<String>) {
    match value {
        Value::Array(items) => {
            for item in items {
                collect_keys(item, &format!("{path}[]"), keys);
            }
        }
        Value::Object(fields) => {
            let event = value["event"].as_str().map(|name| format!("({name})"));
            let event = event.unwrap_or_default();
            for (key, item) in fields {
                let path = format!("{path}{event}.{key}");
                collect_keys(item, &path, keys);
                keys.insert(path);
            }
        }
        _ => {}
    }
}

#[test]
fn commands_keep_their_exit_codes_and_json_keys() {
    let mut lost = Vec::new();
    let release = last_release();
    let project = release.new_project();
    for output in release.read::<Vec<Output>>("outputs.json") {
        let ran = project.kitchen(&output.arguments).exits(output.exit_code);
        let mut keys = BTreeSet::new();
        let values = serde_json::Deserializer::from_str(&ran.out).into_iter::<Value>();
        for value in values.map_while(Result::ok) {
            collect_keys(&value, "", &mut keys);
        }
        for key in output.keys.split_whitespace() {
            if !keys.contains(key) {
                lost.push(format!("{}: {key}", output.arguments));
            }
        }
    }
    assert!(lost.is_empty(), "lost keys:\n{}", lost.join("\n"));
}

#[test]
fn example_file_is_still_valid() {
    let project = last_release()
        .new_project()
        .env("KITCHEN_YAML", "kitchen.example.yml")
        // The `cwd` of one of its steps.
        .file("test/check", "");
    assert_eq!(project.problems_but_for_files(), Vec::<String>::new());
}

#[test]
fn stored_runs_keep_their_results() {
    for release in releases() {
        let now = json(&release.stored_project(), "runs --json");
        let results = |runs: &Value| -> Vec<(Value, Value)> {
            let runs = runs.as_array().expect("runs").iter();
            runs.map(|it| (it["run"].clone(), it["result"].clone()))
                .collect()
        };
        let then = results(&release.read("runs.json"));
        assert!(
            then.iter().any(|(_, result)| result == "failed"),
            "{then:?}"
        );
        assert_eq!(results(&now), then);
    }
}

#[test]
fn stored_runs_are_reported_in_every_format() {
    for release in releases() {
        let project = release.stored_project();
        let [good, bad, solo] = release.runs();
        for format in ["terminal", "junit", "json", "tap", "html"] {
            for (run, text) in [
                (&good, "good"),
                (&bad, "test -e fixed"),
                (&solo, "it answers 500"),
            ] {
                let arguments = format!("report {run} --format {format}");
                project
                    .kitchen(&arguments)
                    .succeeds()
                    .prints(text)
                    .is_quiet();
            }
        }
        for (run, has_failed) in [(&good, false), (&bad, true), (&solo, true)] {
            let junit = project.kitchen(&format!("report {run} --format junit")).out;
            assert_eq!(junit.contains("<failure"), has_failed, "{junit}");
        }
    }
}

#[needs("xmllint")]
#[test]
fn junit_reports_of_stored_runs_match_the_schema() {
    for release in releases() {
        let project = release.stored_project();
        for run in release.runs() {
            is_junit(&project.kitchen(&format!("report {run} --format junit")).out);
        }
    }
}

#[test]
fn stored_runs_give_times_for_partitions() {
    for release in releases() {
        let project = release.stored_project();
        let [good, ..] = release.runs();
        let report = json(&project, &format!("report {good} --format json"));
        // Its member was paused for 100 ms.
        assert!(
            report["subjects"][0]["seconds"].as_f64() >= Some(0.1),
            "{report}"
        );
        project.write("times.json", &report.to_string());
        project
            .kitchen("list --partition 1/1 --partition-times times.json")
            .succeeds()
            .prints("good-p");
    }
}

#[test]
fn a_stored_failure_is_resumed() {
    for release in releases() {
        let project = release.stored_project().file("fixed", "");
        project
            .kitchen("test --resume bad-p")
            .succeeds()
            .prints("start cache")
            .prints_no("Converging");
    }
}

#[test]
fn stored_states_are_listed_and_destroyed() {
    for release in releases() {
        let project = release.stored_project();
        let listed = json(&project, "list --json --instances web-p");
        assert_eq!(listed[0]["last_action"], "verify", "{listed}");
        project.kitchen("destroy").succeeds();
        assert!(!project.has(".kitchen/web-p.yml") && !project.has(".kitchen/disk-p.yml"));
    }
}

#[test]
fn stored_snapshots_are_listed_and_restored() {
    let mut restored = 0;
    for release in releases().filter(|it| it.path.join(".kitchen/snapshots").exists()) {
        let project = release.stored_project();
        project.kitchen("snapshot list").succeeds().prints("first");
        project.kitchen("restore disk-p first").succeeds();
        restored += 1;
    }
    assert!(restored > 0);
}

#[needs("python3", "make")]
#[test]
fn released_plugins_run_a_cluster() {
    let project = last_release().plugin_project();
    project.kitchen("doctor").succeeds();
    project
        .kitchen("test --destroy=always")
        .succeeds()
        .prints("ok: test_failover.Failover.test_web1_is_gone");
}

#[needs("python3", "make", "sandbox")]
#[test]
fn released_plugins_pass_the_conformance_suite() {
    let project = last_release().plugin_project();
    for name in ["process", "make", "pyunit"] {
        project
            .kitchen(&format!("plugin check {name}"))
            .succeeds()
            .prints(" 0 failed");
    }
}

/// A plugin of protocol 1.0, as driver or verifier. It refuses the methods that 1.0 does not have.
const OLD_PLUGIN: &str = r#"#!/bin/sh
while read -r line; do
    id=${line#*\"id\":} id=${id%%[,\}]*}
    method=${line#*\"method\":\"} method=${method%%\"*}
    case $method in
    initialize) result='{"protocol":"1.0","name":"old",
        "capabilities":{"transport":"dummy","methods":["driver/doctor","driver/package","verifier/examine"]},
        "examples":{"exempt":{"gossip makes nothing":"it reserves a machine"}}}' ;;
    driver/doctor) result='{"faults":[{"message":"the lab is closed","advice":"Open it."}]}' ;;
    verifier/examine) result='{"faults":[{"message":"the machine has no curl"}]}' ;;
    driver/package) result='{"path":"old.box"}' ;;
    driver/create) result='{"state":{"hostname":"lab"}}' ;;
    driver/status) result='{"status":"running"}' ;;
    driver/destroy | shutdown) result='{}' ;;
    *) exit 9 ;;
    esac
    echo '{"jsonrpc":"2.0","id":'$id',"result":'$result'}'
done
"#;

fn old_plugin_project() -> Project {
    let config = "driver: old\nverifier: old\nplatforms: [{name: p}]\nsuites: [{name: s}]\n";
    Project::new()
        .file("kitchen.yml", config)
        .script("kitchen-plugins/kitchen-driver-old", OLD_PLUGIN)
        .script("kitchen-plugins/kitchen-verifier-old", OLD_PLUGIN)
}

#[test]
fn fields_of_protocol_1_0_are_refused_with_their_new_names() {
    let project = old_plugin_project();
    project.kitchen("create").succeeds();
    let doctor = project.kitchen("doctor").exits(3).transcript();
    assert!(doctor.contains("Rename `faults` to `findings`"), "{doctor}");
    let package = project.kitchen("package").transcript();
    assert!(package.contains("Rename `path` to `image`"), "{package}");
}

#[test]
fn exemption_of_protocol_1_0_is_refused_with_its_new_name() {
    old_plugin_project()
        .kitchen("plugin check old --kind driver")
        .exits(1)
        .prints("rename the exemption `gossip makes nothing` to `gossip makes no machine`");
}

#[test]
fn short_expressions_have_values_in_steps_only() {
    let config = r#"
driver: exec
platforms: [{name: h}]
suites:
- name: a
  verifier: {name: shell, command: 'echo "SUITE {{platform}}"'}
multisuites:
- name: m
  steps:
  - {step: exec a, command: 'echo "EXEC {{cluster}} {{instance}} {{suite}} {{platform}} {{ suite }}"'}
  - {step: run, command: 'echo "RUN {{cluster}}"'}
  - verify a
  - {step: verify a, command: 'echo "STEP {{instance}}"'}
"#;
    Project::new()
        .file("kitchen.yml", config)
        .kitchen("test --destroy=always")
        .succeeds()
        .prints_in_order(&[
            "EXEC m-h a-h a h {{ suite }}",
            "RUN m-h",
            "SUITE {{platform}}",
            "STEP a-h",
        ]);
}
