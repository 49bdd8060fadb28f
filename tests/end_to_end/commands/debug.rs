//! Looks inside, for users (`-l debug`, `diagnose --loader`) and for developers (`KITCHEN_LOG`).

use crate::support::Project;

fn project() -> Project {
    let text = "driver: exec\nplatforms: [{name: host}]\nsuites: [{name: a}]\n\
                verifier: {name: shell, command: 'true checked'}\n\
                provisioner: {name: shell, sudo: false, arguments: [\"it's-hush-1234\"], \
                environment: {DB_PASSWORD: \"it's-hush-1234\"}}\n";
    Project::new()
        .file("kitchen.yml", text)
        .file("bootstrap.sh", "true\n")
}

#[test]
fn debug_shows_commands_and_uploads_without_secrets() {
    let project = project();
    project
        .kitchen("test")
        .succeeds()
        .prints_no("run on the")
        .is_quiet();
    let lines = [
        "D      upload ",
        "D      run on the machine: ",
        "D      exit code 0",
        "D      run on the workstation: ",
    ];
    project
        .kitchen("test -l debug")
        .succeeds()
        .prints_in_order(&lines)
        .prints_no("hush-1234");
    let log = project.read(".kitchen/logs/a-host.log");
    assert!(
        log.contains("DEBUG -- a-host: run on the machine: ") && !log.contains("hush-1234"),
        "{log}"
    );
}

#[test]
fn traces_are_those_of_the_crates_that_are_named() {
    let project = project().env("KITCHEN_LOG", "banquet_core=debug");
    let ran = project
        .kitchen("test")
        .succeeds()
        .complains("checkpoint")
        .prints_no("invalid log level");
    assert!(!ran.err.contains("process ended"), "{}", ran.err);
}

#[test]
fn the_loader_shows_what_was_merged_before_old_forms_are_moved() {
    let project = Project::new()
        .file(
            "kitchen.yml",
            "driver_plugin: dummy\nplatforms: [{name: 12}]\nsuites: [{name: 1, run_list: [x]}]\n",
        )
        .file("kitchen.local.yml", "driver_config: {sleep: 0}\n");
    let ran = project.kitchen("diagnose --loader").succeeds();
    let tree: serde_json::Value = serde_saphyr::from_str(&ran.out).expect("YAML");
    let combined = &tree["loader"]["combined_config"]["raw_data"];
    let expected = serde_json::json!({
        "driver_plugin": "dummy", "platforms": [{"name": 12}],
        "suites": [{"name": 1, "run_list": ["x"]}], "driver_config": {"sleep": 0},
    });
    assert_eq!(combined, &expected);
    assert_eq!(tree["kitchen_version"], "4.1.0");
    assert!(tree["instances"]["1-12"].is_object());
}

#[test]
fn debug_traces_calls_and_the_verdict_without_secrets() {
    let project = project().file("kitchen.local.yml", "multisuites: [{name: m, accept_warnings: verifier-not-run, steps: [{step: exec a, command: \"echo \\\"invalid option it's-hush-1234\\\"; false\", expect_failure: true}]}]");
    let traces = project.kitchen("test -l debug").succeeds().err;
    for text in [
        "command on a-host took ",
        "process ",
        "invalid option",
        "decided: passed",
    ] {
        assert!(traces.contains(text), "{text}: {traces}");
    }
    assert!(!traces.contains("hush-1234"), "{traces}");
}
