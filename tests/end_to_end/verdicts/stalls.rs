//! A frozen workstation never makes a healthy cluster fail its test.
#![cfg(target_os = "linux")]

use std::collections::BTreeMap;
use std::thread;
use std::time::Duration;

use banquet_system::procfs::{process_ids, stat_of};
use banquet_test_kit::find_processes;
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};

use crate::support::{Project, Ran, needs, project_id, send_signal};

const RUNS: u64 = 50;
const AT_ONCE: u64 = 5;
const STALL: Duration = Duration::from_secs(3);
const COMMAND: &str = "test --gate --destroy=always";

/// A stall is long enough to exceed each limit.
const HEALTHY: &str = r#"
driver: sandbox
provisioner: {name: shell, data_path: app, script: converge/web.sh}
platforms: [{name: host}]
suites: [{name: web, ready: {http: ":8080/", timeout: 3s}}]
multisuites:
- name: shop
  steps:
  - converge web
  - wait web
  - concurrent:
    - {step: exec web, command: sleep 0.2; sleep 0.2; touch /done, timeout: 3s}
    - {step: wait web, file: /done, timeout: 3s}
  - during:
      heartbeat: {http: "http://web:8080/", every: 100ms}
    steps: [{step: exec web, command: "timeout 2.5 sh -c 'sleep 0.3; sleep 0.3'"}]
  - during:
      heartbeat: {http: "http://web:8080/", every: 100ms, max_outage: 3s}
    steps: [sleep 200ms, {step: pause web, for: 700ms}, sleep 200ms]
  - during:
      workload:
        from: web
        max_outage: 2500ms
        command: |
          n=0
          until timeout 0.1 cat; do n=$((n + 1)); echo invoke 1 add k 1; echo ok 1 add k 1; done
          echo invoke 1 read k; echo ok 1 read k $n
      check: counter
    steps: [{step: exec web, command: sleep 0.5}]
"#;

fn healthy_project() -> Project {
    Project::copy_of("fixtures/heartbeat").file("kitchen.yml", HEALTHY)
}

/// The kitchen, the sandboxes of its project, and all that descends from them.
pub(super) fn find_all_processes(project: &Project, kitchen: u32) -> Vec<u32> {
    let sandboxes = find_processes(&format!("--project={}", project_id(project.path())));
    let mut found = vec![kitchen];
    found.extend(sandboxes.iter().map(|it| it.0));
    let mut others = Vec::from_iter(process_ids().filter_map(|id| Some((id, stat_of(id)?.parent))));
    while let Some(index) = others.iter().position(|(_, parent)| found.contains(parent)) {
        found.push(others.swap_remove(index).0);
    }
    found
}

/// Even seeds freeze only the kitchen.
fn run_with_stall(seed: u64, usual_length: Duration) -> Ran {
    let project = healthy_project();
    let running = project.start(COMMAND);
    thread::sleep(usual_length.mul_f64(StdRng::seed_from_u64(seed).random()));
    let frozen = match seed % 2 {
        0 => vec![running.id()],
        _ => find_all_processes(&project, running.id()),
    };
    send_signal("STOP", &frozen);
    thread::sleep(STALL);
    send_signal("CONT", &frozen);
    running.wait()
}

#[needs("time", "sandbox")]
#[test]
fn healthy_cluster_is_never_blamed_for_a_stall() {
    let length = healthy_project().kitchen(COMMAND).succeeds().took;
    let mut counts = BTreeMap::new();
    for first in (0..RUNS).step_by(AT_ONCE as usize) {
        thread::scope(|threads| {
            let start = |seed| (seed, threads.spawn(move || run_with_stall(seed, length)));
            for (seed, run) in Vec::from_iter((first..first + AT_ONCE).map(start)) {
                let ran = run.join().unwrap();
                assert!(
                    matches!(ran.code, Some(0 | 20 | 21)),
                    "seed {seed}: {}",
                    ran.transcript()
                );
                *counts.entry(ran.code).or_insert(0) += 1;
            }
        });
    }
    println!("runs by exit code: {counts:?}");
    assert!(counts.contains_key(&Some(21)), "no stall has hit a limit");
}
