//! A fault that does not act on its target says so.

use std::process::Command;

use super::trio::SANDBOX;
use crate::commands::snapshots::DOCKER;
use crate::support::{Project, needs};

const GATE: &str = "test --destroy=always --gate";
const WARNING: &str = "warning[fault-ineffective]";
const STORES: &str = "driver: {name: docker, image: 'banquet/debian-stores:1', pull: never}";
const PRELOAD: &str = "LD_PRELOAD=$(ls /usr/lib/*/faketime/libfaketime.so.1)";
const CHECK: &str = "{step: exec a, command: 'true'}";

/// A cluster of the member `a`.
fn project(top: &str, steps: &[&str]) -> Project {
    let steps = steps.join(", ");
    let config = format!(
        "{top}\nplatforms: [{{name: p}}]\nsuites: [{{name: a}}]\nmultisuites: [{{name: m, steps: [{steps}]}}]"
    );
    Project::new().file("kitchen.yml", &config)
}

fn exec(command: &str) -> String {
    format!("{{step: exec a, command: {command:?}}}")
}

/// Starts a server of another user after `env`, moves the clock, and compares the server's own date.
fn python_under_clock(environment: &str, comparison: &str) -> Project {
    let start = format!(
        "echo +0 >/tmp/.faketimerc; runuser -u nobody -- env {PRELOAD} {environment} python3 -m http.server >/dev/null 2>&1 &"
    );
    let check = format!(
        r#"said=$(bash -c 'exec 3<>/dev/tcp/127.0.0.1/8000; printf "HEAD / HTTP/1.0\r\n\r\n" >&3; sed -n "s/^Date: //p" <&3')
        test -n "$said" && test $(($(date -d "$said" +%s) - $(date +%s))) {comparison} 86400"#
    );
    project(
        STORES,
        &[
            &exec(&start),
            "{step: wait a, http: ':8000/'}",
            "{step: clock a, by: 48h}",
            &exec(&check),
        ],
    )
}

#[needs("docker-stores")]
#[test]
fn clock_passes_the_gate_if_the_service_follows_it() {
    python_under_clock("FAKETIME_NO_CACHE=1", "-gt")
        .kitchen(GATE)
        .succeeds();
}

