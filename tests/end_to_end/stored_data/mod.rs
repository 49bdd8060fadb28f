//! Files in `.kitchen` that an older or a newer version wrote, and damaged records.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use serde_json::Value;

use crate::support::{Project, needs};

const REFUSAL: &str = "it has format 99, and the newest format that this kitchen knows is";

const CLUSTER: &str = "\
driver: dummy
provisioner: dummy
verifier: {name: dummy, cases: [{name: answers, status: passed}]}
platforms: [{name: p}]
suites: [{name: a}, {name: b}]
multisuites:
- name: shop
  steps:
  - converge a
  - converge b
  - {step: run, command: test ! -e broken}
  - verify a
";

/// A project with the `.kitchen` that release 20f5c1f left after three runs.
fn project_of_first_release() -> Project {
    let project = Project::copy_of("tests/end_to_end/stored_data/records-of-20f5c1f");
    fs::rename(
        project.path().join("stored"),
        project.path().join(".kitchen"),
    )
    .unwrap();
    let root = project.path().to_str().unwrap();
    let name = project.read(".kitchen/project").replace("@PROJECT@", root);
    project.write(".kitchen/project", &name);
    project
}

/// The content of each file below `directory`.
fn files_below(directory: &Path) -> BTreeMap<PathBuf, Vec<u8>> {
    let paths = banquet_test_kit::releases::files_below(directory).into_iter();
    paths
        .map(|path| (path.clone(), fs::read(path).unwrap()))
        .collect()
}

/// The path, from the project on, of the only file of this name in `.kitchen`.
fn stored_file(project: &Project, name: &str) -> String {
    let mut files = files_below(&project.path().join(".kitchen")).into_keys();
    let path = files.find(|path| path.ends_with(name)).unwrap();
    let path = path.strip_prefix(project.path()).unwrap();
    path.to_str().unwrap().to_owned()
}

