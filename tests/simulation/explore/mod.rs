//! `kitchen explore` on a sound cluster, in which each test plants a bug.

mod diagnosis;
mod findings;
mod resume;
mod rules;
mod search;
mod work;

use banquet_core::explore::{Exploration, Finding};
use banquet_core::run::Cause;

use crate::harness::Simulation;

const SOUND: &str = "
driver: {name: power-simulation, measure: true}
suites:
- {name: client}
- {name: lb}
- {name: app1, ready: {port: 80}}
- {name: app2, ready: {port: 80}}
- {name: db, start: 'test -e /data/rows || service stop'}
multisuites:
- name: m
  steps:
  - {step: exec db, command: touch /data/rows}
  - {step: exec app1 app2, command: service proxies 1 db}
  - {step: exec lb, command: service proxies 2 app1 app2}
  - {step: exec client, command: 'true'}
  - kill db
explore: {check: sleep 0.4; curl lb, from: client, SETTINGS}
";

/// The sound text, and the one with the bug.
type Bug = (&'static str, &'static str);

const OLD_ADDRESS: Bug = ("proxies 1 db", "needs db");
const NO_VOLUME: Bug = ("/data/rows", "/var/rows");
const NO_RESTART: Bug = (
    "test -e /data/rows || service stop",
    "false || service stop",
);
const NO_FAILOVER: Bug = ("proxies 2 app", "proxies 1 app");
const IGNORES_TERM: Bug = (
    "touch /data/rows",
    "touch /data/ignores-term; touch /data/rows",
);

const SLOW_START: Bug = (
    "test -e /data/rows || service stop",
    "service stop; later 40 service start",
);

fn project(settings: &str, bugs: &[(&str, &str)]) -> Simulation {
    let mut sim = Simulation::default();
    sim.project(&SOUND.replace("SETTINGS", settings));
    for (sound, planted) in bugs {
        sim.edit(sound, planted);
    }
    sim
}

fn describe(findings: &[Finding]) -> Vec<String> {
    let describe_one = |finding: &Finding| {
        let members = finding.members.join(" ");
        format!("{} {} {members}", finding.rule, finding.fault)
    };
    findings.iter().map(describe_one).collect()
}

fn names(results: &Exploration) -> Vec<&str> {
    results
        .experiments
        .iter()
        .map(|trial| trial.name.as_str())
        .collect()
}

/// Returns the reproducer, which must fail with the bug and pass without it.
#[track_caller]
fn assert_found(bug: Bug, only: &str, expected: &str) -> String {
    let mut sim = project(
        &format!("fail_fast: true, damage_after: 30s, only: {only}"),
        &[bug],
    );
    let results = sim.explore(|_| {});
    assert_eq!(
        describe(&results.findings),
        [expected],
        "{:?}",
        results.error
    );
    assert_eq!(results.cause(), Some(Cause::Verify));
    let path = &results.findings[0].reproducer;
    sim.kitchen(&format!("test --file {path}")).exits(10);
    sim.edit(bug.1, bug.0)
        .kitchen(&format!("test --gate --file {path}"))
        .succeeds();
    sim.files().read(path)
}

/// `app` uses two more backends, and runs `command` in its setup.
fn project_with_backends(command: &str) -> Simulation {
    let settings = "fail_fast: true, only: [db, cache, queue], replicas: {app: [app1, app2]}";
    let mut sim = project(&format!("{settings}, damage_after: 30s, budget: 8m"), &[]);
    sim.edit(
        "- {name: lb}",
        "- {name: lb}\n- {name: cache}\n- {name: queue}",
    )
    .edit("exec client,", "exec client cache queue,")
    .edit(
        "command: service proxies 1 db}",
        &format!("command: 'service proxies 1 db; curl cache; curl queue; {command}'}}"),
    );
    sim
}
