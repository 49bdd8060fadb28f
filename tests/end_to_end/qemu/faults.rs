//! The faults that the fixture does not have, the rules of other drivers on a real kernel, and the guard.

use std::io::Write;
use std::net::{IpAddr, TcpListener};
use std::time::Duration;

use banquet_network::links;
use banquet_sdk::{Delay, Filter, Links};
use banquet_test_kit::repository;
use serde_json::json;

use super::{assert_nothing_is_left, output, pair, single};
use crate::support::{Project, needs};

#[track_caller]
fn step(project: &Project, step: &str) {
    project
        .kitchen(&format!("step pair-vm {}", shell_words::quote(step)))
        .succeeds();
}

#[needs("qemu")]
#[test]
fn the_tc_commands_of_other_drivers_work_on_a_kernel_with_netem() {
    let project = pair(&json!({"boot_cache": false}), "");
    project.kitchen("create").succeeds();
    let measure =
        std::fs::read_to_string(repository().join("fixtures/qemu-cluster/files/measure")).unwrap();
    let measure = shell_words::quote(&measure);
    output(&project, "a", &format!("printf %s {measure} >/measure"));
    let delay = Some(Delay {
        by: Duration::from_millis(200),
        jitter: Duration::ZERO,
    });
    for (delay, filter, property) in [
        (delay, None, "delayed"),
        (None, Some(Filter::Duplicate(50.0)), "duplicated"),
        (delay, Some(Filter::Reorder(50.0)), "reordered"),
        (None, Some(Filter::Corrupt(50.0)), "lossy"),
        (None, None, "healthy"),
    ] {
        let script = links::script(&Links {
            peers: vec![IpAddr::from([10, 78, 0, 11])],
            delay,
            filters: filter.into_iter().collect(),
            ..Links::default()
        });
        let command = format!(
            "sh -c {} && sh /measure {property} b",
            shell_words::quote(&script)
        );
        println!("{property}: {}", output(&project, "a", &command));
    }
}

#[needs("qemu")]
#[test]
fn power_faults_keep_what_they_should_and_other_faults_outlast_them() {
    let project = pair(&json!({"boot_cache": false}), "");
    project.kitchen("create").succeeds();
    let uptime = || {
        output(&project, "a", "cut -d. -f1 /proc/uptime")
            .parse::<u64>()
            .unwrap()
    };
    let before = uptime();
    step(&project, "pause a");
    project.kitchen("list --live").prints("1 of 2 live");
    std::thread::sleep(Duration::from_secs(6));
    step(&project, "resume a");
    assert!(
        uptime() >= before + 5,
        "the guest must see that time has passed"
    );

    let boot_id = "cat /proc/sys/kernel/random/boot_id";
    let first_boot = output(&project, "a", &format!("echo unsynced >/file; {boot_id}"));
    step(&project, "partition a | b");
    step(&project, "{step: clock a, by: 2h}");
    step(&project, "reboot a");
    let clock = |member| output(&project, member, "date +%s").parse::<u64>().unwrap();
    assert!((clock("a") - clock("b")).abs_diff(7200) < 600);
    assert_ne!(output(&project, "a", boot_id), first_boot);
    assert_eq!(
        output(&project, "a", "cat /file; ! ping -c 1 -W 2 b >/dev/null"),
        "unsynced"
    );
    step(&project, "heal");
    output(&project, "a", "ping -c 1 -W 10 b");
    project.kitchen("destroy").succeeds();
    assert_nothing_is_left(&project);
}

#[needs("qemu")]
#[test]
fn a_disk_is_slow_or_fails_until_it_is_healed() {
    let steps = r#"
{during: {step: disk a, iops: 5}, steps: [{step: exec a, command: 's=$(date +%s); dd if=/dev/vda of=/dev/null bs=4k count=25 iflag=direct && [ $(($(date +%s) - s)) -ge 4 ]'}]}
{during: {step: disk a, errors: writes}, steps: [{step: exec a, command: 'dd if=/dev/vda of=/dev/null bs=4k count=1 iflag=direct && ! dd if=/dev/zero of=/dev/vda bs=4k count=1 oflag=direct'}]}
{during: {step: disk a, errors: all}, steps: [{step: exec a, command: '! dd if=/dev/vda of=/dev/null bs=4k count=1 iflag=direct'}]}
{step: exec a, command: 'timeout 30 dd if=/dev/zero of=/dev/vda bs=4k count=500 oflag=direct'}
{step: disk a, errors: all}
reboot a
{step: exec a, command: 'dd if=/dev/vda of=/dev/null bs=4k count=1 iflag=direct'}
{step: disk a, rate: 1MB}
snapshot refused"#;
    let project = pair(&json!({"image": null, "boot_cache": false}), steps);
    project
        .kitchen("test")
        .exits(3)
        .complains("a snapshot of a-vm would include `disk a`");
}

