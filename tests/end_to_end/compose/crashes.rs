//! `kill` with a `process` that is the main process of a service.

use super::{assert_nothing_is_left, with_steps};
use crate::support::{Project, needs, without_route};

const SERVICES: &str = "
x-web: &web
  <<: *base
  command: sh -c 'echo >>/starts; echo start $$(wc -l </starts); exec httpd -f -h /etc'
  healthcheck: {test: 'netstat -ltn | grep -q :80', interval: 1s}
services:
  client: *idle";

fn with_web(keys: &str, steps: &str) -> Project {
    with_steps(&format!("{SERVICES}\n  web: {{<<: *web, {keys}}}"), steps)
}

const NEEDS_CLIENT: &str = "restart: on-failure, depends_on: [client], stop_grace_period: 1s, command: \"sh -c 'timeout 3 ping -c1 -W1 client && echo reached && exec httpd -f; echo gave up; exit 1'\"";
const RESTARTED: &str = "and its restart policy has started it again";
const UNDER_PARTITION: &str = "
    partition web | client
    {step: kill web, process: httpd}
    {step: exec client, command: ping -c1 -W1 web, expect_failure: {exit_code: 1}}
    {step: wait web, log: {matches: start 2}}
    heal
    {step: kill web, process: true, for: 100ms}
    {step: exec client, command: wget -qO- http://web/passwd}";

fn assert_policy_reacts(project: &Project) {
    let ran = project.kitchen("test --gate -l debug").succeeds();
    ran.prints("ended with exit code 137")
        .prints(RESTARTED)
        .prints("start 3");
    assert_nothing_is_left(project);
}

#[needs("compose")]
#[test]
fn policy_restarts_process_1_and_the_child_of_an_init() {
    for keys in ["restart: always", "restart: 'on-failure:5', init: true"] {
        assert_policy_reacts(&with_web(keys, UNDER_PARTITION));
    }
}

/// The kitchen may not signal the process of another user itself.
#[needs("compose", "root")]
#[test]
fn helper_crashes_the_main_process() {
    let steps = "{step: kill web, process: sleep}\nwait web";
    let services = "services: {web: {<<: *idle, user: '1234', cap_drop: [ALL], restart: always}}";
    let project = without_route(with_steps(services, steps), "");
    project.kitchen("test").succeeds().prints(RESTARTED);
    assert_policy_reacts(&without_route(
        with_web("restart: always", UNDER_PARTITION),
        "",
    ));
}

#[needs("compose")]
#[test]
fn wrapper_ends_with_its_child() {
    let keys = "restart: on-failure, command: \"sh -c 'sleep 999 & httpd -f; exit 7'\"";
    let project = with_web(keys, "{step: kill web, process: httpd}\nwait web");
    project
        .kitchen("test --gate")
        .succeeds()
        .prints("exit code 7")
        .prints(RESTARTED);
}

#[needs("compose")]
#[test]
fn service_without_a_policy_is_down_until_the_fault_ends() {
    let steps = "
        {step: kill web, process: true}
        {step: exec client, command: ping -c1 -W1 web, expect_failure: {exit_code: 1}}
        heal
        {during: {step: kill web, process: httpd}, steps: [wait client]}
        {chaos: {faults: [{fault: kill, process: true}], members: [web], min_in_service: 0, every: 1s, for: 3s, seed: 1}}
        wait web";
    let project = with_web("restart: 'no'", steps);
    project
        .kitchen("test --destroy=never")
        .succeeds()
        .prints("it stays down")
        .prints_no("member-down");
    project
        .kitchen("step main '{step: kill web, process: true}'")
        .succeeds();
    project
        .kitchen("step main '{step: wait web, timeout: 2s}'")
        .exits(10);
    project.kitchen("step main 'start web'").succeeds();
    project
        .kitchen("step main '{step: wait web, http: /passwd}'")
        .succeeds();
}

#[needs("compose")]
#[test]
fn service_that_cannot_recover_fails_the_next_check() {
    let keys = "restart: always, command: \"sh -c 'mkdir /lock && exec httpd -f'\"";
    let project = with_web(
        keys,
        "{step: kill web, process: httpd}\n{step: wait web, timeout: 3s}",
    );
    project
        .kitchen("test --destroy=always")
        .exits(10)
        .prints(RESTARTED)
        .complains("wait web");
}

#[needs("compose")]
#[test]
fn policy_hides_no_exit_after_the_recovery() {
    // The exit comes well after the two seconds in which it could be a reaction to the kill.
    let steps = "
            {step: kill web, process: httpd}
            wait web
            {step: exec web, command: 'setsid sh -c \"sleep 7; killall httpd\" >/dev/null 2>&1 &'}
            {step: wait web, log: {matches: start 3}}";
    let project = with_web("restart: always, init: true", steps);
    project
        .kitchen("test --destroy=always")
        .exits(10)
        .prints("web exited with code 143");
}

#[needs("compose")]
#[test]
fn policy_restarts_a_service_that_starts_before_its_dependency() {
    let steps = "
            kill all
            {step: start web, wait: false}
            {step: wait web, log: {matches: gave up}}
            start client
            wait all";
    with_web(NEEDS_CLIENT, steps)
        .kitchen("test")
        .succeeds()
        .prints_no("member-down");
}

#[needs("compose")]
#[test]
fn partition_holds_for_the_first_packets_at_a_new_address() {
    let keys = "depends_on: [client], command: \"sh -c 'ping -c1 -W1 client; echo $$? >/result; exec httpd -f'\"";
    let round = |sides| {
        format!(
            "partition {sides}
            {{step: kill web, new_address: true, for: 1ms}}
            {{step: exec web, command: grep 1 /result}}
            heal
            {{step: wait web, command: ping -c1 -W1 client}}"
        )
    };
    let steps = ["web | client", "web > client", "client > web"].map(round);
    with_web(keys, &steps.join("\n"))
        .kitchen("test")
        .succeeds()
        .prints_no("first packets");
}

#[needs("compose")]
#[test]
fn network_faults_can_change_while_a_service_keeps_restarting() {
    let keys = "restart: always, volumes: ['./flags:/flags'], command: \"sh -c '[ ! -e /flags/exit ] && exec httpd -f'\"";
    let steps = "
            {step: exec web, command: touch /flags/exit}
            {step: delay client > web, by: 2s}
            kill web
            {step: start web, wait: false}
            {steps: [{step: partition web | client, for: 100ms}], repeat: 5}
            {step: run, command: rm flags/exit}
            wait web
            {step: exec client, command: ping -c1 -W1 web, expect: 1}
            {step: wait client, command: ping -c1 -W9 web}";
    let project = with_web(keys, steps).file("flags/empty", "");
    super::set_keys(&project, "shared: [./flags]");
    project.kitchen("test").succeeds().prints("first packets");
}
