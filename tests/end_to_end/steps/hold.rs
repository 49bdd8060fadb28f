//! `kitchen test --hold` with other processes, a terminal and signals. `tests/simulation` has its rules.
#![cfg(target_os = "linux")]

use std::net::TcpStream;

use crate::support::{Project, needs};

const HOLDING: &str = "To go on and clean up";
const IN_DURING: &str = "{during: kill db, steps: [{step: run, command: 'false'}]}";

fn failing(step: &str) -> Project {
    let text = format!(
        "driver: {{name: dummy, address: 127.0.0.9, journal: journal}}
transport: {{name: dummy, ports: [8080]}}
platforms: [{{name: host}}]
suites: [{{name: db}}, {{name: web}}]
multisuites:
- name: app
  steps:
  - converge db web
  - {{step: run, command: 'echo {{{{peers.web.ports.8080}}}} >address'}}
  - {step}
"
    );
    Project::new().file("kitchen.yml", &text)
}

fn is_healed(project: &Project) -> bool {
    project.read("journal").contains("start db-host")
}

#[test]
fn other_commands_look_around_and_heal_ends_the_hold() {
    let project = failing(IN_DURING);
    let running = project.start("test --hold --quiet").until(HOLDING);
    let address = project.read("address").trim().to_owned();
    TcpStream::connect(&address).unwrap();
    project
        .kitchen("exec web-host -c true")
        .succeeds()
        .complains("`kill db`");
    project.kitchen("logs app-host").succeeds();
    project
        .kitchen("converge")
        .complains("`kitchen heal app-host` lets it go on");
    assert!(!is_healed(&project));

    project.kitchen("heal").succeeds();
    assert!(is_healed(&project));
    running
        .wait()
        .exits(10)
        .complains(&format!("{address} leads to port 8080 of web"));
    project.kitchen("report").prints("FAILED");
}

#[test]
fn fault_that_a_test_has_requested_stays_too() {
    let project = failing("{step: run, command: 'kitchen step app-host kill db; false'}");
    let running = project.start("test --hold").until(HOLDING);
    assert!(!is_healed(&project));
    running
        .signal("TERM")
        .wait()
        .exits(10)
        .complains("`kill db` on db-host");
    assert!(is_healed(&project));
}

#[test]
fn hold_ends_at_its_limit_and_leaves_nothing_in_the_record() {
    let project = failing(IN_DURING);
    project
        .kitchen("test --hold 200ms --format json")
        .exits(10)
        .complains("The time of the hold is over");
    assert!(is_healed(&project));
    project.kitchen("report -f html").prints_no("Holding");
}

#[needs("terminal")]
#[test]
fn enter_ends_the_hold_unless_it_was_typed_ahead() {
    let project = failing(IN_DURING);
    let running = project.terminal("test --hold").types("\n");
    let running = running.until("press Enter");
    project.kitchen("exec web-host -c true").succeeds();
    assert!(!is_healed(&project));
    running.types("\n").wait().exits(10);
    assert!(is_healed(&project));
}

#[test]
fn hold_is_refused_where_it_cannot_wait() {
    let project = failing(IN_DURING);
    for options in ["--hold --shrink", "--hold --mutate", "--hold=0s"] {
        project
            .kitchen(&format!("test {options}"))
            .exits(2)
            .complains("--hold");
    }
}
