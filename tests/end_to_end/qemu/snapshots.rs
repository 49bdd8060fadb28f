//! Snapshots with memory.

use serde_json::json;

use super::{assert_nothing_is_left, output, pair, with_config};
use crate::support::needs;

/// A connection between the members and a file in memory, which only memory can bring back.
const START: &str = "mount -t tmpfs tmp /run; echo saved >/run/file; mkfifo /run/pipe; \
                     setsid sh -c 'nc b 7000 <>/run/pipe' >/dev/null 2>&1 & sleep 1";

#[needs("qemu")]
#[test]
fn a_restore_brings_back_processes_and_connections_also_from_an_archive() {
    let project = pair(&json!({"boot_cache": false}), "");
    project.kitchen("create").succeeds();
    output(
        &project,
        "b",
        "setsid sh -c 'sleep 9999 | nc -l -p 7000 >/received' >/dev/null 2>&1 & sleep 1",
    );
    output(&project, "a", START);
    project.kitchen("snapshot create first").succeeds();
    output(&project, "a", "echo changed >/run/file; killall nc");
    project.kitchen("snapshot save first first.tar").succeeds();
    project.kitchen("destroy --snapshots").succeeds();
    assert_nothing_is_left(&project);

    let other = pair(&json!({"boot_cache": false}), "");
    other
        .kitchen(&format!(
            "snapshot load {}/first.tar",
            project.path().display()
        ))
        .succeeds();
    other.kitchen("restore first").succeeds();
    let before = std::time::UNIX_EPOCH.elapsed().unwrap().as_secs();
    let guest: u64 = output(&other, "a", "date +%s").parse().unwrap();
    assert!(
        guest + 3 >= before,
        "the clock is {} s behind",
        before - guest
    );
    assert_eq!(
        output(
            &other,
            "a",
            "timeout 20 sh -c 'echo again >/run/pipe'; cat /run/file"
        ),
        "saved"
    );
    output(
        &other,
        "b",
        "timeout 20 sh -c 'until grep again /received; do sleep 0.2; done'",
    );
}

#[needs("qemu")]
#[test]
fn members_that_are_paused_or_off_are_saved_and_run_after_the_restore() {
    let steps = "
{step: exec a, command: 'mount -t tmpfs tmp /run; touch /run/in-memory'}
{step: exec b, command: 'touch /on-disk'}
pause a
stop b
snapshot first
snapshot second
restore second
{step: exec a, command: 'test -e /run/in-memory && ping -c 1 -W 10 b'}
{step: exec b, command: 'test -e /on-disk'}";
    let project = pair(&json!({"boot_cache": false}), steps);
    project.kitchen("test").succeeds();
    assert_nothing_is_left(&project);
}

#[needs("qemu")]
#[test]
fn reuse_continues_the_running_service_and_does_not_start_it_again() {
    let rest = "
platforms: [{name: vm}]
suites:
- name: a
  provisioner: {command: 'httpd -p 8080 -h /srv; pidof httpd >/pid'}
  start: touch /started
multisuites:
- name: m
  steps:
  - converge a
  - {step: exec a, command: 'test ! -e /started && test $(pidof httpd) = $(cat /pid)', expect: {exit_code: 0}}";
    let project = with_config(&json!({"boot_cache": false}), rest);
    project.kitchen("test --reuse").succeeds();
    project
        .kitchen("test --reuse")
        .succeeds()
        .prints("reusing all up to")
        .prints_no("booting");
}
