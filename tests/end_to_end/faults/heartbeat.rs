//! Requests flow while members die, are cut off and are upgraded.

use std::path::Path;

use crate::support::{Project, needs};

/// A fixture that uses files of another one.
fn fixture(name: &str) -> Project {
    let project = Project::copy_of(&format!("fixtures/{name}"));
    let other = Path::new(env!("CARGO_MANIFEST_DIR")).join("fixtures/heartbeat");
    let text = project.read("kitchen.yml");
    let text = text.replace("../heartbeat", &other.to_string_lossy());
    project.write("kitchen.yml", &text);
    project
}

#[needs("pgrep", "sandbox")]
#[test]
fn no_request_is_lost_when_a_member_dies_behind_a_careful_balancer() {
    fixture("heartbeat")
        .kitchen("test --gate careful --destroy=always")
        .succeeds()
        .prints("In force: kill web1")
        .prints("Heartbeat: 200 sent, 200 answered, 0 lost");
}

#[needs("sandbox")]
#[test]
fn a_careless_balancer_fails_the_test_with_the_outage_and_its_fault() {
    let ran = fixture("heartbeat").kitchen("test careless --destroy=always");
    ran.exits(10)
        .prints("Heartbeat: 200 sent")
        .complains("of 200 were lost, but the limit is 0; longest outage")
        .complains("after `kill web1-careless`");
}

#[needs("docker-haproxy")]
#[test]
fn haproxy_loses_nothing_with_health_checks_and_something_without() {
    let project = fixture("heartbeat-haproxy");
    project
        .kitchen("test --gate careful --destroy=always")
        .succeeds()
        .prints("Heartbeat: 200 sent, 200 answered, 0 lost");
    project
        .kitchen("test careless --destroy=always")
        .exits(10)
        .complains("after `kill web1-careless`");
}

#[needs("docker-etcd")]
#[test]
fn etcd_keeps_its_quorum_when_its_leader_is_cut_off() {
    fixture("quorum")
        .kitchen("test --gate --destroy=always")
        .succeeds()
        .prints("Healed: partition etcd1 | etcd2 etcd3");
}

#[needs("time", "sandbox")]
#[test]
fn an_upgrade_and_a_downgrade_lose_nothing_and_are_idempotent() {
    let ran = fixture("upgrade")
        .kitchen("test --gate --destroy=always")
        .succeeds();
    let beats: Vec<&str> = ran
        .out
        .lines()
        .filter(|it| it.contains("Heartbeat: "))
        .collect();
    assert_eq!(beats.len(), 2, "{}", ran.transcript());
    assert!(beats.iter().all(|it| it.contains(" 0 lost")), "{beats:?}");
}

const SANDBOX: &str = "driver: sandbox
provisioner: {name: shell, command: 'true'}
verifier: {name: shell, command: 'true'}
platforms: [{name: host}]
suites: [{name: a}, {name: b}]
multisuites:
- name: pair
  accept_warnings: verifier-not-run
  steps:
  - step: exec a
    command: |
      nohup perl -MIO::Socket::INET -e 'my $s = IO::Socket::INET->new(LocalPort => 7, Listen => 99, ReuseAddr => 1) or die; while (my $c = $s->accept) { close $c }' >/dev/null 2>&1 &
  - step: wait a
    port: 7
  - converge b
";

fn sandboxes(steps: &str) -> Project {
    Project::new().file("kitchen.yml", &format!("{SANDBOX}{steps}"))
}

#[needs("nftables", "sandbox")]
#[test]
fn a_cut_between_two_members_is_an_outage_that_may_last_as_long_as_is_said() {
    let steps = |most: &str| {
        format!(
            "  - during:\n      heartbeat: {{from: b, tcp: 'a:7', every: 10ms, timeout: 100ms, max_outage: {most}}}\n    steps:\n    - sleep 200ms\n    - step: partition a | b\n      for: 300ms\n    - sleep 200ms\n"
        )
    };
    sandboxes(&steps("5s"))
        .kitchen("test --destroy=always")
        .succeeds();
    sandboxes(&steps("50ms"))
        .kitchen("test --destroy=always")
        .exits(10)
        .complains("an outage may last 50ms; longest outage")
        .complains("after `partition a | b`");
}

#[needs("time", "sandbox")]
#[test]
fn commands_are_asked_at_fixed_moments_too() {
    let beat =
        |what: &str| format!("  - heartbeat: {{{what}, every: 20ms, count: 10, timeout: 10s}}\n");
    let steps = [
        beat("exec: 'true'"),
        beat("exec: test \"$(hostname)\" = b-host, from: b"),
        beat("exec: sleep 0.2, max_latency: 9s"),
    ];
    let ran = sandboxes(&steps.concat())
        .kitchen("test --destroy=always")
        .succeeds();
    let all = ran.out.matches("10 sent, 10 answered, 0 lost").count();
    assert_eq!(all, 3, "{}", ran.transcript());
    sandboxes(&beat("exec: 'echo broken; exit 3', allow_failures: 9"))
        .kitchen("test --destroy=always")
        .exits(10)
        .complains("10 of 10 were lost, but the limit is 9")
        .complains("exit code 3: broken");
}

#[needs("docker")]
#[test]
fn a_container_asks_and_sees_an_outage() {
    let driver = "driver: {name: docker, image: 'banquet/busybox:1', pull: never}";
    let (head, _) = SANDBOX.split_once("  - step: exec a").expect("steps");
    let listen = "  - step: exec a\n    command: httpd -p 7 -h /etc\n  - step: wait a\n    port: 7\n  - converge b\n";
    let head = head.replace("driver: sandbox", driver) + listen;
    let beat = |probe: &str, most: &str| {
        format!(
            "  - during:\n      heartbeat: {{from: b, {probe}, max_outage: {most}}}\n    steps:\n    - sleep 200ms\n    - step: partition a | b\n      for: 2s\n    - sleep 300ms\n"
        )
    };
    let http = "http: {url: 'http://a:7/hosts', body: localhost}, every: 20ms, timeout: 200ms";
    // The engine alone may take half a second to run a command.
    let exec = "exec: 'nc -w 1 a 7 </dev/null', every: 500ms, timeout: 20s";
    let steps = [
        beat(http, "60s"),
        beat(exec, "60s"),
        beat("tcp: 'a:7', every: 20ms, timeout: 200ms", "50ms"),
    ];
    let ran = Project::new()
        .file("kitchen.yml", &format!("{head}{}", steps.concat()))
        .kitchen("test --destroy=always")
        .exits(10)
        .complains("an outage may last 50ms; longest outage")
        .complains("after `partition a | b`");
    let outages = ran.out.matches("Outage of").count();
    assert!(outages >= 3, "{}", ran.transcript());
}

#[needs("sandbox")]
#[test]
fn a_heartbeat_to_a_name_that_does_not_resolve_says_so() {
    sandboxes("  - during:\n      heartbeat: {http: 'http://no-such-name.invalid/'}\n    steps: [sleep 600s]\n")
        .kitchen("test --destroy=always")
        .exits(3)
        .complains("the name `no-such-name.invalid` does not resolve")
        .complains("a, b");
}