/// Raises the version of a stored file to 99, and returns its new content.
fn make_newer(project: &Project, path: &str) -> String {
    let old = project.read(path);
    let version = regex::Regex::new(r#"(format: |"format":|"record":)\d+"#).unwrap();
    let new = version.replace(&old, "${1}99").into_owned();
    assert_ne!(new, old, "{path} has no version");
    project.write(path, &new);
    new
}

/// Asserts that the command names the file and both versions, however the message is wrapped.
fn assert_refusal(project: &Project, command: &str, path: &str, succeeds: bool) {
    let ran = project.command(command).output().unwrap();
    let text = String::from_utf8([ran.stdout, ran.stderr].concat()).unwrap();
    let squeezed = |text: &str| text.replace([' ', '\n', '│', '|'], "");
    let expected = squeezed(&format!("{path}: {REFUSAL}"));
    assert!(squeezed(&text).contains(&expected), "{command}: {text}");
    assert_eq!(ran.status.success(), succeeds, "{command}: {text}");
}

#[test]
fn records_of_the_first_release_open_and_stay_unchanged() {
    let project = project_of_first_release();
    let records = project.path().join(".kitchen/runs");
    let before = files_below(&records);
    let runs = project.kitchen("runs").succeeds().is_quiet();
    runs.prints_no("unfinished").prints("failed: 4 run");
    for (format, failure) in [
        ("terminal", "`test -e fixed`: exit code 1"),
        ("junit", "failures=\"1\""),
        ("tap", "\nnot ok "),
        ("json", "\"result\": \"failed\""),
        ("html", "exit code 1"),
    ] {
        let report = project.kitchen(&format!("report b8134765 -f {format}"));
        report.succeeds().is_quiet().prints(failure);
    }
    let times = "--partition-times .kitchen/runs/e12f8416-6f49-49c2-842d-7a26992b1f5d/verdict.json";
    project
        .kitchen(&format!("test good-p --partition 1/1 {times}"))
        .succeeds();
    let after = files_below(&records);
    assert!(
        before
            .iter()
            .all(|(path, old)| after.get(path) == Some(old))
    );
}

#[test]
fn failed_run_of_the_first_release_resumes_at_its_failure() {
    let project = project_of_first_release();
    project
        .kitchen("test --resume bad-p")
        .exits(10)
        .prints_no("Converging");
    project.write("fixed", "");
    project.kitchen("test --resume bad-p").succeeds();
}

/// The releases stored titles, and f80f04d also hashes of the `Debug` form of each step's settings.
/// If either changes, their runs cannot be resumed.
#[test]
fn every_kind_of_step_that_a_release_passed_is_skipped_by_resume() {
    for release in ["20f5c1f", "f80f04d"] {
        let project = Project::copy_of("tests/end_to_end/stored_data/resume").file("fixed", "");
        project.kitchen("create").succeeds();
        let record = project.read(&format!("{release}.yml"));
        project.write(".kitchen/clusters/shop-debian-121.yml", &record);
        let resumed = project.kitchen("test --resume").succeeds();
        let resumed = resumed.prints("Step 19 of 20").prints_no("Step 18 of 20");
        let transcript = resumed.transcript();
        assert!(
            transcript.contains("`--resume` cannot tell"),
            "{transcript}"
        );
    }
}

#[needs("sandbox")]
#[test]
fn sandbox_of_the_first_release_must_be_destroyed_and_created() {
    let config = "driver: sandbox\nplatforms: [{name: p}]\nsuites: [{name: a}]\n";
    let project = Project::new().file("kitchen.yml", config);
    project.kitchen("create").succeeds();
    let state = project.read(".kitchen/a-p.yml");
    project.write(".kitchen/a-p.yml", &state.replace("host_name: a-p\n", ""));
    let refused = project.kitchen("exec -c true").exits(20);
    refused.complains("Destroy and create it again");
    for command in ["destroy", "create", "exec -c true", "destroy"] {
        project.kitchen(command).succeeds();
    }
}

#[needs("python3")]
#[test]
fn newer_plugin_cache_is_named_and_not_overwritten() {
    let project = Project::new();
    project.kitchen("plugin new verifier port").succeeds();
    let config = "verifier: port\nplatforms: [{name: p}]\nsuites: [{name: a}]\n";
    project.write("kitchen.yml", config);
    project.kitchen("create").succeeds();
    let newer = make_newer(&project, ".kitchen/plugins.json");
    assert_refusal(&project, "destroy", ".kitchen/plugins.json", true);
    assert_eq!(project.read(".kitchen/plugins.json"), newer);
}

#[test]
fn newer_files_of_a_cluster_are_refused_and_left_alone() {
    let project = Project::new().file("kitchen.yml", CLUSTER);
    project.kitchen("test --destroy=never").succeeds();
    project.write(".kitchen/reuse/shop-p.json", r#"{"format":1}"#);
    for name in [
        "b-p.yml",
        "clusters/shop-p.yml",
        "resume.inputs",
        "reuse/shop-p.json",
    ] {
        let path = stored_file(&project, name);
        let (original, newer) = (project.read(&path), make_newer(&project, &path));
        for command in ["test", "test --resume", "converge a-p", "destroy"] {
            assert_refusal(&project, command, &path, false);
            project.kitchen(command).exits(3);
        }
        project.kitchen("list").succeeds();
        project.kitchen("gc --yes --all").succeeds();
        assert_eq!(project.read(&path), newer);
        assert!(project.has(".kitchen/a-p.yml"), "{name}");
        project.write(&path, &original);
    }
    project.kitchen("destroy").succeeds();
}

#[test]
fn newer_state_outside_of_the_configuration_is_named_and_kept() {
    let project = Project::new().file("kitchen.yml", CLUSTER);
    project.kitchen("create").succeeds();
    let newer = make_newer(&project, ".kitchen/b-p.yml");
    project.write(
        "kitchen.yml",
        "platforms: [{name: p}]\nsuites: [{name: c}]\n",
    );
    assert_refusal(&project, "gc --yes", ".kitchen/b-p.yml", true);
    assert_refusal(&project, "destroy", ".kitchen/b-p.yml", true);
    assert_eq!(project.read(".kitchen/b-p.yml"), newer);
    assert!(
        project.has(".kitchen/clusters/shop-p.yml"),
        "it has a member"
    );
}

#[test]
fn newer_snapshot_is_named_and_kept() {
    let project = Project::new().file("kitchen.yml", CLUSTER);
    project.kitchen("create").succeeds();
    let path = ".kitchen/snapshots/shop-p/0123456789abcdef/snapshot.json";
    let newer = r#"{"format":99,"name":"first","members":{}}"#;
    project.write(path, newer);
    assert_refusal(&project, "restore shop-p first", path, false);
    for command in ["snapshot list", "gc --yes --all", "destroy --snapshots"] {
        assert_refusal(&project, command, path, true);
    }
    assert_eq!(project.read(path), newer);
}

#[test]
fn newer_record_is_refused_and_listed_as_unreadable() {
    let project = Project::new().file("kitchen.yml", CLUSTER);
    project.kitchen("test").succeeds();
    let path = stored_file(&project, "events.ndjson");
    make_newer(&project, &path);
    assert_refusal(&project, "report -f junit", &path, false);
    assert_refusal(&project, "runs", &path, true);
    let runs = project.kitchen("runs --json").succeeds();
    let runs: Value = serde_json::from_str(&runs.out).unwrap();
    assert_eq!(runs[0]["result"], "unreadable");
}

#[test]
fn damaged_record_of_a_failure_never_gives_a_clean_report() {
    let project = Project::new()
        .file("kitchen.yml", CLUSTER)
        .file("broken", "");
    project.kitchen("test").exits(10);
    let path = stored_file(&project, "events.ndjson");
    let whole = project.read(&path);
    let report_with = |replacement: &str| {
        let is_failure = |line: &str| line.contains("\"outcome\":{\"failed\"");
        let lines = whole.lines();
        let lines = lines.map(|it| if is_failure(it) { replacement } else { it });
        project.write(&path, &Vec::from_iter(lines).join("\n"));
        project.kitchen("report -f junit")
    };
    for replacement in [
        "",
        "{\"at\":",
        r#"{"at":"2030-01-01T00:00:00Z","event":"moon_landed"}"#,
        r#"{"at":"2030-01-01T00:00:00Z","event":"step_finished"}"#,
    ] {
        let report = report_with(replacement).exits(20);
        report.prints_no("testsuite");
    }
    // The failure is still there.
    project.write(&path, &whole.replacen("\"action_started\"", "?", 1));
    let report = project.kitchen("report -f junit").succeeds();
    report.prints("failures=\"1\"").complains("incomplete");
    // Cut off before any subject began.
    project.write(&path, whole.lines().next().unwrap());
    let report = project.kitchen("report -f junit").succeeds();
    report.prints("errors=\"1\"");
}
