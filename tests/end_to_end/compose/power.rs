//! Silent kills, new addresses, `recreate`, and the report of `stop`.

use super::{assert_nothing_is_left, with_steps};
use crate::support::{Project, ask_docker, needs, without_route};

/// `db` has an address of the engine's choice in `front`, and two fixed ones in `back`. Tests that run
/// at the same time need different `subnet` numbers.
fn in_two_networks(subnet: u8, steps: &str) -> Project {
    let services = format!(
        "
services:
  db:
    <<: *base
    command: nc -ll -p 7000 -e cat
    networks:
      front: {{aliases: [near]}}
      back: {{aliases: [far], ipv4_address: 10.214.{subnet}.9, ipv6_address: 'fd00:214:{subnet}::9'}}
  web: {{<<: *idle, deploy: {{replicas: 2}}, networks: [front]}}
  app: {{<<: *base, command: httpd -f, networks: [front, back]}}
networks:
  front: {{internal: true}}
  back:
    internal: true
    enable_ipv6: true
    ipam: {{config: [{{subnet: 10.214.{subnet}.0/24}}, {{subnet: 'fd00:214:{subnet}::/64'}}]}}"
    );
    let fixed = format!("10.214.{subnet}.9 fd00:214:{subnet}::9");
    with_steps(&services, &steps.replace("FIXED", &fixed))
}

#[needs("compose", "root")]
#[test]
fn silent_kill_leaves_connections_open_in_every_network() {
    let connect = "{step: wait db, port: 7000}
        {step: exec app, command: 'for to in near FIXED; do setsid sh -c \"sleep 999 | nc $to 7000\" >/dev/null 2>&1 & done'}";
    let count = |step: &str, open: u8| {
        format!("{{step: {step} app, command: 'test $(netstat -tn | grep -c ESTAB) = {open}'}}")
    };
    let steps = [
        connect,
        &count("wait", 3),
        "{step: kill db, for: 100ms}",
        &count("wait", 0),
        connect,
        &count("wait", 3),
        "pause db",
        "{step: kill db, silent: true}",
        "sleep 2s",
        &count("exec", 3),
        "start db",
        connect,
        &count("wait", 6),
    ];
    let project = || in_two_networks(1, &steps.join("\n"));
    for project in [project(), without_route(project(), "")] {
        project.kitchen("test").succeeds();
        assert_nothing_is_left(&project);
    }
}

const NOTE_ADDRESSES: &str = "{step: exec app, command: 'for name in near far web-1 web-2; do ping -4 -c1 $name >/reply || exit; sed -n \"1s/.*(\\(.*\\)).*/\\1/p\" /reply >>/old; done'}";
const OLD_ARE_DEAD: &str = "{step: exec app, command: 'for old in FIXED $(cat /old); do if ping -c1 -W1 $old; then exit 1; fi; done'}";

#[needs("compose")]
#[test]
fn names_follow_a_move_and_nobody_gets_the_old_addresses() {
    let movement = "{step: 'kill db, web', for: 100ms, new_address: true}";
    let steps = [
        NOTE_ADDRESSES,
        movement,
        NOTE_ADDRESSES,
        movement,
        "reboot web",
        OLD_ARE_DEAD,
        "{step: exec app, command: ping -c1 web && ping -6 -c1 far}",
        "recreate db",
        "{step: exec app, command: 'for fixed in FIXED; do ping -w20 -c1 $fixed || exit; done', retries: 3}",
    ];
    let project = in_two_networks(2, &steps.join("\n"));
    project.kitchen("test").succeeds();
    assert_nothing_is_left(&project);
}

#[needs("compose", "root")]
#[test]
fn old_address_stays_dead_across_commands_without_a_route() {
    let project = in_two_networks(3, NOTE_ADDRESSES).env("BANQUET_HOST_HELPER", "off");
    let project = without_route(project, "");
    project.kitchen("test --destroy=never").succeeds();
    let check = OLD_ARE_DEAD.replace("FIXED", "");
    let run = |step: &str| {
        project
            .kitchen(&format!("step main '{}'", step.replace('\'', r"'\''")))
            .succeeds()
    };
    run("kill db, web");
    // The wait starts a helper, which gets one of the free addresses.
    run(
        "{steps: [{step: wait app, port: 80}, {step: 'start db, web', new_address: true}, {step: wait db, port: 7000}]}",
    );
    project.kitchen("gc --yes").succeeds();
    run("reboot web");
    run(&check);
    project.kitchen("destroy").succeeds();
    assert_nothing_is_left(&project);
}

