//! What the kitchen asks a driver in another process.
#![cfg(unix)]

use crate::plugins::processes::says;
use crate::support::Project;

/// A driver that writes down what it is asked, and has the processes of its host.
const LISTENS: &str = r#"#!/bin/sh
read -r line
echo '{"jsonrpc": "2.0", "id": 0, "result": {"protocol": "1.0", "name": "lab", "capabilities": {"transport": "dummy", "methods": ["driver/lacks_inside"]}}}'
while read -r line; do
    printf '%s\n' "$line" >> asked
    id=${line#*\"id\":} id=${id%%,*} result={}
    case $line in *'"fault":{"kind":"signal"}'*) result='{"lacks": {"message": "they belong to the host"}}' ;; esac
    echo '{"jsonrpc": "2.0", "id": '$id', "result": '"$result}"
done
"#;

fn listening(more: &str) -> Project {
    let config = "driver: lab\nprovisioner: dummy\nverifier: dummy\nplatforms: [{name: here}]\nsuites: [{name: web}]\n";
    Project::new()
        .file("kitchen.yml", &format!("{config}{more}"))
        .script("kitchen-plugins/kitchen-driver-lab", LISTENS)
}

#[test]
fn without_any_state_a_driver_is_warned_that_a_machine_may_still_appear() {
    let project = listening("");
    for expected in ["true", "false"] {
        project.kitchen("destroy").succeeds();
        let asked = project.read("asked");
        let last = asked.lines().rfind(|it| it.contains("driver/destroy"));
        let field = format!("\"after_crash\":{expected}");
        assert!(last.is_some_and(|it| it.contains(&field)), "{asked}");
    }
}

#[test]
fn a_driver_refuses_a_fault_of_processes_in_the_plan() {
    let steps = "[converge web, {step: pause web, process: cron}]";
    let project = listening(&format!("multisuites: [{{name: c, steps: {steps}}}]"));
    says(&project.kitchen("test").exits(3), "they belong to the host");
    assert!(!project.read("asked").contains("driver/create"));
}
