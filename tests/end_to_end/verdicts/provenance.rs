//! A record says what it has tested, and `report --merge` joins only shards of the same test.

use std::path::PathBuf;

use banquet_test_kit::{Project, needs};
use serde_json::{Value, json};

use super::history::{merge, shard};
use crate::serve::commit_all;

const FIRST: &str = "test --partition 1/2";
const SECOND: &str = "test --partition 2/2";

fn newest_run(project: &Project) -> Value {
    serde_json::from_str::<Value>(&project.kitchen("runs --json").out).unwrap()[0].take()
}

fn newest_record(project: &Project) -> PathBuf {
    newest_run(project)["record"].as_str().unwrap().into()
}

/// A shard whose configuration passes a gate.
fn real_shard(command: &str) -> Project {
    let project = Project::new().file(
        "kitchen.yml",
        "driver: exec\ntransport: exec\nplatforms: [{name: a}, {name: b}, {name: c}]\nsuites: [{name: db}]\n\
         multisuites: [{name: shop, steps: [sleep 1ms, {step: exec db, command: test 1 = 1}]}]\n",
    );
    project.kitchen(command).succeeds();
    project
}

#[test]
fn gates_partial_runs_and_weak_passes_are_listed() {
    let project = real_shard("test shop-a --gate");
    assert_eq!(newest_run(&project)["gate"], true);
    project.kitchen("report").prints("Tested: gate");
    project.kitchen("test shop-a --until 1").succeeds();
    assert_eq!(
        newest_run(&project)["tested"]["partial"],
        json!(["--until 1"])
    );
    project.write(
        "kitchen.yml",
        &project
            .read("kitchen.yml")
            .replace("test 1 = 1", "'false', allow_failure: true"),
    );
    project.kitchen("test shop-a").succeeds();
    assert_eq!(newest_run(&project)["weak"], true);
    project
        .kitchen("runs")
        .prints_in_order(&["passed, weak", "test, partial", "test, gate"]);
}

#[test]
fn gate_merges_only_with_gates() {
    let gate = real_shard("test --gate --partition 1/2");
    for (options, code) in [("--gate", 0), ("", 2), ("--until 1", 2)] {
        merge(
            &[&gate, &real_shard(&format!("{SECOND} {options}"))],
            "json",
        )
        .exits(code);
    }
}

#[test]
fn shard_with_other_kitchen_files_is_refused() {
    let (first, second) = (shard(&[]), shard(&[]));
    let config = first.read("kitchen.yml") + "# <%= Dir.pwd %>\n";
    first.write("kitchen.yml", &config);
    second.write(
        "kitchen.yml",
        &format!("\u{FEFF}{}", config.replace('\n', "\r\n")),
    );
    second.write("home/.kitchen/config.yml", "report: {keep_runs: 9}");
    first.kitchen(FIRST).succeeds();
    second.kitchen(SECOND).succeeds();
    merge(&[&first, &second], "json").succeeds();
    for (local, config) in [
        (None, config.replace("broken", "other")),
        (Some("verifier: {sleep: 0}"), config),
    ] {
        first.write("kitchen.yml", &config);
        local.inspect(|text| first.write("kitchen.local.yml", text));
        first.kitchen(FIRST).succeeds();
        merge(&[&first, &second], "json")
            .exits(2)
            .complains("digests");
    }
}

#[test]
fn local_files_may_differ_in_the_settings_of_an_agent() {
    let run = |command, local| {
        let project = shard(&[]).file("kitchen.local.yml", local);
        project.kitchen(command).succeeds();
        project
    };
    let plain = shard(&[FIRST]);
    for local in [
        "# nothing",
        "report: {keep_runs: 5}",
        "driver: {socket: /run/other}\ntransport: {username: ci}",
    ] {
        merge(&[&plain, &run(SECOND, local)], "json").succeeds();
    }
    let changed = run(SECOND, "driver: {image: other, memory: 1g}");
    merge(
        &[&run(FIRST, "driver: {memory: 2g, image: other}"), &changed],
        "json",
    )
    .succeeds();
    merge(&[&plain, &changed], "json")
        .exits(2)
        .complains("--allow-different-files");
    merge(&[&plain, &changed], "json --allow-different-files").succeeds();
}

