//! Spellings of durations, sizes and other values, with the plugins of the build.

use crate::support::{Project, needs};

fn project(text: &str) -> Project {
    let head = "platforms: [{name: host}]\nsuites: [{name: db}]\n";
    Project::new().file("kitchen.yml", &format!("{head}{text}"))
}

#[cfg(target_os = "linux")]
#[test]
fn spellings_with_one_meaning_are_valid() {
    let text = "
driver: {name: sandbox, stop_timeout: 5 seconds, internet: 'false'}
verifier: {name: shell, command: x, timeout: 30s, remote_exec: 'true', returns: ['0', 1]}
multisuites:
- name: app
  steps:
  - {step: exec db, command: x, timeout: 5 s}
  - {step: exec db, command: x, timeout: 5 seconds}
  - {step: exec db, command: x, timeout: 2min}
  - sleep 500MS
  - {step: stress db, memory: 512MiB}
  - {step: kill db, process: x, signal: SIGTERM}
  - {step: wait db, port: '5432'}
  - {step: exec db, command: 'false', expect_failure: 'true'}
  - verify db
";
    project(text).kitchen("validate").succeeds();
}

#[cfg(target_os = "linux")]
#[test]
fn misread_numbers_fail_a_strict_validation() {
    let text = "
driver: {name: sandbox, stop_timeout: 020}
multisuites:
- name: app
  steps:
  - step: exec db
    command: 'true'
    timeout: 0:30
  - step: exec db
    command: 'true'
    timeout: 1,5
  - {step: exec db, command: 'true', timeout: 010}
";
    let project = project(text);
    project.kitchen("validate").succeeds();
    let strict = project.kitchen("validate --strict").exits(3);
    strict.prints_in_order(&[
        "`020` in `stop_timeout` is read as 16 seconds",
        "`0:30` in `timeout` is read as 1800 seconds (30m)",
        "`1,5` in `timeout` is read as 15 seconds",
        "`010` in `timeout` is read as 8 seconds",
    ]);
}

#[test]
fn the_longest_durations_do_not_overflow_in_a_run() {
    let text = "
kitchen: {step_timeout: 1e12, destroy_timeout: 1e12}
driver: dummy
transport: dummy
provisioner: dummy
verifier: {name: shell, command: 'true', timeout: 1e12}
multisuites:
- name: app
  steps:
  - {step: converge db, timeout: 1e12}
  - {step: wait db, command: 'true', timeout: 1e12, interval: 1e12}
  - {heartbeat: {exec: 'true', count: 1, timeout: 1e12, max_outage: 1e12}}
  - verify db
";
    project(text).kitchen("test").succeeds();
}

#[needs("python3")]
#[test]
fn a_plugin_in_another_process_gets_values_without_quotes() {
    let plugin = r#"#!/usr/bin/env python3
import json, sys

TYPES = {"port": "integer", "tls": "boolean", "tag": "string"}
for line in sys.stdin:
    request, result = json.loads(line), {}
    if request["method"] == "initialize":
        schema = {"properties": {key: {"type": name} for key, name in TYPES.items()}}
        result = {"protocol": request["params"]["protocol"], "name": "echo", "schema": schema}
    elif request["method"] == "verifier/verify":
        with open("settings.json", "w") as file:
            json.dump(request["params"]["context"]["settings"], file)
        result = {"cases": [{"name": "echo", "status": "passed"}]}
    print(json.dumps({"jsonrpc": "2.0", "id": request["id"], "result": result}), flush=True)
"#;
    let text = "transport: dummy\nprovisioner: dummy\n\
        verifier: {name: echo, port: '5432', tls: 'yes', tag: '7'}";
    let project = project(text).script("kitchen-plugins/kitchen-verifier-echo", plugin);
    project.kitchen("test").succeeds();
    let expected = r#"{"port": 5432, "tls": true, "tag": "7"}"#;
    assert_eq!(project.read("settings.json"), expected);
}
