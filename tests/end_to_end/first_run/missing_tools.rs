//! A tool that is not installed exits with 3, so that a build server does not try again.

use crate::support::{Project, needs};

fn project(settings: &str) -> Project {
    let text = format!("{settings}\nplatforms: [{{name: host}}]\nsuites: [{{name: a}}]\n");
    Project::new().file("kitchen.yml", &text)
}

#[test]
fn tool_of_a_driver() {
    for (driver, tool) in [
        ("{name: vagrant, box: a/b}", "vagrant"),
        (
            "{name: vagrant, box: a/b, provider: docker}",
            "start docker",
        ),
        ("{name: qemu, image: disk.img}", "qemu-system"),
        ("{name: docker, socket: 'ssh://127.0.0.1:1'}", "find ssh"),
    ] {
        for cluster in ["", "multisuites: [{name: all-of, steps: [converge a]}]"] {
            let project = project(&format!(
                "driver: {driver}\nprovisioner: dummy\nverifier: dummy\n{cluster}"
            ));
            // A raw disk, with the signature of a partition table.
            let mut disk = vec![0; 1 << 20];
            disk[510..512].copy_from_slice(&[0x55, 0xaa]);
            std::fs::write(project.path().join("disk.img"), disk).unwrap();
            let project = project.env("PATH", "/nonexistent");
            let printed = project.kitchen("test").exits(3).transcript();
            assert!(printed.contains(tool), "{printed}");
            // A member of a QEMU cluster has reserved its directory by then.
            let has_directory = tool == "qemu-system" && !cluster.is_empty();
            assert_eq!(printed.contains("may remain"), has_directory, "{printed}");
        }
    }
}

#[needs("sandbox")]
#[test]
fn tool_of_a_provisioner_on_the_machine() {
    for provisioner in [
        "{name: chef_infra, install_strategy: skip, product_name: cinc, chef_client_path: /nonexistent/chef}",
        "{name: puppet_apply, require_puppet_repo: false, require_puppet_collections: false, puppet_apply_command: /nonexistent/puppet}",
        "{name: salt_solo, salt_install: none, is_file_root: true, salt_call_command: /nonexistent/salt}",
        "{name: ansible_playbook, hosts: all, require_ansible_repo: false, ansible_playbook_command: /nonexistent/ansible}",
    ] {
        let project = project(&format!("driver: sandbox\nprovisioner: {provisioner}"));
        let project = project
            .file("manifests/site.pp", "")
            .file("default.yml", "- hosts: all")
            .file("cookbooks/a/metadata.rb", "name 'a'");
        project
            .kitchen("converge")
            .exits(3)
            .complains("Converge failed");
    }
}

#[needs("sandbox")]
#[test]
fn missing_command_in_the_users_script_fails_the_converge() {
    project("driver: sandbox\nprovisioner: {name: shell, command: no-such-command}")
        .kitchen("converge")
        .exits(11);
}

#[needs("sandbox")]
#[test]
fn verifier_that_cannot_be_downloaded_is_no_failed_check() {
    let project = project(
        "driver: sandbox\nprovisioner: dummy\nverifier: {name: goss, goss_link: 'http://127.0.0.1:1/'}",
    );
    let ran = project
        .file("test/integration/a/goss/a.yml", "file: {}")
        .kitchen("verify");
    // 3 if this machine has nothing to download with.
    assert!(matches!(ran.code, Some(3 | 20)), "{}", ran.transcript());
    ran.complains("fetch Goss");
}
