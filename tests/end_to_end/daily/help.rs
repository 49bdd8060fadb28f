//! `kitchen help` knows the keys, and its examples pass the gate.

use banquet_core::matrix::Form;

use super::{GATE, case, cluster, edit};
use crate::support::{Project, needs};

const HEAD: &str = r#"driver: sandbox
provisioner:
  name: shell
  command: &start |
    : >"${KITCHEN_CHANGES:-/dev/null}"
    mkdir -p /srv/www /data /var/log/db
    mountpoint -q /data || mount -t tmpfs -o size=4m tmpfs /data
    echo ok >/srv/www/health
    echo ready to accept >>/var/log/db.log
    for port in 8080 5432; do
      pgrep -f "http.server $port" || nohup python3 -m http.server $port -d /srv/www >/dev/null 2>&1 &
    done
verifier: {name: shell, remote_exec: true, command: curl -fsS -m 10 localhost:8080/health}
suites:
- {name: db, start: *start, ready: {port: 8080}}
- {name: web1, start: *start, ready: {port: 8080}, verifier: {command: "curl -fsS -m 20 localhost:8080/health 'db:8080/health?[1-3]'"}}
- {name: web2, start: *start, ready: {port: 8080}}"#;

const FIRST_STEPS: &str =
    "- converge db web1 web2\n- wait all\n- {step: wait db, port: 5432}\n- verify all\n";

/// Their examples need more than these sandboxes have.
const NOT_RUN: [&str; 7] = [
    "clock",        // libfaketime
    "disk",         // a virtual disk
    "dns",          // a name server
    "fill-volumes", // Compose
    "reinstall",    // a BMC
    "sweep",        // an application that takes orders
    "workload",     // a client
];

const PARTS: usize = 4;

fn assert_examples_pass(part: usize) {
    let forms = Form::all()
        .filter(|form| (form.is_line() || form.is_key()) && !NOT_RUN.contains(&form.word));
    let mut failures = Vec::new();
    for form in forms.skip(part).step_by(PARTS) {
        let project = cluster(HEAD, &format!("{FIRST_STEPS}{}", form.example));
        if form.word == "create" {
            edit(&project, "- create web2", "- destroy web2\n  - create web2");
        }
        let ran = project
            .start(&format!("{GATE} --approve"))
            .wait_while_it_prints();
        if ran.code != Some(0) {
            failures.push(format!("{}\n{}", form.example, ran.transcript()));
        }
    }
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

#[needs("curl", "pgrep", "python3", "root", "sandbox")]
#[test]
fn examples_of_steps_pass_the_gate_1() {
    assert_examples_pass(0);
}

#[needs("curl", "pgrep", "python3", "root", "sandbox")]
#[test]
fn examples_of_steps_pass_the_gate_2() {
    assert_examples_pass(1);
}

#[needs("curl", "pgrep", "python3", "root", "sandbox")]
#[test]
fn examples_of_steps_pass_the_gate_3() {
    assert_examples_pass(2);
}

#[needs("curl", "pgrep", "python3", "root", "sandbox")]
#[test]
fn examples_of_steps_pass_the_gate_4() {
    assert_examples_pass(3);
}

#[needs("curl", "python3", "sandbox")]
#[test]
fn check_of_an_independent_survivor_passes() {
    let project = case("survivor-check");
    project.kitchen(GATE).succeeds();
}

#[needs("sandbox")]
#[test]
fn example_of_the_file_passes_the_gate() {
    let project = Project::new();
    let page = project.kitchen("help multisuites").succeeds().out;
    let example = page
        .split("\n\n")
        .find(|block| block.starts_with("    driver"))
        .unwrap();
    project
        .file("kitchen.yml", example)
        .kitchen(GATE)
        .succeeds();
}

#[test]
fn keys_and_the_gate_are_topics() {
    let project = Project::new();
    for (topic, text) in [
        ("gate", "weak pass"),
        ("keys", "  platforms: "),
        ("suites", "suites.count"),
        ("multisuites", "multisuites.extends"),
        ("ready", "suites.ready"),
        ("start", "suites.start"),
        ("systemd", "the driver docker"),
        ("retries", "every step"),
        ("ca_file", "PEM"),
        ("verifier shell", "remote_exec"),
    ] {
        project
            .kitchen(&format!("help {topic}"))
            .succeeds()
            .prints(text);
    }
    project
        .kitchen("help multisuite_")
        .exits(2)
        .complains("Did you mean");
}
