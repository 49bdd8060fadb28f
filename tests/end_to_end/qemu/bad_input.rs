//! Wrong settings, bad images, guests that fail, and harm from outside.

use serde_json::json;

use super::{assert_nothing_is_left, daemons, output, pair, single, small_guest, with_config};
use crate::support::{needs, send_signal};

#[test]
fn wrong_settings_and_unsafe_images_are_refused_before_the_run() {
    let none = json!({"image": null, "kernel": null, "initrd": null, "append": null, "binary": "bin/qemu"});
    // The programs are looked up before the image, and must not be started for a refused one.
    let stand_in = "#!/bin/sh\n[ $1 = --version ] && echo QEMU emulator version 7.2.0\n";
    let mut backed = [b"QFI\xfb\0\0\0\x03".as_slice(), &[0; 504]].concat();
    backed[14] = 1;
    for (keys, message) in [
        (json!({}), "no image is known for the platform vm"),
        (
            json!({"image": "https://images.test/a.qcow2"}),
            "needs `sha256`",
        ),
        (
            json!({"image": "ftp://images.test/a", "sha256": "a".repeat(64)}),
            "only http and https",
        ),
        (json!({"image": "missing.qcow2"}), "no such file"),
        (json!({"image": "backed.qcow2"}), "names a backing file"),
        (
            json!({"image": "page.html"}),
            "neither qcow2 nor a raw disk",
        ),
    ] {
        let mut all = none.clone();
        all.as_object_mut()
            .unwrap()
            .extend(keys.as_object().unwrap().clone());
        let project = single(&all)
            .file("page.html", &"<html>".repeat(200))
            .script("bin/qemu", stand_in)
            .script("bin/qemu-img", stand_in);
        std::fs::write(project.path().join("backed.qcow2"), &backed).unwrap();
        project.kitchen("create").exits(3).complains(message);
        assert_nothing_is_left(&project);
    }
}

#[test]
fn a_missing_or_old_qemu_is_named_with_the_remedy() {
    let keys =
        json!({"image": null, "kernel": "kitchen.yml", "initrd": null, "binary": "bin/qemu"});
    let project = single(&keys);
    project.kitchen("doctor").exits(1).prints("apt install");
    project
        .kitchen("create")
        .exits(3)
        .complains("Install QEMU 7.2 or later");
    let old = "#!/bin/sh\n[ $1 = --version ] && echo QEMU emulator version 6.2.0\n";
    let project = project
        .script("bin/qemu", old)
        .script("bin/qemu-img", "#!/bin/sh\n");
    project
        .kitchen("create")
        .exits(3)
        .complains("QEMU 6.2 is too old");
    project.kitchen("destroy").succeeds();
    assert_nothing_is_left(&project);
}

#[needs("qemu")]
#[test]
fn an_image_that_was_cut_off_is_refused() {
    let project = single(&json!({"image": "half.qcow2"}));
    let image = std::fs::read(small_guest().unwrap().join("root.qcow2")).unwrap();
    std::fs::write(project.path().join("half.qcow2"), &image[..image.len() / 2]).unwrap();
    project
        .kitchen("create")
        .exits(3)
        .complains("half.qcow2 is damaged");
}

#[needs("qemu")]
#[test]
fn a_guest_that_panics_or_never_boots_shows_its_console_and_is_switched_off() {
    let project = single(&json!({"initrd": null}));
    let ran = project
        .kitchen("create")
        .exits(20)
        .complains("the guest does not boot");
    ran.complains("Unable to mount root fs")
        .complains("The serial console ends with");
    assert_eq!(daemons(&project, "qemu-system"), [0; 0]);

    let project =
        single(&json!({"initrd": null, "append": "root=/dev/missing rootwait", "boot_timeout": 3}));
    project
        .kitchen("create")
        .exits(21)
        .complains("the boot took longer than 3s")
        .complains("has not used the network");
    project.kitchen("destroy").succeeds();
    assert_nothing_is_left(&project);
}

#[needs("qemu")]
#[test]
fn a_switch_or_qemu_that_is_killed_from_outside_is_no_verdict() {
    let project = pair(
        &json!({"boot_cache": false}),
        "{step: exec a, command: 'echo begun; sleep 300', expect_failure: true}",
    );
    project.kitchen("create").succeeds();
    send_signal("KILL", &daemons(&project, "__qemu serve"));
    project
        .kitchen("exec a-vm -c true")
        .exits(20)
        .complains("the switch of the cluster was killed");
    project.kitchen("step pair-vm 'start all'").succeeds();
    output(&project, "a", "ping -c 1 -W 10 b");

    let running = project
        .start("test --from 2 --no-recreate --destroy=never")
        .until("begun\n");
    send_signal("KILL", &daemons(&project, "guest=a-vm"));
    running
        .wait()
        .exits(20)
        .complains("QEMU of a-vm has ended without a step");
    project.kitchen("list --live").prints("1 of 2 live");
    project.kitchen("destroy").succeeds();
    assert_nothing_is_left(&project);
}

#[needs("qemu", "root")]
#[test]
fn a_full_disk_of_the_workstation_is_no_verdict() {
    let rest = "platforms: [{name: vm}]\nsuites: [{name: a}]\nmultisuites:\n- name: m\n  steps:\n  \
                - {step: exec a, command: 'dd if=/dev/zero of=/big bs=1M count=100 conv=fsync', expect_failure: true}";
    let mount =
        r#"mkdir -p home/.local && mount -t tmpfs -o size=100m small home/.local && exec "$@""#;
    let project = with_config(&json!({"boot_cache": false}), rest)
        .behind(["unshare", "-m", "sh", "-c", mount, "sh"]);
    project
        .kitchen("test --destroy=always")
        .exits(20)
        .complains("the workstation's disk is full");
    assert_eq!(daemons(&project, "qemu"), [0; 0]);
}

#[test]
fn a_peer_of_another_driver_is_refused() {
    let keys = json!({"image": null, "kernel": "kitchen.yml", "initrd": null});
    let rest = "platforms: [{name: vm}]\nsuites: [{name: a}, {name: b, driver: {name: sandbox}}]\n\
                multisuites: [{name: m, steps: [converge a, converge b]}]";
    let ran = with_config(&keys, rest).kitchen("validate");
    ran.exits(3)
        .prints("a on vm and b on vm cannot reach each other");
}
