//! The monitor of a container.

use std::time::{Duration, Instant};

use banquet_docker::Docker;
use banquet_sdk::monitor::{Effort, Ending, Endpoint, Protocol, Reading};
use banquet_sdk::{Power, Status};
use banquet_test_kit::monitoring::{Monitored, Scenarios, list_flows};
use banquet_test_kit::{check_command, needs};
use serde_json::{Value, json};

use crate::support::{Project, engine};

/// A main process that runs what is written to the pipe `/order`.
const OBEDIENT: &str = "sh -c 'trap : HUP; mkfifo /order; eval \"$(cat /order)\"'";

async fn create(project: &Project, section: Value) -> Monitored<'_, Docker> {
    Monitored::create(project.machine("one", section), Effort::Low).await
}

async fn send_order(member: &Monitored<'_, Docker>, order: &str) {
    let command = format!("until [ -p /order ]; do sleep 0.1; done; echo '{order}' >/order");
    let id = member.machine.container();
    check_command("docker", &["exec", "--detach", &id, "sh", "-c", &command]).unwrap();
}

async fn read_until(member: &mut Monitored<'_, Docker>, is_done: fn(&Reading) -> bool) -> Reading {
    let deadline = Instant::now() + Duration::from_secs(60);
    loop {
        let reading = member.read().await;
        if is_done(&reading) {
            return reading;
        }
        assert!(Instant::now() < deadline, "{reading:?}");
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
}

#[needs("docker-debian")]
#[tokio::test]
async fn packets_and_listeners_are_measured() {
    let project = Project::new();
    let create = |suite| {
        let section = json!({"image": "banquet/debian:1"});
        Monitored::create(project.member(Some("pair"), suite, section), Effort::High)
    };
    let (client, server) = (create("client").await, create("server").await);
    let mut pair = Scenarios { client, server };
    pair.check_counters().await;
    pair.check_fault().await;

    pair.server.perl("gethostbyname 'client.' or die").await;
    let traffic = pair.server.traffic().await;
    let queries = list_flows(&traffic, Endpoint::Address([127, 0, 0, 11].into()));
    assert_eq!(queries, [(true, Protocol::Udp, 53, 1, 0)]);
    assert_eq!(traffic.flows.len(), 1, "{traffic:?}");
    pair.destroy().await;
}

#[cfg(target_os = "linux")]
#[needs("docker")]
#[tokio::test]
async fn low_effort_finds_listeners_without_a_helper() {
    let project = Project::new();
    let mut member = create(&project, json!({})).await;
    member.machine.says("httpd -p 127.0.0.1:8080").await;
    let reading = member.read().await;
    assert_eq!(
        reading.listeners.unwrap().tcp,
        [([127, 0, 0, 1], 8080).into()]
    );
    assert!(reading.traffic.is_err() || std::env::var_os(CONFINED).is_none());
    member.machine.destroy().await;
}

/// Set for the tests that `measuring_needs_neither_root_nor_a_route` repeats.
const CONFINED: &str = "BANQUET_TEST_CONFINED";

#[needs("docker-debian", "sandbox")]
#[test]
fn measuring_needs_neither_root_nor_a_route() {
    let output = std::process::Command::new("unshare")
        .args(["--map-root-user", "--net"])
        .arg(std::env::current_exe().unwrap())
        .arg("--include-ignored")
        .args(["monitor::packets_and", "monitor::low_effort"])
        .env(CONFINED, "1")
        .output()
        .unwrap();
    let printed = String::from_utf8_lossy(&output.stdout);
    assert!(printed.contains("ok. 2 passed"), "{printed}");
}

#[needs("docker")]
#[tokio::test]
async fn a_crash_differs_from_a_kill_and_a_removal() {
    let project = Project::new();
    let mut member = create(&project, json!({"run_command": OBEDIENT, "memory": "16m"})).await;
    let id = member.machine.container();
    check_command("docker", &["kill", &id]).unwrap();
    assert_eq!(member.read().await.ending, Some(Ending::Outside));
    let limits_memory = engine().await.info().await.unwrap().memory_limit == Some(true);
    for (order, ending) in [
        (
            "exec dd if=/dev/zero of=/dev/null bs=200M count=1",
            Ending::OutOfMemory,
        ),
        ("seq 5; exit 137", Ending::Exit(137)),
    ] {
        if ending == Ending::OutOfMemory && !limits_memory {
            continue;
        }
        member.machine.power(Power::Start).await;
        check_command("docker", &["kill", "--signal=HUP", &id]).unwrap();
        send_order(&member, order).await;
        let reading = read_until(&mut member, |it| it.status == Status::Stopped).await;
        assert_eq!(reading.ending, Some(ending));
    }
    let (cx, state) = (&member.machine.cx, &member.machine.state);
    assert_eq!(member.monitor.last_lines(cx, state, 2).await, ["4", "5"]);
    check_command("docker", &["rm", &id]).unwrap();
    let reading = member.read().await;
    assert_eq!(
        (reading.status, reading.ending),
        (Status::Absent, Some(Ending::Outside))
    );
    member.machine.destroy().await;
}

#[needs("docker")]
#[tokio::test]
async fn a_restart_policy_does_not_hide_the_exit_code() {
    let project = Project::new();
    let mut member = create(&project, json!({"run_command": OBEDIENT})).await;
    let id = member.machine.container();
    check_command("docker", &["update", "--restart=always", &id]).unwrap();
    send_order(&member, "exit 3").await;
    read_until(&mut member, |it| {
        it.restarts == 1 && it.status == Status::Running
    })
    .await;
    // A new monitor has not seen the container while it was off.
    member.monitor = banquet_sdk::monitor::Monitoring::monitor(&project.driver, Effort::Low);
    assert_eq!(member.read().await.ending, Some(Ending::Exit(3)));
    member.machine.destroy().await;
}

#[needs("docker")]
#[tokio::test]
async fn the_network_of_another_container_is_left_alone() {
    let project = Project::new();
    let mut owner = create(&project, json!({})).await.machine;
    let section = json!({"network_mode": format!("container:{}", owner.container())});
    let mut guest = Monitored::create(project.machine("guest", section), Effort::High).await;
    let reading = guest.read().await;
    assert_eq!((reading.status, reading.listeners), (Status::Running, None));
    assert_eq!(
        reading.traffic.unwrap_err(),
        "the container has no network of its own"
    );
    guest.machine.destroy().await;
    owner.destroy().await;
}
