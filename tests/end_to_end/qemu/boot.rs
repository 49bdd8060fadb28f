//! The ways to boot, the boot cache, and the commands on a machine.

use serde_json::json;

use super::{APPEND, assert_nothing_is_left, entries, output, single, small_guest, with_config};
use crate::support::needs;

const IDENTITY: &str = "hostname; cat /root/.ssh/authorized_keys; md5sum </etc/dropbear/dropbear_ed25519_host_key; \
                        head -c 16 /dev/urandom | md5sum";

fn clock_error(project: &crate::support::Project, member: &str) -> u64 {
    let now = || std::time::UNIX_EPOCH.elapsed().unwrap().as_secs();
    let before = now();
    let guest: u64 = output(project, member, "date +%s").parse().unwrap();
    before
        .saturating_sub(guest)
        .max(guest.saturating_sub(now()))
}

#[needs("qemu")]
#[test]
fn a_second_machine_continues_from_the_cache_with_its_own_identity() {
    let project = with_config(
        &json!({}),
        "platforms: [{name: vm}]\nsuites: [{name: a}, {name: b}, {name: c}]",
    );
    project.kitchen("create a-vm").succeeds().prints("booting");
    let first = output(&project, "a", IDENTITY);
    std::thread::sleep(std::time::Duration::from_secs(5));
    project
        .kitchen("create b-vm")
        .succeeds()
        .prints("cached boot")
        .prints_no("booting");
    let second = output(&project, "b", IDENTITY);
    assert!(second.starts_with("b-vm\n"), "{second}");
    assert_eq!(
        first
            .lines()
            .zip(second.lines())
            .filter(|(a, b)| a != b)
            .count(),
        4
    );
    assert!(clock_error(&project, "b") <= 3);

    let cached = entries(&project.path().join("home/.cache/banquet/qemu/boots"));
    let entry = cached.iter().find(|it| it.is_dir()).unwrap();
    std::fs::write(entry.join("memory"), "damaged").unwrap();
    project
        .kitchen("create c-vm")
        .succeeds()
        .prints_in_order(&["cached boot is discarded", "booting"]);
}

#[needs("qemu", "terminal")]
#[test]
fn a_machine_is_listed_packaged_and_found_without_its_state() {
    let project = single(&json!({"boot_cache": false}));
    project.kitchen("create").succeeds();
    project.kitchen("list --live").succeeds().prints("running");
    let login = project
        .terminal("login a-vm")
        .until("# ")
        .types("echo kept >/kept; echo $((6 * 7)); exit\n");
    login.wait().succeeds().prints("42");
    project
        .kitchen("package a-vm")
        .succeeds()
        .prints("a-vm.qcow2");
    assert_eq!(output(&project, "a", "cat /kept"), "kept");
    std::fs::remove_dir_all(project.path().join(".kitchen")).unwrap();
    project
        .kitchen("gc --yes")
        .succeeds()
        .prints("QEMU machine");
    assert_nothing_is_left(&project);

    let copy = single(&json!({"boot_cache": false, "image": project.path().join("a-vm.qcow2")}));
    copy.kitchen("create").succeeds();
    assert_eq!(output(&copy, "a", "cat /kept"), "kept");
}

#[needs("qemu")]
#[test]
fn uefi_boots_a_kernel_without_an_image_below_a_very_long_path() {
    let kernel = small_guest().unwrap().join("vmlinuz");
    let project = single(
        &json!({"image": null, "kernel": kernel, "firmware": "uefi", "memory": 384, "disk": "64M"}),
    );
    let long = project.path().join("home").join("a, b".repeat(40));
    let project = project.env("XDG_STATE_HOME", long.to_str().unwrap());
    project.kitchen("create").succeeds().prints_no("not cached");
    let facts = output(
        &project,
        "a",
        "ls -d /sys/firmware/efi; blockdev --getsize64 /dev/vda",
    );
    assert_eq!(facts, format!("/sys/firmware/efi\n{}", 64 << 20));
}

#[needs("qemu")]
#[test]
fn aarch64_boots_with_uefi() {
    let images = small_guest().unwrap().join("arm64");
    let project = single(&json!({
        "architecture": "aarch64",
        "firmware": "uefi",
        "memory": 512,
        "image": images.join("root.qcow2"),
        "kernel": images.join("vmlinuz"),
        "initrd": images.join("initrd"),
    }));
    project.kitchen("create").succeeds().prints_no("not cached");
    assert_eq!(
        output(&project, "a", "uname -m; ls -d /sys/firmware/efi"),
        "aarch64\n/sys/firmware/efi"
    );
}

/// The stand-in for a KVM that hangs is a QEMU whose kernel waits silently for its root device.
#[needs("qemu")]
#[test]
fn a_guest_that_hangs_with_kvm_is_emulated() {
    let script = format!(
        r#"#!/bin/bash
arguments=("$@")
if [[ " $* " == *" -accel kvm "* ]]; then
    arguments=("${{arguments[@]/#kvm/tcg}}")
    arguments=("${{arguments[@]/#host/max}}" -append "{APPEND} rdinit=/missing root=/dev/missing rootwait")
fi
exec qemu-system-x86_64 "${{arguments[@]}}"
"#
    );
    let keys = json!({"binary": "./qemu", "accelerator": ["kvm", "tcg"], "boot_cache": false});
    let project = single(&keys).script("qemu", &script);
    project
        .kitchen("create")
        .succeeds()
        .prints("kvm does not work (the guest was silent for 30s); emulating");
    assert!(project.has("home/.cache/banquet/qemu/failed/kvm"));
}
