//! Processes, disks, load and clocks.

use super::trio::{SANDBOX, TEST, trio};
use crate::commands::snapshots::DOCKER;
use crate::support::needs;

const SERVICE: &str = "process: 'tail -f', start: 'tail -f /dev/null >/dev/null 2>&1 & echo $! >/pid', ready: {command: 'grep -q tail /proc/$(cat /pid)/comm'}";

#[needs("docker-stores")]
#[test]
fn the_disk_and_the_clock_of_the_host_are_left_alone() {
    let steps = "
        {step: fill a, path: /data, free: 100KB}
        {step: exec a, command: '! head -c 200000 /dev/zero >/data/x'}
        {step: exec a, command: ln -s /var /data/link}
        {step: fill a, path: /data/link, allow_failure: true}
        {step: clock a, by: 1h, allow_failure: true}
        {step: exec c, command: 'runuser -u nobody -- env LD_PRELOAD=$(ls /usr/lib/*/faketime/libfaketime.so.1) sh -c \"touch /tmp/up; sleep 600\" >/dev/null 2>&1 &'}
        {step: wait c, file: /tmp/up}
        {step: clock c, by: 1h}
        {step: exec b, command: 'touch /then; ls /usr/lib/*/faketime/libfaketime.so.1 >/p; date +%s >/then; mv /p /etc/ld.so.preload'}
        {step: clock b, by: -2d}
        {step: exec b, command: 'test $(date +%s) -lt $(($(cat /then) - 86400))'}
        heal
        {chaos: {faults: [{fault: clock, by: -1h, strobe: 10ms}], members: b, min_in_service: 0, every: 10ms, for: 20ms}}
        {chaos: {faults: fill, path: /data, members: a, min_in_service: 0, every: 10ms, for: 20ms}}
        {step: exec b, command: 'test $(date +%s) -ge $(cat /then)'}
        {step: exec a, command: 'head -c 5000000 /dev/zero >/data/x'}";
    let top = "driver: {name: docker, image: 'banquet/debian-stores:1', pull: never, tmpfs: {/data: size=8m}}";
    trio(top, "", steps)
        .kitchen(TEST)
        .succeeds()
        .prints("/data/link is on a disk of the host")
        .prints("shares the clock of its host")
        .prints_in_order(&["Healed: clock b", "Healed: clock b", "Healed: fill a"]);
}

#[test]
fn what_cannot_be_set_is_refused_before_anything_runs() {
    trio("driver: exec", "", "stress a")
        .kitchen("test")
        .exits(3)
        .complains("the workstation itself");
    trio("driver: dummy", "", "{step: kill a, process: true}")
        .kitchen("test")
        .exits(3)
        .complains("has no `process`");
    trio("driver: dummy", "", "{step: corrupt a, percent: 5}")
        .kitchen("test")
        .exits(3)
        .complains("cannot delay");
    let docker = "driver: {name: docker, tmpfs: /data, run_options: --pid host}";
    for (step, why) in [
        ("{step: fill a, path: /database}", "disk of the host"),
        (
            "chaos: {faults: fill, path: /var, for: 1m}",
            "disk of the host",
        ),
        ("{step: kill a, process: db}", "processes of its host"),
    ] {
        trio(docker, "", step)
            .kitchen("test")
            .exits(3)
            .complains(why);
    }
    let project = trio(
        "driver: dummy\ntransport: dummy",
        "",
        "{workload: {command: x, from: a}, check: set}",
    );
    let config = project.read("kitchen.yml");
    project.write(
        "kitchen.yml",
        &config.replace("{name: p}", "{name: p, shell_type: powershell}"),
    );
    project
        .kitchen("plan")
        .exits(3)
        .prints("a workload cannot run on a-p");
}

