//! Faults on a service whose root has no capabilities.

use super::with_steps;
use crate::support::{Project, needs};

fn project(keys: &str, steps: &str) -> Project {
    let services = format!(
        "services:
  client: *idle
  web:
    <<: *base
    user: '10001:10001'
    cap_drop: [ALL]
    read_only: true
    security_opt: ['no-new-privileges:true']
    tmpfs: ['/data:size=8m,uid=10001,gid=10001,mode=0700']
    {keys}"
    );
    with_steps(&services, steps)
}

#[needs("compose")]
#[test]
fn processes_are_paused_and_killed_by_their_own_user() {
    let steps = "
        {step: wait web, port: 8080}
        {during: {step: pause web, process: httpd}, steps: [{step: exec web, command: 'grep ^State:.T /proc/[0-9]*/status'}]}
        {step: wait web, http: ':8080/group'}
        {step: kill web, process: httpd, signal: TERM}
        {step: wait web, http: ':8080/group'}
        heal
        {step: kill web, process: httpd}
        {step: wait web, http: ':8080/group'}";
    for command in [
        "sh -c 'while :; do httpd -f -p 8080 -h /etc; done'",
        "sh -c 'httpd -f -p 8080 -h /etc; exit 1'\n    restart: always",
        "httpd -f -p 8080 -h /etc\n    restart: always\n    init: true",
    ] {
        project(&format!("command: {command}"), steps)
            .kitchen("test")
            .succeeds()
            .prints_no("fault-ineffective");
    }
}

#[needs("compose", "nftables")]
#[test]
fn other_faults_need_no_capability() {
    let write = "step: exec web, command: 'head -c 100000 /dev/zero >/data/logs/new'";
    let ask = "step: exec client, command: 'timeout 1 wget -qO- web:8080/group'";
    let steps = format!(
        "{{step: exec web, command: mkdir /data/logs}}
        {{during: {{step: fill web, path: /data/logs}}, steps: [{{{write}, expect_failure: {{exit_code: 1}}}}]}}
        {{{write}}}
        {{during: {{step: stress web, cpu: 1, memory: 10MB}}, steps: [{{step: exec web, command: 'grep -x dd /proc/[0-9]*/comm'}}]}}
        {{step: exec web, command: '! grep -sx dd /proc/[0-9]*/comm | grep .'}}
        {{during: {{step: pause web, process: httpd}}, steps: [{{{ask}, expect_failure: {{exit_code: 143}}}}]}}
        {{during: partition web | client, steps: [{{{ask}, expect_failure: {{exit_code: 143}}}}]}}
        {{during: {{step: delay web, by: 2s}}, steps: [{{{ask}, expect_failure: {{exit_code: 143}}}}]}}
        {{step: dns web, for: 100ms}}
        {{step: pause web, for: 100ms}}
        {{step: kill web, silent: true, new_address: true, for: 100ms}}
        recreate web
        {{{ask}}}"
    );
    project("command: httpd -f -p 8080 -h /etc", &steps)
        .kitchen("test")
        .succeeds()
        .prints_no("fault-ineffective");
}

#[needs("compose", "docker-stores")]
#[test]
fn clock_of_a_read_only_container_needs_another_file() {
    let keys = "image: 'banquet/debian-stores:1'
    command: sh -c 'LD_PRELOAD=$$(ls /usr/lib/*/faketime/libfaketime.so.1) exec perl -e \"while (sleep 1) { open F, q(>/data/now); print F time; close F }\"'
    environment: {FAKETIME_NO_CACHE: 1, FILE}";
    let is_ahead = "test $(cat /data/now) -gt $(($(date +%s) + 3000))";
    let steps = format!(
        "{{step: wait web, file: /data/now}}
        {{during: {{step: clock web, by: 1h}}, steps: [{{step: wait web, command: '{is_ahead}'}}]}}
        {{step: wait web, command: '! {is_ahead}'}}"
    );
    let variable = "FAKETIME_TIMESTAMP_FILE: /dev/shm/faketimerc";
    project(&keys.replace("FILE}", &format!("{variable}}}")), &steps)
        .kitchen("test")
        .succeeds()
        .prints_no("fault-ineffective");
    project(&keys.replace(", FILE}", "}"), &steps)
        .kitchen("test --destroy=always")
        .exits(3)
        .complains("FAKETIME_TIMESTAMP_FILE=/dev/shm/faketimerc");
}

#[needs("compose")]
#[test]
fn plan_refuses_to_fill_the_disk_of_the_host() {
    let keys = "volumes: ['store:/store']\nvolumes: {store: }";
    for path in ["/var/lib", "/store"] {
        project(keys, &format!("{{step: fill web, path: {path}}}"))
            .kitchen("plan")
            .exits(3)
            .prints("is on a disk of the host");
    }
}