#[test]
fn shard_of_another_build_is_refused() {
    let job = |command, id, attempt| {
        let project = shard(&[])
            .env("GITHUB_RUN_ID", id)
            .env("GITHUB_RUN_ATTEMPT", attempt);
        project.kitchen(command).succeeds();
        project
    };
    let (first, repeated) = (job(FIRST, "7", "1"), job(SECOND, "7", "2"));
    merge(&[&first, &repeated], "terminal")
        .succeeds()
        .prints("build 7");
    merge(&[&first, &job(SECOND, "6", "1")], "json")
        .exits(2)
        .complains("builds 7 and 6");
    let both = format!(
        "report --merge {} {}",
        first.path().display(),
        repeated.path().display()
    );
    let later = Project::new().env("GITHUB_RUN_ID", "8");
    later.kitchen(&both).exits(2).complains("this is build 8");
    later
        .env("GITHUB_WORKFLOW", "publish")
        .kitchen(&both)
        .succeeds()
        .complains("another pipeline");
}

#[needs("git")]
#[test]
fn shard_of_another_commit_is_refused() {
    let project = shard(&[]);
    commit_all(project.path());
    project.kitchen(FIRST).succeeds();
    let commit = commit_all(project.path());
    project.kitchen(SECOND).succeeds();
    assert_eq!(newest_run(&project)["tested"]["commit"], commit);
    merge(&[&project], "json").exits(2).complains("commits");
    project.kitchen(FIRST).succeeds();
    merge(&[&project], "json").succeeds();
}

#[test]
fn shards_are_found_wherever_they_lie_and_a_repetition_counts() {
    let project = shard(&["test --partition 3/3", FIRST]).file("broken", "");
    project.kitchen(SECOND).exits(10);
    project.kitchen("report --merge .kitchen/runs").exits(10);
    let (repeated, artifacts) = (shard(&[SECOND]), Project::new());
    for (agent, name) in [(&project, "one"), (&repeated, "two/ci")] {
        let directory = artifacts.path().join(name);
        std::fs::create_dir_all(&directory).unwrap();
        std::fs::rename(agent.path().join(".kitchen/runs"), directory.join("runs")).unwrap();
    }
    artifacts
        .kitchen("report --merge .")
        .succeeds()
        .prints("4 passed")
        .complains("2/2 was repeated");
}

#[test]
fn refused_job_does_not_pass_with_its_earlier_record() {
    let project = shard(&[FIRST, SECOND]);
    project.kitchen("report --merge .").succeeds();
    let named = format!("report --merge {}", newest_record(&project).display());
    project.write("kitchen.yml", "suites: [");
    for command in [FIRST, SECOND] {
        project.kitchen(command).exits(3);
        project
            .kitchen("report --merge .")
            .exits(20)
            .complains("has left no record");
    }
    project.kitchen(&named).complains("2/2 has left no record");
}

#[test]
fn record_of_another_command_is_no_test() {
    let project = shard(&["destroy --partition 1/1"]);
    let command = format!("report --merge {}", newest_record(&project).display());
    project.kitchen(&command).exits(2).complains("`destroy`");
    let missing = project.kitchen("report --merge nope").exits(20);
    assert!(!missing.out.contains("Run again"), "{}", missing.out);
}

#[test]
fn record_without_provenance_merges_with_a_warning() {
    let (first, second) = (shard(&[FIRST]), shard(&[SECOND]));
    let path = newest_record(&first);
    let record = std::fs::read_to_string(&path).unwrap();
    std::fs::write(path, record.replacen("\"tested\"", "\"other\"", 1)).unwrap();
    merge(&[&first, &second], "json")
        .succeeds()
        .complains("from an older kitchen");
}

#[test]
fn shard_of_another_project_is_no_repetition() {
    let broken = shard(&[])
        .file("broken", "")
        .file("kitchen.local.yml", "verifier: {sleep: 0}");
    broken.kitchen(FIRST).exits(10);
    merge(&[&broken, &shard(&[FIRST, SECOND])], "json")
        .exits(2)
        .complains("digests");
}

#[test]
fn weaker_test_does_not_replace_a_failure_of_its_build() {
    let project = shard(&[]).file("broken", "").env("KITCHEN_BUILD_ID", "1");
    project.kitchen("test --partition 1/1").exits(10);
    project.kitchen("test --partition 1/1 --until 1").succeeds();
    merge(&[&project], "json")
        .exits(2)
        .complains("`test --until 1`");
}
