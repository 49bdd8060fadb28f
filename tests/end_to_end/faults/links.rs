//! Partitions cut links whatever addresses cross them, and faults can single out a link or a port.
#![cfg(target_os = "linux")]

use crate::support::{Project, needs, without_route};

const SANDBOX: &str = "sandbox";
const DOCKER: &str =
    "{name: docker, image: 'banquet/debian-links:1', pull: never, cap_add: NET_ADMIN}";

/// Accepts connections on the ports 7000 and 7001, and logs the datagrams for 7000.
const SERVER: &str = r#"setsid perl -MIO::Socket::INET -e '$| = 1; $udp = IO::Socket::INET->new(LocalPort => 7000, Proto => "udp"); @tcp = map { IO::Socket::INET->new(LocalPort => $_, Listen => 99) } 7000, 7001; print while $udp->recv($_, 99)' >/tmp/received 2>&1 &"#;

const ANSWERS: u8 = 0;
const REFUSES: u8 = 1;
const IS_SILENT: u8 = 124;

fn create_cluster(driver: &str, steps: &[String]) -> Project {
    let text = format!(
        "driver: {driver}\nplatforms: [{{name: host}}]\nsuites: [{{name: a}}, {{name: b}}, {{name: c}}]
multisuites:\n- name: trio\n  steps:\n{}  - {{step: wait a b c, port: 7001}}\n{}",
        exec("a b c", SERVER),
        steps.concat()
    );
    Project::new().file("kitchen.yml", &text)
}

fn step(text: &str) -> String {
    format!("  - {text}\n")
}

fn exec(member: &str, command: &str) -> String {
    format!("  - step: exec {member}\n    command: |\n      {command}\n")
}

/// `target` is `HOST/PORT`.
fn connect(from: &str, target: &str, expected: u8) -> String {
    let seconds = if expected == IS_SILENT { 1 } else { 20 };
    let command = format!("timeout {seconds} bash -c ': </dev/tcp/{target}'");
    format!("{}    expect: {expected}\n", exec(from, &command))
}

/// The kitchen lists a member's addresses again after `exec`, but not after `wait`.
fn run_unnoticed(member: &str, command: &str) -> String {
    format!("  - step: wait {member}\n    timeout: 30s\n    command: |\n      {command}\n")
}

fn broadcast(text: &str) -> String {
    format!(
        r#"perl -MIO::Socket::INET -e 'IO::Socket::INET->new(PeerAddr => "198.18.0.255:7000", Proto => "udp", Broadcast => 1)->send("{text}\n")'"#
    )
}

fn list_floating_steps() -> Vec<String> {
    let add = |address| format!("ip address replace 198.18.0.{address}/24 dev eth0");
    vec![
        exec("a", &add(1)),
        exec("c", &add(9)),
        connect("c", "198.18.0.1/7000", ANSWERS),
        step("partition a | rest"),
        connect("c", "198.18.0.1/7000", IS_SILENT),
        run_unnoticed("a", &format!("{}; {}", add(2), broadcast("old"))),
        // Not even ARP crosses the cut.
        run_unnoticed(
            "c",
            "! timeout 1 bash -c ': </dev/tcp/198.18.0.2/7000' && ! ip neighbour show 198.18.0.2 | grep lladdr",
        ),
        run_unnoticed("b", &format!("{}; {}", add(1), broadcast("new"))),
        run_unnoticed(
            "c",
            "ip neighbour flush all; timeout 5 bash -c ': </dev/tcp/198.18.0.1/7000'",
        ),
        run_unnoticed("c", "grep new /tmp/received && ! grep old /tmp/received"),
        // Users save and load their firewall.
        exec("a", "nft list ruleset | nft --check -f -"),
        step("heal"),
        run_unnoticed("c", "timeout 5 bash -c ': </dev/tcp/198.18.0.2/7000'"),
        exec(
            "a b c",
            "nft list tables >/tmp/tables && ! grep banquet_links /tmp/tables",
        ),
    ]
}

fn list_port_steps() -> Vec<String> {
    let mut steps = Vec::new();
    for (fault, effect) in [
        ("partition a | b", IS_SILENT),
        ("partition b > a", IS_SILENT),
        ("drop a, percent: 100", IS_SILENT),
        ("reset a | b", REFUSES),
    ] {
        steps.extend([
            step(&format!("{{step: {fault}, port: 7000}}")),
            connect("a", "b/7000", effect),
            connect("a", "b/7001", ANSWERS),
            connect("c", "b/7000", ANSWERS),
            step("heal"),
        ]);
    }
    steps.extend([
        connect("a", "b/7000", ANSWERS),
        step("reset a | b"),
        connect("b", "a/7001", REFUSES),
        connect("c", "a/7001", ANSWERS),
    ]);
    steps
}

fn assert_links_and_ports(driver: &str, adapt: fn(Project) -> Project) {
    let steps = [list_floating_steps(), list_port_steps()].concat();
    adapt(create_cluster(driver, &steps))
        .kitchen("test --destroy=always")
        .succeeds();
}

#[needs("nftables", "sandbox")]
#[test]
fn sandboxes_have_faults_of_links_and_ports() {
    assert_links_and_ports(SANDBOX, |it| it);
}

#[needs("nftables", "user-sandbox")]
#[test]
fn sandboxes_of_an_ordinary_user_have_them() {
    assert_links_and_ports(SANDBOX, Project::as_ordinary_user);
}

#[needs("docker-links")]
#[test]
fn containers_have_them() {
    assert_links_and_ports(DOCKER, |it| it);
}

