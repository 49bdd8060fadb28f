//! Network faults cover every address of a member, or are refused.
#![cfg(target_os = "linux")]

use std::process::Command;

use crate::support::{Project, ask_docker, labelled, needs};

/// A network with IPv4 and IPv6, which is removed at the end of the test.
struct DualStack {
    name: String,
    /// The addresses of IPv6 begin with it.
    prefix: String,
}

impl DualStack {
    fn create() -> Self {
        let [a, b]: [u16; 2] = rand::random();
        let name = format!("banquet-test-{a:04x}{b:04x}");
        let prefix = format!("fd00:{a:x}:{b:x}::");
        let subnet = format!("{prefix}/64");
        ask_docker(&["network", "create", "--ipv6", "--subnet", &subnet, &name]);
        Self { name, prefix }
    }
}

impl Drop for DualStack {
    fn drop(&mut self) {
        let _ = Command::new("docker")
            .args(["network", "rm", &self.name])
            .output();
    }
}

/// A cluster of the containers a and b, each with its own keys of the driver.
fn containers(a: &str, b: &str, steps: &str) -> Project {
    let text = format!(
        "driver: {{name: docker, image: 'banquet/busybox:1', pull: never, cap_add: NET_ADMIN}}
provisioner: {{name: shell, command: 'true'}}
platforms: [{{name: linux}}]
suites: [{{name: a, driver: {{{a}}}}}, {{name: b, driver: {{{b}}}}}]
multisuites:
- name: pair
  steps:
  - converge a
  - converge b
{steps}"
    );
    Project::new().file("kitchen.yml", &text)
}

fn exec(member: &str, command: &str) -> String {
    format!("  - step: exec {member}\n    command: |\n      {command}\n")
}

/// A step in which `member` gets an answer from each of `targets`.
fn reaches(member: &str, targets: &str) -> String {
    let command = format!("for to in {targets}; do ping -c 1 -W 5 $to || exit 1; done");
    format!("  - step: wait {member}\n    command: |\n      {command}\n")
}

/// A step in which `member` gets an answer from none of `targets`.
fn reaches_none(member: &str, targets: &str) -> String {
    let pings = format!("for to in {targets}; do ping -c 1 -W 1 $to & done; wait");
    exec(member, &format!("! {{ {pings}; }} | grep 'bytes from'"))
}

#[needs("docker")]
#[test]
fn faults_cover_ipv6_further_networks_and_added_addresses() {
    let network = DualStack::create();
    let DualStack { name, prefix } = &network;
    let keys = |host| format!("networks: ['name={name},ip6={prefix}{host}']");
    let add = |member, address| exec(member, &format!("ip address add {address} dev eth0"));
    let zone = "$(ip -o address | grep fd00: | cut -d' ' -f2)";
    let of_b = format!("b {prefix}b fe80::b%{zone} 198.18.0.2");
    let steps = [
        add("a", "198.18.0.1/24"),
        add("b", "198.18.0.2/24"),
        exec("b", &format!("ip address add fe80::b/64 dev {zone}")),
        // Both have this one, as machines behind the same kind of NAT do.
        add("a", "198.18.9.9/32"),
        add("b", "198.18.9.9/32"),
        reaches("a", &of_b),
        "  - partition a | b\n".into(),
        reaches_none("a", &of_b),
        reaches("a", "127.0.0.1 198.18.9.9"),
        add("a", "198.18.1.1/24"),
        add("b", "198.18.1.2/24"),
        reaches_none("a", "198.18.1.2"),
        "  - heal\n".into(),
        reaches("a", &format!("{of_b} 198.18.1.2")),
        // Only b has rules now, so they must name every address of a.
        "  - pause a\n  - {step: drop b, percent: 100}\n  - resume a\n".into(),
        reaches_none("a", &of_b),
        "  - heal\n  - {step: limit b, rate: 100000}\n".into(),
        reaches("a", &of_b),
    ];
    containers(&keys("a"), &keys("b"), &steps.concat())
        .kitchen("test --destroy=always")
        .succeeds();
}

#[needs("nftables", "sandbox")]
#[test]
fn partition_covers_addresses_that_were_added_to_sandboxes() {
    let add = |member, host| {
        let device = "$(ip -o route get {{peers.c.address}} | sed 's/.* dev //; s/ .*//')";
        exec(
            member,
            &format!("ip address add 198.18.0.{host}/24 dev {device}"),
        )
    };
    let connect = "{ timeout 5 bash -c '</dev/tcp/198.18.0.2/9' 2>&1 || true; } | grep refused";
    let steps = [
        add("a", 1),
        add("b", 2),
        exec("a", connect),
        "  - partition a | b\n".into(),
        exec(
            "a",
            &format!("! {}", connect.replace("timeout 5", "timeout 1")),
        ),
        "  - heal\n".into(),
        exec("a", connect),
    ];
    let text = format!(
        "driver: sandbox\nprovisioner: {{name: shell, command: 'true'}}\nplatforms: [{{name: host}}]
suites: [{{name: a}}, {{name: b}}, {{name: c}}]
multisuites:\n- name: trio\n  steps:\n  - concurrent: [converge a, converge b, converge c]\n{}",
        steps.concat()
    );
    Project::new()
        .file("kitchen.yml", &text)
        .kitchen("test --destroy=always")
        .succeeds();
}

#[test]
fn fault_on_a_shared_network_is_refused_by_the_plan() {
    for network in ["host", "'container:other'"] {
        containers("", &format!("network: {network}"), "  - partition a | b\n")
            .kitchen("plan")
            .exits(3)
            .prints("which a network fault would hit too");
    }
}

#[needs("docker")]
#[test]
fn fault_towards_a_peer_on_the_hosts_network_is_refused() {
    let project = containers("", "network: host", "  - {step: drop a, percent: 100}\n");
    let ran = project.kitchen("test --destroy=always");
    ran.exits(3)
        .complains("shares the network of the engine's host")
        .prints_no("In force");
    assert_eq!(labelled(&project), Vec::<String>::new());
}

#[test]
fn validate_warns_about_members_that_cannot_reach_each_other() {
    for (keys, warning) in [
        ("network: host", "its name does not resolve"),
        ("network: none", "reaches no other member"),
        ("network: lan", "the network lan, which a is not on"),
        ("name: exec", "b is the workstation"),
    ] {
        containers("", keys, &exec("a", "true"))
            .kitchen("validate")
            .succeeds()
            .prints(warning);
    }
}