#[needs("xmllint", "sandbox")]
#[test]
fn files_come_home_even_from_a_member_that_was_off() {
    let steps = "
        {step: exec a, command: 'mkdir /srv/log; echo why >/srv/log/db; echo early >/note'}
        {step: fetch a, path: /note}
        kill a
        {step: exec b, command: exit 1}";
    let project = trio(SANDBOX, "collect: /srv/log", steps);
    project
        .kitchen("test --destroy=always --junit j.xml --html h.html")
        .exits(10)
        .prints("`collect` of b-p");
    let junit = project.read("j.xml");
    crate::support::is_junit(&junit);
    let paths = junit
        .split("[[ATTACHMENT|")
        .skip(1)
        .filter_map(|it| it.split("]]").next());
    assert_eq!(
        Vec::from_iter(paths.map(|it| project.read(it))),
        ["early\n", "why\n"]
    );
    assert!(project.read("h.html").contains("<pre>why\n</pre>"));
}

#[needs("sandbox")]
#[test]
fn heal_starts_a_killed_process_if_the_kitchen_died_during_its_start() {
    let serve = "tail -f /dev/null >/dev/null 2>&1 &";
    let hang_once =
        "test -e /tried || { touch /tried; echo start hangs | tr a-z A-Z; exec sleep 600; }";
    let service = format!(
        "process: tail, start: '{hang_once}; {serve}', ready: {{command: 'grep -qsx tail /proc/*/comm'}}"
    );
    let steps = format!(
        "{{step: exec a, command: '{serve}'}}
        {{step: wait a, command: 'grep -qsx tail /proc/*/comm'}}
        {{step: kill a, process: true, for: 10ms}}"
    );
    let project = trio(SANDBOX, &service, &steps);
    project
        .start("test")
        .until("START HANGS")
        .signal("KILL")
        .wait();

    project.kitchen("heal").succeeds().prints("Healed: kill a");
    project
        .kitchen("exec a-p -c 'grep -qsx tail /proc/*/comm && ! ls /dev/kitchen-fault-*'")
        .succeeds();
}

#[needs("time", "sandbox")]
#[test]
fn fault_that_cannot_be_set_is_not_a_failed_test() {
    let top = format!(
        "{SANDBOX}\nfaults: {{jam: {{set: 'false', undo: 'true'}}, lost: {{set: no-such-tool, undo: 'true'}}}}"
    );
    for (step, code) in [
        ("{step: fill a, path: /srv}", 3),
        ("{step: fill a, path: /absent, expect_failure: true}", 3),
        ("{step: clock a, by: 1h}", 3),
        (
            "chaos: {faults: fill, path: /srv, min_in_service: 0, every: 10ms, for: 1s}",
            3,
        ),
        ("lost a", 3),
        ("jam a", 20),
        ("{step: jam a, expect_failure: true}", 20),
        ("{step: kill a, process: absent}", 10),
    ] {
        trio(&top, "", step).kitchen(TEST).exits(code);
    }
}

mod smoke {
    use super::*;

    #[needs("docker", "sandbox")]
    #[test]
    fn processes_are_paused_killed_and_started_again_while_the_machine_stays() {
        let steps = "
        reboot a
        {step: pause a, process: true}
        {step: exec a, command: 'grep stopped /proc/$(cat /pid)/status'}
        resume a
        {step: exec a, command: '! grep stopped /proc/$(cat /pid)/status && cp /pid /old'}
        {step: kill a, process: tail, signal: TERM}
        {step: exec a, command: '! grep tail /proc/$(cat /pid)/cmdline'}
        heal
        {step: exec a, command: '! cmp /pid /old'}
        {step: stress a, cpu: 1, memory: 30MB}
        {step: exec a, command: 'grep -sE \"VmRSS:.* (29|3.)... kB\" /proc/*/status | grep .'}
        heal a
        {step: wait a, command: '! grep -sx dd /proc/*/comm | grep .'}
        {step: kill b, process: 'sh|kitchen|init'}";
        for driver in ["sandbox", DOCKER] {
            trio(&format!("driver: {driver}"), SERVICE, steps)
                .kitchen(TEST)
                .exits(10)
                .complains("b-p: exit code 1: no process matches `sh|");
        }
    }
}
