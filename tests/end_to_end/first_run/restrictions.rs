//! Systems that forbid sandboxes. A limit of the kernel is real. For Ubuntu, a copy of its setting and
//! errors injected by strace stand in, and the real parser of AppArmor reads the profile.

use std::process::Command;

use crate::support::{Project, needs};

const CONFIGURATION: &str = "driver: sandbox\nverifier: {name: shell, remote_exec: true, command: hostname}\n\
    platforms: [{name: host}]\nsuites: [{name: one}]\n";

fn without_namespaces() -> Project {
    let script = "echo 0 >/proc/sys/user/max_user_namespaces && exec \"$@\"";
    Project::new().behind(["unshare", "--map-root-user", "sh", "-c", script, "sh"])
}

/// Runs commands as an ordinary user, behind the command `injection`.
fn on_ubuntu(injection: &str) -> Project {
    let script = format!(
        "mkdir -p whole-proc && mount -t proc proc whole-proc # Without one, no sandbox may mount its own.
         mkdir -p kernel/random && cat /proc/sys/kernel/random/boot_id >kernel/random/boot_id
         echo 1 >kernel/apparmor_restrict_unprivileged_userns && mount --bind kernel /proc/sys/kernel
         exec {injection} \"$@\""
    );
    let project = Project::new().file("kitchen.yml", CONFIGURATION);
    project
        .as_ordinary_user()
        .behind(["unshare", "--mount", "--net", "sh", "-ec", &script, "sh"])
}

#[needs("sandbox")]
#[test]
fn limit_of_zero_gets_its_command() {
    let project = without_namespaces().file("kitchen.yml", CONFIGURATION);
    let ran = project.kitchen("test --destroy=always").exits(3);
    ran.complains("sudo sysctl -w user.max_user_namespaces=10000")
        .complains("driver: docker");
}

#[needs("sandbox")]
#[test]
fn network_fault_does_not_hide_the_restriction() {
    let cluster = "suites: [{name: a}, {name: b}]\nmultisuites: [{name: pair, steps: [create a b, partition a | b, verify a]}]";
    let project = without_namespaces().file("kitchen.yml", CONFIGURATION);
    let project = project.file("kitchen.local.yml", cluster);
    project.kitchen("test").exits(3).complains("sudo sysctl");
}

#[needs("sandbox")]
#[test]
fn init_without_a_working_driver_prints_both_remedies() {
    let project = without_namespaces().env("DOCKER_HOST", "unix:///nonexistent");
    let ran = project.kitchen("init --cluster").succeeds();
    ran.prints("sudo sysctl")
        .prints("The driver docker does not work");
    assert!(project.read("kitchen.yml").contains("name: sandbox"));
}

#[needs("root", "user-sandbox")]
#[test]
fn setting_alone_is_no_restriction() {
    let project = on_ubuntu("");
    project.kitchen("test").succeeds();
    project.kitchen("doctor").succeeds();
}

#[needs("apparmor")]
#[test]
fn profile_matches_only_its_own_path() {
    let project = Project::new();
    for (path, expression) in [
        ("/opt/my tools/kitchen", "/opt/my tools/kitchen"),
        ("/opt/a*b/kitchen", r"/opt/a\*b/kitchen"),
        ("/opt/@{HOME}/\"/kitchen", "/opt/@\\{HOME\\}/\"/kitchen"),
    ] {
        let profile = project
            .command("doctor --apparmor-profile")
            .arg(path)
            .output()
            .unwrap();
        std::fs::write(project.path().join("profile"), profile.stdout).unwrap();
        let parsed = Command::new("apparmor_parser")
            .args(["--skip-kernel-load", "--skip-cache", "--dump=rule-exprs"])
            .arg(project.path().join("profile"))
            .output()
            .unwrap();
        let rules = String::from_utf8_lossy(&parsed.stderr);
        assert!(
            parsed.status.success() && rules.contains(&format!("->   {expression}\n")),
            "{rules}"
        );
    }
}

#[needs("root")]
#[test]
fn action_loads_the_profile_or_warns() {
    let script =
        std::fs::read_to_string(banquet_test_kit::repository().join("packaging/allow-sandbox"))
            .unwrap();
    // As a verifier, the script runs with that setting and user. A script stands in for sudo.
    let project = on_ubuntu("env PATH=\"$PWD:$PATH\"").script("allow-sandbox", &script);
    project.write(
        "kitchen.yml",
        "driver: exec\nverifier: {name: shell, command: ./allow-sandbox home/kitchen}\n\
        platforms: [{name: host}]\nsuites: [{name: one}]\n",
    );
    project.write_script("sudo", "#!/bin/sh\necho \"$*\"; cat\n");
    project.kitchen("test").succeeds().prints_in_order(&[
        "-n apparmor_parser --replace",
        "userns,",
        "Loaded",
    ]);
    project.write_script("sudo", "#!/bin/sh\nexit 1\n");
    project
        .kitchen("test")
        .succeeds()
        .prints("profile was not loaded");
}

mod smoke {
    use super::*;

    #[needs("docker", "sandbox")]
    #[test]
    fn init_falls_back_to_docker() {
        let project = without_namespaces();
        project
            .kitchen("init --cluster")
            .succeeds()
            .prints("uses the driver docker");
        assert!(project.read("kitchen.yml").contains("name: docker"));
    }

    #[needs("strace", "root", "user-sandbox")]
    #[test]
    fn ubuntu_is_recognised_at_any_refused_call() {
        for refusal in [
            "-P /proc/self/setgroups -e inject=open,openat:error=EACCES",
            "-e inject=unshare:error=EPERM:when=2+",
            "-e inject=pivot_root:error=EPERM",
        ] {
            let project = on_ubuntu(&format!("strace -f --quiet=all -o /dev/null {refusal}"));
            let ran = project
                .kitchen("test")
                .exits(3)
                .complains("doctor --apparmor-profile | sudo tee");
            assert!(
                !ran.complains("driver: docker")
                    .transcript()
                    .contains("may remain")
            );
            project
                .kitchen("doctor")
                .exits(1)
                .prints("/home/kitchen\" flags=(unconfined)");
        }
    }
}