#[needs("docker-stores")]
#[test]
fn clock_warns_if_only_a_wrapper_follows_it() {
    for (setting, reason) in [
        ("-u LD_PRELOAD", "runs without libfaketime"),
        ("FAKETIME=+0", "takes its time from the variable"),
        ("HOME=/tmp", "does not read the member's /etc/faketimerc"),
        (
            "-u FAKETIME_NO_CACHE FAKETIME_CACHE_DURATION=900",
            "sees each jump late",
        ),
    ] {
        let wrapper = format!(r#"FAKETIME_NO_CACHE=1 sh -c '"$@"; :' - env {setting}"#);
        python_under_clock(&wrapper, "-lt")
            .kitchen(GATE)
            .exits(10)
            .prints(&format!(
                "{WARNING}: step 3: `clock a` on a-p: `python3` {reason}"
            ));
    }
}

#[needs("docker-stores", "docker-etcd", "docker")]
#[test]
fn clock_fails_on_go_and_static_programs() {
    let library = Command::new("docker")
        .args(["run", "--rm", "--network=none", "banquet/debian-stores:1"])
        .args(["sh", "-c", "cat /usr/lib/*/faketime/libfaketime.so.1"])
        .output()
        .unwrap();
    assert!(library.status.success());
    let directory = tempfile::tempdir().unwrap();
    std::fs::write(directory.path().join("libfaketime.so.1"), library.stdout).unwrap();
    for (image, server, reason) in [
        (
            "debian-etcd",
            "etcd --data-dir /tmp/data",
            "`etcd` is a Go program",
        ),
        (
            "busybox",
            "httpd -f -p 2379",
            "`httpd` is linked statically",
        ),
    ] {
        let top = format!(
            "driver: {{name: docker, image: 'banquet/{image}:1', pull: never, volume: '{}:/opt:ro'}}",
            directory.path().display()
        );
        let start = format!(
            "LD_PRELOAD=/opt/libfaketime.so.1 FAKETIME_NO_CACHE=1 {server} >/dev/null 2>&1 &"
        );
        let wait = "{step: wait a, command: 'grep :094B /proc/net/tcp*'}";
        project(
            &top,
            &[&exec(&start), wait, "{step: clock a, by: 1h}", CHECK],
        )
        .kitchen("test --destroy=always")
        .exits(3)
        .complains(reason)
        .complains("`qemu`");
    }
}

#[needs("docker")]
#[test]
fn stress_must_last_until_its_end() {
    let (top, stress) = (
        format!("driver: {DOCKER}"),
        "{step: stress a, cpu: 2, memory: 20MB}",
    );
    project(&top, &[stress, CHECK, "heal", stress, CHECK])
        .kitchen(GATE)
        .succeeds();
    let kill = exec("killall -9 dd; while pidof dd; do sleep 0.1; done");
    project(&top, &[stress, &kill, "heal", stress, &kill])
        .kitchen(GATE)
        .exits(10)
        .prints("step 1: `stress a` on a-p: the process that held the memory was killed")
        .prints("step 4: `stress a` on a-p: the process that held the memory was killed");
}

#[needs("docker")]
#[test]
fn fill_must_take_space_and_keep_it() {
    let top = "driver: {name: docker, image: 'banquet/busybox:1', pull: never, \
               tmpfs: {/data: size=1m, /endless: size=0, /fixed: 'ro,size=4k'}}";
    let fill = "{step: fill a, path: /data}";
    project(top, &[fill, CHECK]).kitchen(GATE).succeeds();
    let steps = [
        "{step: fill a, path: /endless, allow_failure: true}",
        "{step: fill a, path: /fixed, allow_failure: true}",
        "{step: fill a, path: /data, free: 2MB, for: 1ms}",
        fill,
        "reboot a",
        CHECK,
    ];
    project(top, &steps)
        .kitchen(GATE)
        .exits(10)
        .prints("/endless has no size limit")
        .prints("cannot fill /fixed (Read-only")
        .prints("step 3: `fill a` on a-p: /data had no more than")
        .prints("step 4: `fill a` on a-p: the file that filled /data was removed");
}

#[needs("time", "sandbox")]
#[test]
fn ignored_signal_and_continued_process_are_weak_passes() {
    let steps = [
        &exec("nohup tail -f /dev/null >/dev/null 2>&1 & echo $! >/pid"),
        "{step: wait a, command: 'grep tail /proc/$(cat /pid)/comm'}",
        "{step: kill a, process: tail, signal: HUP, for: 1ms}",
        "{step: pause a, process: tail, for: 1ms}",
        "{step: pause a, process: tail}",
        &exec("kill -CONT $(cat /pid)"),
        "resume a",
        "{step: kill a, process: tail, signal: USR1}",
        CHECK,
    ];
    project(SANDBOX, &steps)
        .kitchen(GATE)
        .exits(10)
        .prints("step 3: `kill a (tail)` on a-p: the process ignores SIGHUP")
        .prints("step 5: `pause a (tail)` on a-p: a paused process was continued")
        .prints_no(&format!("{WARNING}: step 4"))
        .prints_no("SIGUSR1");
}

#[needs("docker")]
#[test]
fn first_process_ignores_a_signal_without_a_handler() {
    let top = "driver: {name: docker, image: 'banquet/busybox:1', pull: never, run_command: [sleep, '600']}";
    project(top, &["{step: kill a, process: true, signal: USR1}", CHECK])
        .kitchen(GATE)
        .exits(10)
        .prints("the process ignores SIGUSR1");
}

#[needs("docker")]
#[test]
fn dns_is_met_only_by_a_blocked_query() {
    let top = "driver: {name: docker, image: 'banquet/busybox:1', pull: never, dns: [127.0.0.9], dns_search: [.]}";
    for check in [
        &exec("ping -c 1 a"),
        "{step: exec a, command: 'false', expect_failure: {exit_code: 1}}",
    ] {
        project(top, &["dns a", check])
            .kitchen(GATE)
            .exits(10)
            .prints("`dns a` blocked no query");
    }
    let blocked = exec("! timeout 3 nslookup -type=a a 127.0.0.11");
    project(top, &["dns a", &blocked]).kitchen(GATE).succeeds();
}

#[needs("time", "sandbox")]
#[test]
fn workload_says_that_a_kill_kept_unsynced_writes() {
    let client =
        "echo invoke 1 add k 1; echo ok 1 add k 1; cat; echo invoke 1 read k; echo ok 1 read k 1";
    let run = |before: &str, beside: &str| {
        let block = format!(
            "{{during: {{workload: {{command: '{client}'}}, check: set}}, steps: [{beside}]}}"
        );
        let project = project(SANDBOX, &[before, &block]);
        let ran = project
            .kitchen("test --html h.html --junit j.xml")
            .succeeds();
        [
            ran.out.clone(),
            project.read("h.html"),
            project.read("j.xml"),
        ]
    };
    let [out, html, junit] = run(CHECK, "kill a, start a");
    assert!(out.contains("`kill a` keeps unsynced writes"), "{out}");
    assert!(html.contains("caption caveats"));
    assert!(junit.contains("keeps unsynced writes"), "{junit}");
    let [out, ..] = run("kill a, start a", "stop a, start a");
    assert!(!out.contains("unsynced"), "{out}");
}