#[needs("qemu")]
#[test]
fn fill_with_free_space_is_ineffective_if_root_writes() {
    let steps = "
{step: fill a, path: /srv, free: 1MB, for: 1ms}
{step: exec a, command: 'exec 3>/srv/data; setsid sleep 600 </dev/null >/dev/null 2>&1 &'}
{step: fill a, path: /srv, free: 1MB, for: 1ms}";
    let ran = pair(&json!({"boot_cache": false}), steps).kitchen("test");
    ran.exits(10)
        .prints("[fault-ineffective]: step 4: `fill a` on a-vm: root writes to /srv")
        .prints_no("[fault-ineffective]: step 2");
}

#[needs("qemu")]
#[test]
fn fill_also_stops_root_and_a_guest_that_switches_itself_off_is_not_waited_for() {
    let steps = "
{during: {step: fill a, path: /srv}, steps: [{step: exec a, command: 'dd if=/dev/zero of=/srv/x bs=1M count=1 conv=fsync', expect_failure: {contains: No space left}}]}
{step: exec a, command: 'dd if=/dev/zero of=/srv/x bs=1M count=1 conv=fsync'}
{step: exec a, command: 'poweroff -f', allow_failure: true}
{step: exec a, command: 'true'}";
    let project = pair(&json!({"boot_cache": false}), steps);
    project
        .kitchen("test")
        .exits(10)
        .complains("a-vm has switched itself off");
    project
        .kitchen("exec a-vm -c true")
        .exits(20)
        .complains("the machine is off");
}

#[needs("qemu", "curl")]
#[test]
fn the_workstation_reaches_ports_of_a_member_and_sees_its_outage() {
    let steps = r#"
{step: exec a, command: 'echo hello >/srv/index.html; httpd -p 8080 -h /srv'}
{step: run, command: 'curl -sf -m 60 http://{{peers.a.ports.8080}}/ | grep hello'}
{heartbeat: {http: 'http://a:8080/', count: 3, timeout: 30s}}
{heartbeat: {tcp: 'a:8080', from: b, count: 2, timeout: 30s}}
{heartbeat: {tcp: 'a:8081', from: b, count: 2, timeout: 30s}, expect_failure: true}
{heartbeat: {tcp: 'a:8081', count: 2, timeout: 30s}, expect_failure: true}
{during: pause a, steps: [{heartbeat: {tcp: 'a:8080', count: 2}, expect_failure: true}]}"#;
    let project = pair(&json!({"boot_cache": false}), steps);
    project
        .kitchen("test")
        .succeeds()
        .prints_in_order(&["Connection refused", "no answer within"]);
}

#[needs("qemu")]
#[test]
fn a_guest_reaches_only_the_allowed_port_of_the_workstation() {
    let [allowed, other] = [(); 2].map(|()| {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let port = listener.local_addr().unwrap().port();
        std::thread::spawn(move || {
            for stream in listener.incoming() {
                let _ = stream.unwrap().write_all(b"reached\n");
            }
        });
        port
    });
    let project = single(
        &json!({"boot_cache": false, "internet": {"allow": [format!("127.0.0.1:{allowed}")]}}),
    );
    project.kitchen("create").succeeds();
    let ask = |port| {
        output(
            &project,
            "a",
            &format!("sleep 2 | nc 10.78.0.1 {port} 2>&1 || :"),
        )
    };
    assert_eq!(ask(allowed), "reached");
    assert!(ask(other).contains("Connection refused"));
}

#[test]
fn other_drivers_refuse_the_fault_disk_and_a_users_own_fault_of_that_name_wins() {
    let config = "driver: dummy\nplatforms: [{name: p}]\nsuites: [{name: a}]\n\
                  multisuites: [{name: m, steps: [{step: disk a, for: 1ms KEYS}], accept_warnings: fault-not-observed}]\n";
    let with = |keys: &str, more: &str| {
        Project::new().file("kitchen.yml", &(config.replace("KEYS", keys) + more))
    };
    with(", iops: 5", "")
        .kitchen("test")
        .exits(3)
        .complains("driver dummy does not control the disk");
    with(", iops: 0", "")
        .kitchen("test")
        .exits(3)
        .complains("above 0");
    let project = with(
        "",
        "faults: {disk: {local: true, set: touch was-set, undo: 'true'}}",
    );
    project.kitchen("test").succeeds();
    assert!(project.has("was-set"));
}
