//! A short piece of what `cargo run -p banquet-chaos` does at length: docs/design/reliability.md.
#![cfg(target_os = "linux")]

use std::os::unix::fs::PermissionsExt;
use std::path::Path;

use banquet_chaos::{Driver, Kind, Plan};

use crate::support::needs;

const KITCHEN: &str = env!("CARGO_BIN_EXE_kitchen");

fn survives(driver: Driver, counts: &[(Kind, u32)]) {
    play(KITCHEN.as_ref(), driver, counts);
}

/// Plays rounds of a fixed seed; nothing may be leaked, lost or stuck.
fn play(kitchen: &Path, driver: Driver, counts: &[(Kind, u32)]) {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let plan = Plan {
        kitchen: kitchen.into(),
        driver,
        seed: 7,
        rounds: Plan::rounds(counts),
        jobs: 2,
        directory: directory.path().join("chaos"),
    };
    let figures = banquet_chaos::run(&plan).expect("the rounds are played");
    println!("{figures}");
    let failures: Vec<String> = figures.failures.iter().map(ToString::to_string).collect();
    if !failures.is_empty() {
        let kept = directory.keep();
        panic!("{}\nkept: {}", failures.join("\n"), kept.display());
    }
    let hits: u32 = figures.counts.values().map(|count| count.hits).sum();
    assert!(hits > 0, "nothing was hit: {figures}");
}

#[needs("nftables", "sandbox")]
#[test]
fn sandboxes_survive_kills_signals_full_disks_and_changes() {
    survives(
        Driver::Sandbox,
        &[
            (Kind::Kill, 4),
            (Kind::Signal, 4),
            (Kind::Disk, 3),
            (Kind::Change, 5),
            (Kind::Snapshot, 3),
        ],
    );
}

#[needs("docker")]
#[test]
fn containers_survive_kills_signals_and_changes() {
    survives(
        Driver::Docker,
        &[
            (Kind::Kill, 2),
            (Kind::Signal, 1),
            (Kind::Change, 2),
            (Kind::Snapshot, 1),
        ],
    );
}

/// `BANQUET_FAULT_ROUNDS` replaces the number of rounds, which have five kills each.
fn survives_faults(kitchen: &Path, driver: Driver, rounds: u32) {
    // Only root can list the tables of a container.
    let rounds = std::env::var("BANQUET_FAULT_ROUNDS").map_or(rounds, |it| it.parse().unwrap());
    play(kitchen, driver, &[(Kind::Fault, rounds)]);
}

#[needs("nftables", "root", "sandbox")]
#[test]
fn sandboxes_work_again_after_kills_under_faults() {
    survives_faults(KITCHEN.as_ref(), Driver::Sandbox, 7);
}

#[needs("docker", "nftables", "root")]
#[test]
fn containers_work_again_after_kills_under_faults() {
    survives_faults(KITCHEN.as_ref(), Driver::Docker, 4);
}

#[needs("compose", "nftables", "root")]
#[test]
fn services_work_again_after_kills_under_faults() {
    survives_faults(KITCHEN.as_ref(), Driver::Compose, 2);
}

/// Without a route and CAP_SYS_ADMIN, the kitchen does everything through helper containers.
#[needs("docker", "nftables", "root")]
#[test]
fn helpers_work_again_after_kills_under_faults() {
    let directory = tempfile::tempdir().unwrap();
    let wrapper = directory.path().join("kitchen");
    let script = format!(
        "#!/bin/sh\nexec unshare --net setpriv --bounding-set=-sys_admin '{KITCHEN}' \"$@\"\n"
    );
    std::fs::write(&wrapper, script).unwrap();
    std::fs::set_permissions(&wrapper, PermissionsExt::from_mode(0o755)).unwrap();
    survives_faults(&wrapper, Driver::Docker, 2);
}
