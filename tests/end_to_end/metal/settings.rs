//! What `plan` and `validate` say without a lab.

use banquet_test_kit::Project;
use serde_json::{Value, json};

use super::{Change, config, driver};

fn project(change: impl FnOnce(&mut Value)) -> Project {
    let driver = driver(&"ab".repeat(32), |it| {
        it["boot"] = json!({"interface": "lab0", "kernel": "vmlinuz"});
        it["hosts"][0]["labels"] = json!(["ssd"]);
        it["hosts"][1]["labels"] = json!(["gpu", "old"]);
        change(it);
    });
    let project = Project::new().env("XDG_STATE_HOME", "").file("vmlinuz", "");
    project.file("kitchen.yml", &config(&driver, "reinstall a, converge a"))
}

#[test]
fn the_plan_lists_the_hosts_and_leaves_a_special_one_to_the_member_that_needs_it() {
    let project = project(|_| {});
    project.write(
        "kitchen.yml",
        &project
            .read("kitchen.yml")
            .replace("{name: b}", "{name: b, driver: {labels: ssd}}"),
    );
    let lines = [
        "hosts that will be reinstalled",
        "a-lab: r2 (192.0.2.12",
        "b-lab: r1 (192.0.2.11",
    ];
    project.kitchen("plan").succeeds().prints_in_order(&lines);
}

#[test]
fn hosts_can_come_from_a_file_with_erb_and_crlf() {
    let mut hosts = driver(&"ab".repeat(32), |_| {})["hosts"].take();
    hosts[1]["name"] = "<%= ENV['SECOND'] %>".into();
    let project = project(|it| it["hosts"] = "hosts.yml".into()).env("SECOND", "rack7");
    project.write(
        "hosts.yml",
        &format!("\u{feff}hosts:\r\n- {}\r\n- {}\r\n", hosts[0], hosts[1]),
    );
    project.kitchen("plan").succeeds().prints("b-lab: rack7");
}

#[test]
fn a_misspelt_key_of_a_reinstall_is_found_before_the_run() {
    let project = project(|it| it["boot"]["append"] = "{{boot.url}}".into());
    let step = "{step: reinstall a, boot: {initrdd: x}}";
    project.write(
        "kitchen.yml",
        &project.read("kitchen.yml").replace("reinstall a", step),
    );
    project.kitchen("validate").exits(3).prints("initrdd");
}

#[test]
fn wrong_settings_name_the_host_and_the_cause() {
    let cases: [(Change, &str); 10] = [
        (
            |it| it["hosts"][1]["mac"] = "52-54-00-77-00-11".into(),
            "r1 and r2 have the same MAC address",
        ),
        (
            |it| it["hosts"][1]["mac"] = "52:54:00".into(),
            "host r2: `52:54:00` is not a MAC address",
        ),
        (|it| it["hosts"][1]["mac"] = 5254.into(), "put it in quotes"),
        (
            |it| it["hosts"][0]["bmc"]["url"] = "r1-bmc".into(),
            "host r1: `bmc.url` must be",
        ),
        (|it| it["hosts"] = "missing.yml".into(), "read missing.yml"),
        (
            |it| it["labels"] = "nvme".into(),
            "no host has the labels nvme",
        ),
        (
            |it| it["host"] = "r1".into(),
            "too few free hosts: a-lab needs r1; b-lab needs r1",
        ),
        (
            |it| it["boot"]["initrd"] = "missing.img".into(),
            "missing.img",
        ),
        (
            |it| it["boot"]["append"] = "{{boot.uri}}".into(),
            "{{boot.uri}} is unknown",
        ),
        (|it| *it = json!("dummy"), "driver dummy cannot reinstall"),
    ];
    for (change, message) in cases {
        let ran = project(change).kitchen("test").exits(3);
        assert!(
            ran.err
                .split_whitespace()
                .collect::<Vec<_>>()
                .join(" ")
                .contains(message),
            "{message}: {}",
            ran.err
        );
    }
}
