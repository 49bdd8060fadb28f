//! Faults are read back from the record of a cluster, also from format 1.

use serde_json::{Value, json};

use super::{TestCluster, stored_fault};
use crate::plan::Command;
use crate::run::Outcome;
use crate::state::{Broken, ClusterRecord, StoredFault};

fn read_entry(key: &str, fault: &Value) -> Broken {
    let entry = json!({"id": 1, "step": "", key: fault, "groups": [["a-host"]], "since": "2027-01-01T00:00:00Z"});
    serde_json::from_value(entry).unwrap()
}

/// Reads the fault, and stores it again.
fn normalize(stored: &StoredFault) -> StoredFault {
    StoredFault::new(&*stored.read(), "T")
}

#[test]
fn each_form_of_format_1_becomes_the_fault_of_its_step() {
    let command =
        |undo: &str, site: &str| json!({"command": {"undo": undo, "seconds": 60.0, "site": site}});
    let packets = |fault| json!({"packets": {"fault": fault}});
    let carried = |word: &str, keys: Value| {
        let carried = json!({"word": word, "tag": "T", "keys": keys});
        command(
            &format!("echo 'this needs a newer version of the kitchen' >&2; exit 1 # {carried}"),
            "member",
        )
    };
    let extent = json!({"peers": "other_groups", "ports": [80], "sides": []});
    for (step, old) in [
        ("stop a", json!("off")),
        ("pause a", json!("frozen")),
        ("partition a | b", json!("cut")),
        ("partition a > b", packets(json!({"one_way": 100.0}))),
        ("drop a, percent: 5", json!({"drop": {"percent": 5.0}})),
        ("drop a | b, percent: 5", packets(json!({"between": 5.0}))),
        ("drop a > b, percent: 5", packets(json!({"one_way": 5.0}))),
        (
            "delay a, by: 2ms, jitter: 1ms",
            json!({"delay": {"by": 2000, "jitter": 1000}}),
        ),
        ("dns a", packets(json!("dns"))),
        ("reset a", packets(json!("reset"))),
        ("limit a, rate: 9", packets(json!({"limit": 9}))),
        (
            "duplicate a, percent: 5",
            packets(json!({"duplicate": 5.0})),
        ),
        ("reorder a, percent: 5", packets(json!({"reorder": 5.0}))),
        ("corrupt a, percent: 5", packets(json!({"corrupt": 5.0}))),
        ("disk a, iops: 10", json!({"disk": {"fault": {"iops": 10}}})),
        (
            "pause a, process: my db",
            command("undo_signal T 'my db' STOP", "processes"),
        ),
        (
            "fill a, path: /my data, free: 1",
            command("undo_fill T '/my data' 1", "system"),
        ),
        ("stress a, cpu: 2", command("undo_stress T 2 0", "load")),
        ("clock a, by: 90s", command("undo_clock T +90 0", "system")),
        (
            "clock a, by: -1s, strobe: 500ms",
            command("undo_clock T -1 0.5", "system"),
        ),
        (
            "kill a, new_address: true",
            carried("kill", json!({"new_address": true})),
        ),
        (
            "partition a | b, port: 80",
            carried("partition", json!({"narrows": "cut", "extent": extent})),
        ),
    ] {
        let (migrated, expected) = (read_entry("what", &old).fault, stored_fault(step));
        assert_eq!(migrated.impact, expected.impact, "{step}");
        assert_eq!(normalize(&migrated), expected, "{step}");
        assert_eq!(migrated.tag == "T", old.get("command").is_some(), "{step}");
        assert_eq!(
            read_entry("fault", &json!(expected)).fault,
            expected,
            "{step}"
        );
    }
}

#[test]
fn faults_that_a_release_stored_are_understood() {
    let stores = ["faults", "pretended-faults", "qemu", "compose-memory"];
    let folders = stores.map(banquet_test_kit::releases::recorded_stores);
    for folder in folders.concat() {
        let record = ClusterRecord::read(&folder.join(".kitchen"), "pair-p").unwrap();
        assert!(!record.broken.is_empty(), "{}", folder.display());
        for broken in record.broken {
            let (step, fault) = (broken.step, broken.fault.read());
            assert_eq!(fault.kind(), broken.fault.kind, "{step}");
            assert_eq!(fault.impact(), broken.fault.impact, "{step}");
            let is_users = ["outage a", "read_only a"].contains(&step.as_str());
            assert_eq!(fault.undo_command().is_some(), is_users, "{step}");
        }
    }
}

#[test]
fn only_the_undo_of_a_users_fault_is_stored() {
    let stored = stored_fault("jam a");
    assert!(stored.keys.get("set").is_none(), "{stored:?}");
    let fault = stored.read();
    assert_eq!((fault.word(), fault.undo_command()), ("jam", Some("true")));
}

#[tokio::test]
async fn fault_of_a_newer_version_fails_heal_and_stays_stored() {
    for impact in [json!("links"), json!("off"), json!({"at": "system"})] {
        let cluster = TestCluster::new("{step: exec a, command: id}");
        let options = crate::run::Options::default();
        let created = cluster
            .session
            .start(cluster.plan(Command::Create), options);
        drop(created.events);
        created.run.await;
        let kitchen = cluster.session.project().kitchen();
        let mut record = ClusterRecord::read(&kitchen, "shop-host").unwrap();
        let later = json!({"kind": "later", "keys": {"depth": 3}, "tag": "T", "impact": impact});
        record.broken.push(read_entry("fault", &later));
        record.write(&kitchen, "shop-host").unwrap();

        let summary = cluster.run(cluster.plan(Command::Heal)).await;
        assert!(
            matches!(&summary.outcome, Outcome::Failed(failure) if failure.message.contains("does not know the fault `later`")),
            "{summary:?}"
        );
        assert_eq!(
            ClusterRecord::read(&kitchen, "shop-host").unwrap().broken,
            record.broken
        );
    }
}
