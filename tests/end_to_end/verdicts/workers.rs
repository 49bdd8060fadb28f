//! Workers and services that go down, with real systemd, Compose and sandboxes.
#![cfg(target_os = "linux")]

use crate::support::{Project, needs};

const TEST: &str = "test --destroy=always";
const GATE: &str = "test --destroy=always --gate";

/// The converge gives each of `units` to `systemd-run --unit`.
fn with_units(units: &[&str], steps: &str) -> Project {
    let script: String = units
        .iter()
        .flat_map(|unit| ["systemd-run --unit ", unit, "\n"])
        .collect();
    let file = format!(
        "driver: {{name: docker, image: 'banquet/debian-systemd:1', systemd: true}}
lifecycle: {{post_create: [{{remote: systemd-run --unit at-boot false; sleep 0.5}}]}}
provisioner: {{name: shell, script: units.sh}}
platforms: [{{name: debian}}]
suites: [{{name: app}}]
multisuites: [{{name: shop, steps: [converge app, {steps}]}}]"
    );
    Project::new()
        .file("kitchen.yml", &file)
        .file("units.sh", &script)
}

#[needs("docker-systemd")]
#[test]
fn units_that_fail_or_restart_are_a_weak_pass() {
    let units = [
        "loops -p Restart=always sh -c 'sleep 3; exit 1'",
        "quits -p Restart=always sleep 3",
        "gives-up -p Restart=always sh -c 'exit 3'",
    ];
    let project = with_units(
        &units,
        "sleep 5s, {step: exec app, command: systemctl stop loops quits}",
    );
    project
        .kitchen(TEST)
        .exits(10)
        .prints("the unit loops.service of app failed with exit code 1 and restarted")
        .prints("the unit quits.service of app ended and restarted")
        .prints("the unit gives-up.service of app failed with exit code 3")
        .prints("3 warnings");
    project.kitchen("report --judge --gate").exits(10);
}

#[needs("docker-systemd")]
#[test]
fn neither_commands_nor_a_reboot_hide_a_crash_loop() {
    let units = ["worker -p Restart=always sh -c 'sleep 2; exit 1'"];
    with_units(
        &units,
        "{step: exec app, command: sleep 1, repeat: 7}, reboot app, {step: exec app, command: id}",
    )
    .kitchen(GATE)
    .exits(10)
    .prints("warning[member-down]");
}

#[needs("docker-systemd")]
#[test]
fn slow_journal_does_not_hide_a_crash_loop() {
    let units = ["worker -p Restart=always sh -c 'sleep 2; exit 1'"];
    let project = with_units(&units, "sleep 5s, {step: exec app, command: id}");
    let slow_journal = r#"
printf '#!/bin/sh\nsleep 17\nexec /usr/bin/journalctl "$@"\n' >/usr/local/bin/journalctl
chmod +x /usr/local/bin/journalctl
"#;
    project.write("units.sh", &(project.read("units.sh") + slow_journal));
    project
        .kitchen(GATE)
        .exits(10)
        .prints("warning[member-down]")
        .prints_no("not measured");
}

#[needs("docker-systemd")]
#[test]
fn jobs_and_planned_ends_of_units_pass_a_gate() {
    let units = [
        "job --no-block -p Type=oneshot sh -c 'sleep 2; exit 1'",
        "timed --on-active=2 --timer-property=AccuracySec=1ms false",
        "finishes sleep 2",
        "terminated -p Restart=always -p RestartSec=2 sleep 999",
        "killed -p Restart=always sleep 999",
        "stopped sh -c 'trap \"exit 1\" TERM; sleep 999 & wait'",
    ];
    let command = "systemctl kill terminated; systemctl kill -s KILL --kill-who=main killed; systemctl stop stopped";
    with_units(
        &units,
        &format!("sleep 4s, {{step: exec app, command: {command}}}, sleep 3s"),
    )
    .kitchen(GATE)
    .succeeds()
    .prints_no("the unit")
    .prints_no("not measured");
}

#[needs("compose")]
#[test]
fn service_that_quits_under_a_fault_is_not_a_job_unless_the_file_says_so() {
    let project = Project::copy_of("tests/data/observe/compose-worker-quits-under-a-fault");
    project
        .kitchen(TEST)
        .succeeds()
        .prints("worker exited with code 0");
    project.kitchen("report --judge --gate").exits(10);
    let file = project.read("kitchen.yml") + "  - {step: wait worker, exit_code: 0}\n";
    project.write("kitchen.yml", &file);
    project.kitchen(GATE).succeeds();
}

#[needs("curl", "sandbox")]
#[test]
fn accepted_restart_does_not_hide_a_later_crash() {
    Project::copy_of("tests/data/observe/accepted-restart-hides-a-later-crash")
        .kitchen(GATE)
        .exits(10)
        .prints("warning[member-down]");
}

#[needs("python3", "sandbox")]
#[test]
fn service_that_a_fault_leaves_down_is_named() {
    let file = "driver: sandbox
provisioner: {name: shell, command: 'python3 -m http.server 8080 >/dev/null 2>&1 &'}
platforms: [{name: host}]
suites: [{name: web}]
multisuites:
- name: shop
  steps: [converge web, {step: wait web, port: 8080}, {step: kill web, for: 1s}, {step: exec web, command: id}]";
    let project = Project::new().file("kitchen.yml", file);
    project
        .kitchen(GATE)
        .succeeds()
        .prints("web stopped listening on 8080, and that has outlasted the fault");
    project.write(
        "kitchen.yml",
        &file.replace("{name: web}", "{name: web, start: 'true'}"),
    );
    project
        .kitchen(GATE)
        .exits(10)
        .prints("is still down at the end");
}

#[needs("docker-systemd")]
#[test]
fn signal_without_an_end_excuses_only_the_first_death_of_its_unit() {
    let steps = "{step: kill app, process: sleep}, sleep 3s, {step: exec app, command: id}";
    with_units(&["worker -p Restart=always sleep 999"], steps)
        .kitchen(GATE)
        .succeeds();
    with_units(
        &["worker -p Restart=always sh -c 'mkdir /run/stale && exec sleep 999'"],
        steps,
    )
    .kitchen(GATE)
    .exits(10)
    .prints("warning[member-down]");
}

#[needs("docker-systemd")]
#[test]
fn command_excuses_a_crash_only_if_it_has_restarted_a_unit() {
    let units = [
        "worker -p Restart=always sh -c 'until rm /run/order; do sleep 0.1; done; exit 1'",
        "db -p Restart=always sleep 999",
    ];
    let steps = |first| {
        format!("sleep 2s, {{step: exec app, command: '{first}; touch /run/order; sleep 1'}}")
    };
    with_units(&units, &steps("true"))
        .kitchen(TEST)
        .exits(10)
        .prints("the unit worker.service of app failed with exit code 1");
    with_units(&units, &steps("systemctl restart db"))
        .kitchen(GATE)
        .succeeds();
}

#[needs("docker-systemd")]
#[test]
fn unit_that_quits_under_a_fault_fails() {
    let project = with_units(
        &[],
        "{step: pause app, for: 4s}, sleep 2s, {step: exec app, command: id}",
    );
    let script = "printf '[Service]\\nExecStart=sleep 3\\n[Install]\\nWantedBy=multi-user.target\\n' >/etc/systemd/system/worker.service
systemctl enable --now worker";
    project
        .file("units.sh", script)
        .kitchen(TEST)
        .exits(10)
        .prints("the unit worker.service of app ended under a fault, and is still down");
}
