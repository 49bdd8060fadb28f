//! The monitor of a sandbox.

use std::process::Command;
use std::time::{Duration, Instant};

use banquet_sandbox::SandboxDriver;
use banquet_sdk::monitor::{Effort, Endpoint, Protocol};
use banquet_sdk::{Driver, Power};
use banquet_test_kit::monitoring::{Monitored, Scenarios, list_flows};
use banquet_test_kit::{Machine, needs};

use super::support::{Project, project};

async fn create_pair(project: &Project) -> Scenarios<'_, SandboxDriver> {
    let create = |suite| {
        let machine = Machine::new(&project.driver, project.machine(Some("pair"), suite).cx);
        Monitored::create(machine.with_transport(&project.transport), Effort::Low)
    };
    let (client, server) = (create("client").await, create("server").await);
    Scenarios { client, server }
}

/// Runs a command of the workstation in the cluster's network.
async fn run_locally(member: &Monitored<'_, SandboxDriver>, words: &[&str]) -> String {
    let Machine {
        driver, cx, state, ..
    } = &member.machine;
    let prefix = driver.routes().local_prefix(cx, state).await.unwrap();
    let output = Command::new(&prefix[0])
        .args(&prefix[1..])
        .args(words)
        .output()
        .unwrap();
    assert!(output.status.success(), "{output:?}");
    String::from_utf8(output.stdout).unwrap()
}

#[needs("sandbox")]
#[tokio::test]
async fn packets_and_listeners_are_measured() {
    let project = project().await;
    let mut pair = create_pair(&project).await;
    pair.check_counters().await;
    pair.destroy().await;
}

#[needs("sandbox")]
#[tokio::test]
async fn the_workstation_is_counted_whether_the_member_is_on_or_off() {
    let project = project().await;
    let mut pair = create_pair(&project).await;
    let send = "IO::Socket::INET->new(PeerAddr => qq($_:99), Proto => 'udp')->send(1) for @ARGV";
    let [client, server] = [&pair.client, &pair.server].map(|it| it.address().to_string());
    for power in [Power::Start, Power::Kill] {
        pair.server.machine.power(power).await;
        pair.server.read().await;
        run_locally(
            &pair.server,
            &["perl", "-MIO::Socket", "-e", send, &client, &server],
        )
        .await;
        let traffic = pair.server.traffic().await;
        assert_eq!(traffic.peers.len(), 1, "{power:?}");
        assert_eq!(traffic.peers[&Endpoint::Workstation].received.attempts, 1);
        let flows = list_flows(&traffic, Endpoint::Workstation);
        assert_eq!(flows, [(false, Protocol::Udp, 99, 1, 0)], "{power:?}");
    }
    pair.destroy().await;
}

#[needs("sandbox")]
#[tokio::test]
async fn a_killed_member_loses_its_link_without_another_reading() {
    let project = project().await;
    let mut pair = create_pair(&project).await;
    let count_links = async || {
        let links = run_locally(&pair.client, &["cat", "/proc/self/net/dev"]).await;
        links.matches("member").count()
    };
    pair.server.traffic().await;
    assert_eq!(count_links().await, 2);
    pair.server.machine.power(Power::Kill).await;
    let deadline = Instant::now() + Duration::from_secs(60);
    while count_links().await == 2 {
        assert!(Instant::now() < deadline, "the link still exists");
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
    pair.destroy().await;
}

#[needs("nftables", "sandbox")]
#[tokio::test]
async fn counters_coexist_with_faults_and_the_users_firewall() {
    let project = project().await;
    let mut pair = create_pair(&project).await;
    pair.check_fault().await;
    let (member, remote) = (&mut pair.client, pair.server.address());
    for (command, is_reset) in [
        (
            "nft list ruleset >/tmp/saved 2>&1 && nft -f /tmp/saved",
            false,
        ),
        ("nft flush ruleset", true),
        ("nft flush ruleset && nft -f /tmp/saved", true),
    ] {
        let epoch = member.traffic().await.epoch;
        member.machine.says(command).await;
        assert_eq!(member.traffic().await.epoch != epoch, is_reset, "{command}");
        member.perl(&format!("tcp('{remote}', 9)")).await;
        let flows = list_flows(&member.traffic().await, Endpoint::Address(remote));
        assert_eq!(flows[0], (true, Protocol::Tcp, 9, 1, 1), "{command}");
    }
    member
        .monitor
        .close(&member.machine.cx, &member.machine.state)
        .await;
    assert_eq!(member.machine.says("nft list ruleset").await, "");
    pair.destroy().await;
}
