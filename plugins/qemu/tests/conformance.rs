//! The common suite of all drivers, and the monitor, with real QEMU and the small guest.
#![cfg(unix)]

use std::time::Duration;

use banquet_qemu::Qemu;
use banquet_sdk::monitor::{Effort, Ending, Endpoint, Monitor, Monitoring, Reading};
use banquet_sdk::{Driver, Power, RelayPlace, Status};
use banquet_sdk_testing::{self as conformance, Subject};
use banquet_ssh::Ssh;
use banquet_test_kit::{Fixture, Machine, needs, small_guest};
use serde_json::{Value, json};

fn guest_settings() -> Value {
    let images = small_guest().unwrap();
    json!({
        "memory": "192M",
        "image": images.join("root.qcow2"),
        "kernel": images.join("vmlinux"),
        "initrd": images.join("initrd"),
        "append": "quiet mitigations=off cryptomgr.notests",
    })
}

#[needs("qemu")]
#[tokio::test]
async fn driver_conforms() {
    let driver = Qemu::new(env!("CARGO_BIN_EXE_banquet-qemu").into());
    let subject = Subject::new(driver, Ssh::default()).driver_settings(guest_settings());
    conformance::driver(&subject).await;
}

struct Guest<'a> {
    machine: Machine<'a, Qemu>,
    monitor: Box<dyn Monitor>,
}

impl Guest<'_> {
    async fn read(&mut self) -> Reading {
        self.monitor
            .read(&self.machine.cx, &self.machine.state)
            .await
            .unwrap()
    }

    async fn ending(&mut self) -> Option<Ending> {
        for _ in 0..1200 {
            let reading = self.read().await;
            if reading.status == Status::Stopped {
                return reading.ending;
            }
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
        panic!("the guest keeps running");
    }

    async fn end_with(&mut self, command: &str) -> Option<Ending> {
        self.machine
            .says(&format!(
                "sync; (sleep 3; {command}) </dev/null >/dev/null 2>&1 &"
            ))
            .await;
        self.ending().await
    }
}

/// Also after a failed assertion, because QEMU outlives the test.
impl Drop for Guest<'_> {
    fn drop(&mut self) {
        let runtime = tokio::runtime::Handle::current();
        tokio::task::block_in_place(|| runtime.block_on(self.machine.destroy()));
    }
}

#[needs("qemu")]
#[tokio::test(flavor = "multi_thread")]
async fn monitor_counts_traffic_and_tells_endings_apart() {
    let driver = Qemu::new(env!("CARGO_BIN_EXE_banquet-qemu").into());
    let (fixture, ssh) = (Fixture::unique("vm"), Ssh::default());
    let [mut a, mut b] = ["a", "b"].map(|suite| {
        let mut cx = fixture.context(Some("pair"), suite, guest_settings());
        cx.transport = Some((std::sync::Arc::new(Ssh::default()), Default::default()));
        Guest {
            machine: Machine::new(&driver, cx).with_transport(&ssh),
            monitor: driver.monitor(Effort::Low),
        }
    });
    for guest in [&mut a, &mut b] {
        guest.machine.create().await.unwrap();
        assert_eq!(guest.read().await.status, Status::Running);
    }
    let address = b.machine.state.address().unwrap().parse().unwrap();
    a.machine.sh(&format!("nc {address} 81 </dev/null")).await;
    let before = a.read().await.traffic.unwrap();
    let flows = before
        .flows
        .iter()
        .map(|(flow, it)| (flow.remote, flow.port, it.refused > 0));
    let remote = Endpoint::Address(address);
    assert_eq!(Vec::from_iter(flows), [(remote, 81, true)]);

    assert_eq!(b.end_with("poweroff -f").await, Some(Ending::Shutdown));
    a.machine
        .sh(&format!(
            "ip neigh flush dev eth0; ping -c 1 -W 1 {address}"
        ))
        .await;
    let after = a.read().await.traffic.unwrap();
    assert!(after.peers[&remote].sent.attempts > before.peers[&remote].sent.attempts);
    let relay = driver
        .routes()
        .relay(&a.machine.cx, &a.machine.state, RelayPlace::Network);
    let relay = relay.await.unwrap().unwrap();
    relay
        .exchange((address, 80).into(), &[], Duration::from_secs(1))
        .await
        .unwrap();
    assert!(
        b.read().await.traffic.unwrap().peers[&Endpoint::Workstation]
            .received
            .attempts
            > 0
    );

    assert_eq!(
        a.end_with("echo c >/proc/sysrq-trigger").await,
        Some(Ending::Shutdown)
    );
    let lines = a
        .monitor
        .last_lines(&a.machine.cx, &a.machine.state, 2)
        .await;
    assert!(lines[1].contains("Kernel panic"), "{lines:?}");
    a.machine.power(Power::Kill).await;
    assert_eq!(a.ending().await, Some(Ending::Outside));
    a.machine.power(Power::Start).await;
    let reading = a.read().await;
    assert_eq!(reading.status, Status::Running);
    assert!(
        !reading
            .traffic
            .unwrap()
            .peers
            .contains_key(&Endpoint::Workstation)
    );
    let directory = a.machine.state.str("qemu_directory").unwrap();
    let id = std::fs::read_to_string(format!("{directory}/qemu.pid")).unwrap();
    let id = rustix::process::Pid::from_raw(id.trim().parse().unwrap()).unwrap();
    rustix::process::kill_process(id, rustix::process::Signal::TERM).unwrap();
    assert_eq!(a.ending().await, Some(Ending::Outside));
}
