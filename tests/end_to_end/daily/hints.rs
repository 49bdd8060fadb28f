//! One hint is enough, and no key is dropped in silence.

use super::{GATE, case, cluster, edit};
use crate::support::{Project, needs};

const HEAD: &str =
    "driver: exec\nprovisioner: {name: shell, command: 'true'}\nsuites: [{name: web}, {name: db}]";

fn hints(project: &Project) -> Vec<String> {
    let report: serde_json::Value =
        serde_json::from_str(&project.kitchen("validate --json").out).unwrap();
    let problems = report["problems"].as_array().unwrap();
    problems
        .iter()
        .map(|problem| problem["help"].as_str().unwrap_or_default().to_owned())
        .collect()
}

#[track_caller]
fn assert_only_hint(project: &Project, text: &str) {
    let hints = hints(project);
    assert!(
        matches!(&hints[..], [hint] if hint.contains(text)),
        "{text} in {hints:?}"
    );
}

#[test]
fn env_of_a_step_means_environment() {
    let project = case("env-hint-leads-to-the-driver");
    assert_only_hint(&project, "`environment`");
    edit(&project, "env:", "environment:");
    project.kitchen("validate --strict").succeeds();
}

#[test]
fn compose_as_a_driver_gets_one_error() {
    let text = "driver: {name: compose, file: stack.yml}\nmultisuites: [{name: stack, steps: [verify web]}]";
    assert_only_hint(
        &Project::new().file("kitchen.yml", text),
        "`compose: stack.yml`",
    );
}

#[test]
fn first_commands_lead_to_init_and_test() {
    let project = Project::new();
    project.kitchen("run").complains("`kitchen test`");
    assert_only_hint(&project, "`kitchen init --cluster`");
    assert_only_hint(
        &project.file("compose.yaml", ""),
        "`kitchen init --compose`",
    );
}

#[test]
fn hint_for_a_step_keeps_its_values_or_proposes_none() {
    for (step, hint) in [
        ("{drop: web, percent: 90}", "{step: drop web, percent: 90}"),
        ("kill web: {for: 5s}", "{step: kill web, for: \"5s\"}"),
        (
            "{run: make, timeout: 5}",
            "{step: run, timeout: 5, command: \"make\"}",
        ),
        (
            "{step: wait web, command: ls, expect: {contains: a}}",
            "| grep -q TEXT",
        ),
        ("converge", "`converge all`"),
        (
            "{step: wait web, http: 'https://web/', insecure: true}",
            "`http: {url: …, insecure: …}`",
        ),
        (
            "heartbeat: {http: 'http://web/', count: 1, status: 204}",
            "`http: {url: …, status: …}`",
        ),
        ("heal: web", "`- heal web`"),
        ("delay: 5s", "kitchen help delay"),
        ("sleep: {minutes: 5}", "kitchen help sleep"),
        ("partition: web db", "kitchen help partition"),
        ("{step: converge web, serial: 1}", "rolling"),
        (
            "{step: converge web, ready: {port: 80}}",
            "a key of a suite",
        ),
        ("{step: wait web, ports: [80]}", "`port: NUMBER`"),
        (
            "during: {heartbeat: {exec: ls}, steps: [sleep 1]}",
            "Indent `steps:` less",
        ),
        (
            "{steps: [sleep 1], concurrent: true}",
            "takes the steps themselves",
        ),
    ] {
        assert_only_hint(
            &cluster(HEAD, &format!("- converge web db\n- {step}")),
            hint,
        );
    }
}

#[test]
fn hint_for_a_key_names_its_place_or_its_plugin() {
    for (key, hint) in [
        ("gate: true", "`kitchen:`"),
        ("verifier: pytest", "testinfra"),
        ("verifier: {remote_exec: true}", "has no `name`"),
        ("lifecycle: [{post_create: ls}]", "{post_create: [COMMAND]}"),
    ] {
        assert_only_hint(&cluster(&format!("{HEAD}\n{key}"), "- converge all"), hint);
    }
}

#[test]
fn idle_keys_are_named_without_failing_a_gate_that_passed() {
    let keys = "kitchen: {strict: true}
lifecycle: {post_create: [{local: 'true', remote: 'false'}, {remote: 'true', cwd: /, exclude: [host]}]}";
    cluster(
        &format!("{HEAD}\n{keys}"),
        "- {step: exec all, command: 'true', retry_wait: 1}",
    )
    .kitchen(GATE)
    .succeeds()
    .complains("`--strict`")
    .complains("`remote` has no effect")
    .complains("`cwd` has no effect")
    .complains("`excludes`")
    .complains("`retry_wait` has no effect");
}

#[test]
fn exclusion_that_includes_overrules_is_named() {
    let text = "driver: exec
platforms: [{name: debian-11}, {name: debian-12}]
suites: [{name: web, SUITE}]
lifecycle: {post_create: [{local: 'true', HOOK}]}
multisuites: [{name: app, steps: [{step: exec web, command: 'true', STEP}], CLUSTER}]";
    let places = ["SUITE", "HOOK", "STEP", "CLUSTER"];
    for place in places {
        let project = |filter: &str| {
            let text = places
                .iter()
                .fold(text.replace(place, filter), |text, other| {
                    text.replace(other, "")
                });
            Project::new().file("kitchen.yml", &text)
        };
        let overruled = project("includes: /debian/, excludes: debian-11");
        assert_only_hint(&overruled, "Remove `excludes`");
        overruled.kitchen("validate --strict").succeeds();
        let consistent = project("includes: debian-12, excludes: debian-11");
        assert!(!hints(&consistent).concat().contains("Remove `excludes`"));
    }
}

#[test]
fn unknown_kind_of_system_is_named() {
    let text =
        "driver: exec\nsuites: [{name: web}]\nplatforms: [{name: host, shell_type: powershel}]";
    assert_only_hint(&Project::new().file("kitchen.yml", text), "`powershell`");
}

#[needs("sandbox")]
#[test]
fn command_that_reads_data_is_told_how_to_get_it() {
    let head = "driver: sandbox\nprovisioner: {name: shell, command: cat /tmp/kitchen/data/page}\nsuites: [{name: web}]";
    let project = cluster(head, "- converge web").file("data/page", "hello");
    project
        .kitchen("converge")
        .exits(11)
        .prints("`data_path: data`");
    edit(&project, "name: shell,", "name: shell, data_path: data,");
    project
        .kitchen("converge")
        .succeeds()
        .prints_no("data_path");
}