#[needs("compose")]
#[test]
fn recreate_keeps_volumes_definition_and_dependencies() {
    let services = "
services:
  base: {<<: *idle, tmpfs: /memory}
  db: {<<: *idle, depends_on: [base], volumes: ['data:/named', /anonymous]}
  side: {<<: *image, command: httpd -f -h /etc, network_mode: 'service:db'}
volumes: {data: }";
    let steps = "
        {step: converge db, environment: {VERSION: 2}}
        {step: exec base, command: touch /memory/x}
        {step: exec db, command: touch /named/x /anonymous/x /x}
        {step: recreate db, anonymous_volumes: keep}
        {step: wait base, command: wget -qO- http://db/passwd}
        kill side
        {step: recreate db, anonymous_volumes: keep}
        start side
        {step: exec db, command: test -e /named/x -a -e /anonymous/x -a ! -e /x -a $VERSION = 2}
        {step: exec base, command: test -e /memory/x && wget -qO- http://db/passwd}
        {step: exec db, command: grep /anonymous /proc/self/mountinfo}";
    let project = with_steps(services, steps);
    let ran = project
        .kitchen("test")
        .succeeds()
        .prints("/_data /anonymous");
    let volumes = ask_docker(&["volume", "ls", "--quiet"]);
    assert_eq!(
        volumes
            .lines()
            .find(|it| ran.out.contains(&format!("/{it}/"))),
        None
    );
    assert_nothing_is_left(&project);
}

#[needs("compose")]
#[test]
fn stop_tells_a_forced_kill_from_the_exit_code_137() {
    let services = "
services:
  deaf: *idle
  odd:
    <<: *base
    command: sh -c 'trap \"exit 137\" USR1; sleep 999 & wait'
    stop_signal: SIGUSR1
    stop_grace_period: 1m";
    let project = with_steps(services, "wait all");
    project.kitchen("create").succeeds();
    let ran = project
        .kitchen("step main '{step: stop odd, graceful: true}'")
        .succeeds();
    ran.prints("SIGUSR1").prints("137").prints_no("SIGKILL");
    project
        .kitchen("step main '{step: stop deaf, graceful: true}'")
        .exits(10)
        .complains("SIGKILL");
}

#[needs("compose")]
#[test]
fn service_runs_again_after_a_stop_that_was_cut_short() {
    let services = "
services:
  slow:
    <<: *base
    command: sh -c 'echo >> /starts; trap \"sleep 4; exit\" TERM; sleep 999 & wait'
    stop_grace_period: 1m";
    let project = with_steps(services, "wait all\n{step: stop slow, timeout: 2s}");
    project
        .kitchen("test --destroy=never")
        .complains("stop slow");
    project
        .kitchen("exec slow -c 'echo starts: $(wc -l < /starts)'")
        .succeeds()
        .prints("starts: 2");
}

#[needs("compose")]
#[test]
fn network_fault_also_ends_for_a_service_that_is_shutting_down() {
    let services = "
services:
  peer: *idle
  slow:
    <<: *base
    command: sh -c 'trap \"until ping -c 1 -W 1 peer; do sleep 0.1; done; exit\" TERM; sleep 999 & wait'
    stop_grace_period: 20s";
    let steps = "
wait all
{during: {step: delay peer > slow, by: 5s, for: 3s}, steps: [{step: stop slow, graceful: true}]}
start slow
{step: exec slow, command: ping -c 1 -W 2 peer}";
    with_steps(services, steps).kitchen("test").succeeds();
}

#[needs("compose")]
#[test]
fn shared_network_is_refused_before_the_run() {
    let services = "services: {pod: *idle, side: {<<: *image, network_mode: 'service:pod'}}";
    for step in [
        "{step: kill side, silent: true}",
        "{step: reboot side, new_address: true}",
    ] {
        let project = with_steps(services, step);
        project
            .kitchen("test")
            .exits(3)
            .complains("shares the network of the service pod");
        assert_nothing_is_left(&project);
    }
}

#[needs("compose")]
#[test]
fn exit_names_the_service_whose_processes_it_shares() {
    let services = "services: {db: *idle, exporter: {<<: *base, init: false, command: httpd -f, pid: 'service:db'}}";
    with_steps(services, "{step: kill db, for: 1s}\nsleep 1s")
        .kitchen("test --destroy=always")
        .exits(10)
        .complains("the service exporter shares the processes of db");
}

#[needs("compose")]
#[test]
fn service_that_ends_after_recreate_fails_the_test() {
    let services = "services: {db: {<<: *base, volumes: [/data], command: \"sh -c 'mkdir /data/lock && sleep 999'\"}}";
    let project = with_steps(
        services,
        "{step: wait db, file: /data/lock}\n{step: recreate db, anonymous_volumes: keep}",
    );
    project
        .kitchen("test --destroy=always")
        .exits(10)
        .complains("the service db has ended with exit code 1");
}
