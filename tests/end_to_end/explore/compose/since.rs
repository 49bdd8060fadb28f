//! `kitchen explore --since` and `kitchen accept`, as a pull request uses them.

use std::fs;
use std::os::unix::fs::PermissionsExt;

use serde_json::{Value, json};

use crate::compose::{ANCHORS, assert_nothing_is_left, free_port};
use crate::support::{Project, needs};

const SOUND: &str = "while :; do timeout 1 wget -qO- web; sleep 0.2; done\n";
const EXITS: &str = "while timeout 1 wget -qO- web; do sleep 0.2; done; exit 1\n";

/// Its first commit has the tag `base`. `worker` uses `web`, and nothing uses `other`.
fn project() -> Project {
    let port = free_port();
    let services = format!("{ANCHORS}services:
  web: {{<<: *base, init: true, command: httpd -f -h /www, ports: ['127.0.0.1:{port}:80'], volumes: ['./www:/www:ro'],
    healthcheck: {{test: wget -qO- 127.0.0.1, interval: 300ms}}}}
  worker: {{<<: *base, init: true, command: sh /worker/start, volumes: ['./worker:/worker:ro'],
    depends_on: {{web: {{condition: service_healthy}}}}}}
  other: {{<<: *idle, init: true}}");
    let settings = format!("explore: {{url: 'http://localhost:{port}/', rules: {{returns: 3s}}}}");
    let project = Project::new()
        .file("compose.yaml", &services)
        .file("kitchen.yml", &settings)
        .file("www/index.html", "hello\n")
        .file("worker/start", SOUND);
    let commit = "git init -q . && git add -A && \
        git -c user.name=Test -c user.email=test@example.com commit -qm base && git tag base";
    let status = project.other_command("sh").args(["-c", commit]).status();
    assert!(status.unwrap().success());
    project
}

#[needs("compose", "curl", "git")]
#[test]
fn nothing_starts_if_no_service_differs() {
    let project = project().file("README.md", "A shop\n");
    project
        .kitchen("explore --since base")
        .succeeds()
        .prints("No service differs from base")
        .prints_no("Starting");
    project
        .kitchen("explore --since bsae")
        .exits(3)
        .complains("bsae");
}

#[needs("compose", "curl", "git")]
#[test]
fn mode_of_a_file_is_a_change() {
    let project = project();
    let script = project.path().join("worker/start");
    fs::set_permissions(script, fs::Permissions::from_mode(0o755)).unwrap();
    let ran = project.kitchen("explore --since base --budget 1s");
    ran.prints("worker: code in /worker");
}

#[needs("compose", "curl", "git")]
#[test]
fn service_that_ends_at_each_start_is_the_suspect() {
    let start = format!("mkdir /state || {{ echo cannot parse /state; exit 1; }}\n{SOUND}");
    project()
        .file("worker/start", &start)
        .kitchen("explore --since base --fail-fast --experiment 'kill worker'")
        .exits(10)
        .prints("recovers/worker/torn-file (new)");
}

#[needs("compose", "curl", "git")]
#[test]
fn bug_of_a_changed_service_is_new_then_known_then_gone() {
    let project = project().file("worker/start", EXITS);
    let ran = project.kitchen("explore --since base --fail-fast --format json");
    let results: Value = serde_json::from_str(&ran.exits(10).out).unwrap();
    let (finding, since) = (&results["findings"][0], &results["since"]);
    assert_eq!(
        json!([finding["id"], finding["status"]]),
        json!(["recovers/worker/exit-with-server/web", "new"])
    );
    assert_eq!(
        json!([since["changes"], since["unchanged"]]),
        json!([{"worker": ["code in /worker"]}, ["other", "web"]])
    );
    let left_out = since["left_out"].as_array().unwrap();
    assert!(left_out.contains(&json!("kill other")) && !left_out.contains(&json!("kill web")));

    project
        .kitchen("accept")
        .succeeds()
        .prints("Accepted: ")
        .prints("  Id: ");
    // A build server has only what is committed.
    fs::remove_dir_all(project.path().join(".kitchen")).unwrap();
    project
        .kitchen("explore --since base --experiment 'kill web'")
        .succeeds()
        .prints("Findings: 0 new, 1 known, 0 gone");

    project.write("worker/start", SOUND);
    project
        .kitchen("explore --since base")
        .succeeds()
        .prints("Findings: 0 new, 0 known, 1 gone");
    project.kitchen("accept").prints("Gone, and removed: ");
    assert_nothing_is_left(&project);
}