#[needs("docker-links", "root")]
#[test]
fn containers_without_a_route_have_them() {
    assert_links_and_ports(DOCKER, |it| without_route(it, ""));
}

#[needs("nftables", "sandbox")]
#[test]
fn new_ethernet_addresses_on_both_sides_do_not_cross_a_partition() {
    let add = |host| {
        format!(
            "ip link add extra link eth0 up type macvlan && ip address add 198.18.0.{host}/24 dev extra"
        )
    };
    let ask = "timeout 2 bash -c ': </dev/tcp/198.18.0.1/7000'";
    let steps = [
        step("partition a | rest"),
        run_unnoticed("a", &add(1)),
        run_unnoticed("b", &add(2)),
        run_unnoticed("b", &format!("! {ask}")),
        step("heal"),
        run_unnoticed("b", ask),
    ];
    create_cluster(SANDBOX, &steps)
        .kitchen("test --destroy=always")
        .succeeds();
}

#[needs("time", "sandbox")]
#[test]
fn fault_on_a_port_that_the_check_does_not_use_fails_a_gate() {
    let run = |port| {
        let steps = [
            connect("a", "b/7000", ANSWERS),
            step(&format!("{{step: limit a | b, rate: 1MB, port: {port}}}")),
            connect("a", "b/7001", ANSWERS),
        ];
        create_cluster(SANDBOX, &steps).kitchen("test --gate --destroy=always")
    };
    run(7001).succeeds();
    run(7000)
        .exits(10)
        .prints("no check used the link while `limit a | b (port 7000)`");
}

#[needs("time", "sandbox")]
#[test]
fn chaos_and_single_steps_take_a_link_and_a_port() {
    let chaos = "chaos: {faults: [{fault: reset a | b, port: 7000}], every: 200ms, for: 300ms}";
    let project = create_cluster(SANDBOX, &[step(chaos)]);
    project
        .kitchen("test --destroy=never")
        .succeeds()
        .prints("In force: reset a | b (port 7000)");
    let ask = r#"step trio "{step: exec a, command: bash -c '</dev/tcp/b/7000'}""#;
    project
        .kitchen("step trio '{step: reset a | b, port: 7000}'")
        .succeeds();
    project.kitchen(ask).exits(10).prints("refused");
    project.kitchen("heal").succeeds();
    project.kitchen(ask).succeeds();
}

#[test]
fn other_drivers_and_unknown_sides_are_refused_before_the_run() {
    for (text, message) in [
        (
            "{step: partition a | b, port: 80}",
            "cannot limit this fault",
        ),
        ("{step: delay a > b, by: 1s}", "cannot limit this fault"),
        (
            "chaos: {faults: [reset a | x], for: 1m}",
            "`x` is not a suite",
        ),
    ] {
        create_cluster("dummy", &[step(text)])
            .kitchen("plan")
            .exits(3)
            .prints(message);
    }
    create_cluster("dummy", &[step("reset a | b")])
        .kitchen("plan")
        .succeeds();
}

#[needs("nftables", "sandbox")]
#[test]
fn flushed_rules_are_restored_and_reported() {
    let steps = [
        step("partition a > b"),
        exec("b", "nft flush ruleset"),
        connect("a", "b/7000", IS_SILENT),
    ];
    create_cluster(SANDBOX, &steps)
        .kitchen("test")
        .succeeds()
        .prints("warning[fault-ineffective]")
        .prints("has deleted the fault's nftables rules");
}

#[needs("time", "sandbox")]
#[test]
fn faults_that_change_no_packet_fail_a_gate() {
    for (fault, warning) in [
        ("reset a | b", "fault-not-met"),
        ("{step: reorder a, percent: 100}", "fault-ineffective"),
    ] {
        let send = exec("a", "bash -c 'echo one >/dev/udp/b/7000'") + "    expect: 0\n";
        create_cluster(SANDBOX, &[step(fault), send])
            .kitchen("test --gate --destroy=always")
            .exits(10)
            .prints(warning);
    }
}

#[needs("time", "sandbox")]
#[test]
fn delay_that_begins_during_a_converge_is_healed() {
    let converge = "{step: converge b, provisioner: {name: shell, command: 'touch /began; until [ -e /end ]; do sleep 0.1; done'}}";
    let fault = "{steps: [{step: wait b, file: /began}, {step: delay a > b, by: 5m}, {step: exec b, command: touch /end}]}";
    let steps = [
        step(&format!("concurrent: [{converge}, {fault}]")),
        connect("a", "b/7000", IS_SILENT),
        step("heal"),
        connect("a", "b/7000", ANSWERS),
    ];
    create_cluster(SANDBOX, &steps).kitchen("test").succeeds();
}

mod smoke {
    use super::*;

    #[needs("time", "sandbox")]
    #[test]
    fn delay_of_one_direction_and_port_spares_the_others() {
        let steps = [
            step("{step: delay a > b, by: 5m, port: 7000}"),
            connect("a", "b/7000", IS_SILENT),
            connect("a", "b/7001", ANSWERS),
            connect("a", "c/7000", ANSWERS),
            exec("b", "bash -c 'echo back >/dev/udp/a/7000'"),
            run_unnoticed("a", "grep back /tmp/received"),
            step("reboot b"),
            connect("a", "b/7000", IS_SILENT),
            connect("a", "b/7001", REFUSES),
        ];
        create_cluster(SANDBOX, &steps)
            .kitchen("test --destroy=always")
            .succeeds();
    }
}
