//! Silent kills, reports of a shutdown, new addresses and `recreate`.

use serde_json::json;

use super::{assert_nothing_is_left, output, pair};
use crate::support::needs;

#[needs("qemu")]
#[test]
fn a_silent_kill_leaves_a_connection_open_and_a_new_address_keeps_faults_and_snapshots() {
    let steps = r#"
{step: exec a, command: 'setsid sh -c "{ echo hello; sleep 9999; } | nc -l -p 7000" >/dev/null 2>&1 &'}
{step: wait a, command: 'netstat -ltn | grep :7000'}
{step: exec b, command: 'setsid sh -c "sleep 9999 | nc a 7000 >/received" >/dev/null 2>&1 &'}
{step: wait b, command: 'grep hello /received'}
snapshot before
{step: kill a, silent: true}
{step: exec b, command: '! ping -c 1 -W 2 a && netstat -tn | grep ":7000 .*ESTABLISHED"'}
partition a | b
{step: start a, new_address: true}
{step: exec b, command: '! ping -c 1 -W 2 10.78.0.12'}
heal
{step: wait a b, command: 'ping -c 1 a-vm | grep "from 10.78.0.12"'}
{step: exec b, command: '! ping -c 1 -W 2 10.78.0.10'}
snapshot after
restore before
{step: wait b, command: 'ping -c 1 a | grep "from 10.78.0.10"'}
restore after
{step: reboot b, new_address: true}
{step: wait a, command: 'ping -c 1 b | grep "from 10.78.0.13"'}
{heartbeat: {tcp: 'a:22', count: 2, timeout: 30s}}"#;
    let project = pair(&json!({"boot_cache": false}), steps);
    project.start("test").wait_while_it_prints().succeeds();
    assert_nothing_is_left(&project);
}

#[needs("qemu")]
#[test]
fn stop_says_whether_the_power_was_cut() {
    let project = pair(&json!({"boot_cache": false}), "");
    project.kitchen("create").succeeds();
    let run = |step| project.kitchen(&format!("step pair-vm '{{step: {step}, graceful: true}}'"));
    run("reboot a").succeeds().prints("after the power button");
    output(
        &project,
        "a",
        "trap '' TERM HUP; sleep 9999 >/dev/null 2>&1 &",
    );
    run("stop a")
        .exits(10)
        .complains("needed a power cut for sleep");

    // The request then goes to process 1, which ignores it.
    output(&project, "b", "touch /etc/inittab");
    let config = project.read("kitchen.yml");
    project.write(
        "kitchen.yml",
        &config.replacen('{', "{stop_timeout: 2, ", 1),
    );
    run("stop b").exits(10).complains("needed a power cut");
}

#[needs("qemu")]
#[test]
fn volumes_survive_recreate_and_take_part_in_snapshots_and_disk_faults() {
    let steps = r#"
{step: exec a, command: 'test -s /modules/order && touch /system /modules/kept && echo first >"/my data/file"'}
snapshot first
{step: exec a, command: 'echo second >"/my data/file"'}
partition a | b
recreate a
{step: exec a, command: 'test ! -e /system && test -e /modules/kept && grep second "/my data/file" && ! ping -c 1 -W 2 b'}
heal
{step: wait a, command: 'ping -c 1 b'}
restore first
{step: exec a, command: 'test -e /system && dd if="/my data/file" bs=4k iflag=direct && sync'}
{during: {step: disk a, errors: all}, steps: [{step: exec a, command: '! dd if="/my data/file" bs=4k iflag=direct'}]}
{step: kill a, for: 1ms}
{step: exec a, command: 'dd if="/my data/file" bs=4k iflag=direct | grep first'}"#;
    let project = pair(&json!({"volumes": ["/my data", "/modules"]}), steps);
    project.kitchen("create").succeeds();
    project
        .kitchen("package a-vm")
        .complains("cannot include the volumes");
    let ran = project.start("test").wait_while_it_prints().succeeds();
    ran.prints("continuing from a cached boot")
        .prints_no("is discarded");
    assert_nothing_is_left(&project);
}

#[needs("qemu")]
#[test]
fn an_interrupted_recreate_keeps_the_volumes_and_is_finished_by_start() {
    let project = pair(&json!({"boot_cache": false, "volumes": "/data"}), "");
    project.kitchen("create").succeeds();
    output(&project, "a", "touch /system /data/kept");
    let running = project.start("step pair-vm 'recreate a'");
    running
        .until("booting a new system disk")
        .signal("KILL")
        .wait();
    project.kitchen("step pair-vm 'start a'").succeeds();
    assert_eq!(
        output(&project, "a", "test ! -e /system && ls /data"),
        "kept"
    );
    project.kitchen("destroy").succeeds();
    assert_nothing_is_left(&project);
}
