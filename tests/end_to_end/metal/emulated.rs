//! Real firmware and iPXE in QEMU: UEFI behind Redfish, and a BIOS behind IPMI.

use banquet_test_kit::stand_ins::lab::Lab;
use banquet_test_kit::{Project, needs};
use serde_json::json;

use super::{assert_nothing_is_left, assert_stranger_got_nothing, pair};

#[needs("metal")]
#[test]
fn the_fixture_passes_the_gate_beside_the_labs_dhcp_server() {
    let lab = Lab::start("");
    let project = lab.enter(Project::copy_of("fixtures/metal"));
    let stages = [
        "host r2 runs the installer",
        "host r2 is installed",
        "host r2 answers",
        "In force: kill web2",
    ];
    project
        .kitchen("test --gate")
        .succeeds()
        .prints_in_order(&stages)
        .prints_no("cycling its power");
    assert_nothing_is_left(&lab, &project);
    assert_stranger_got_nothing(&lab);
}

#[needs("metal")]
#[test]
fn the_kitchen_can_be_the_dhcp_server() {
    let lab = Lab::start("--no-dhcp");
    let steps = "{step: exec a b, command: grep -x 'dns=192.0.2.53 ntp=192.0.2.123 router=' /etc/dhcp-options}";
    let project = pair(&lab, steps, |it| {
        it["boot"]["dhcp"] = json!({"dns": "192.0.2.53", "ntp": ["192.0.2.123"]});
    });
    project
        .kitchen("test")
        .succeeds()
        .prints_no("cycling its power");
    assert_stranger_got_nothing(&lab);
}
