//! This build takes over clusters that the program of a release created, while they run.

use std::path::{Path, PathBuf};

use banquet_test_kit::kitchen_path;
use banquet_test_kit::releases::recorded_stores;
use banquet_test_kit::stand_ins::lab::Lab;

use super::stores::with_variables;
use crate::support::{Project, ask_docker, labelled, needs, project_id};

/// `.ci/run releases` builds them.
fn released_programs() -> Vec<PathBuf> {
    let folder = std::env::var_os("BANQUET_RELEASES").unwrap();
    let releases = std::fs::read_dir(folder).unwrap();
    let programs: Vec<_> = releases
        .map(|it| it.unwrap().path().join("kitchen"))
        .collect();
    assert!(!programs.is_empty());
    programs
}

/// The programs of the releases that have the features of the project `name`.
fn programs_that_recorded(name: &str) -> Vec<PathBuf> {
    let stores = recorded_stores(name);
    let mut programs = released_programs();
    programs.retain(|program| {
        let commit = program.parent().unwrap().file_name().unwrap();
        let store = Path::new(commit).join("stores").join(name);
        stores.iter().any(|folder| folder.ends_with(&store))
    });
    assert!(!programs.is_empty(), "no program has recorded {name}");
    programs
}

fn new_project(name: &str) -> Project {
    with_variables(Project::copy_of(&format!("tests/releases/stores/{name}")))
}

#[track_caller]
fn run_step(project: &Project, step: &str) {
    project.kitchen(&format!("step pair-p '{step}'")).succeeds();
}

fn take_over(project: Project, released: PathBuf) -> Project {
    let project = project.program(released);
    project.kitchen("converge").succeeds();
    run_step(&project, "{step: exec a, command: touch /before}");
    run_step(&project, "kill b");

    let project = project.program(kitchen_path());
    run_step(&project, "start b");
    run_step(&project, "{step: exec a, command: test -e /before}");
    run_step(&project, "{step: wait a, command: ping -c 1 b}");
    project.kitchen("destroy").succeeds();
    project
}

#[needs("compose", "released-kitchen")]
#[test]
fn compose_cluster_is_taken_over() {
    for released in released_programs() {
        let project = take_over(new_project("compose"), released);
        assert_eq!(labelled(&project), Vec::<String>::new());
    }
}

/// A volume of the user, which is removed at the end of the test.
struct ExternalVolume(String);

impl ExternalVolume {
    fn run_script(&self, script: &str) -> String {
        let mount = format!("--volume={}:/outside", self.0);
        let image = "banquet/busybox:1";
        ask_docker(&[
            "run",
            "--rm",
            "--network=none",
            &mount,
            image,
            "sh",
            "-c",
            script,
        ])
    }
}

impl Drop for ExternalVolume {
    fn drop(&mut self) {
        ask_docker(&["volume", "rm", &self.0]);
    }
}

#[needs("compose", "released-kitchen")]
#[test]
fn compose_cluster_with_shared_mounts_is_used_and_destroyed_without_harm() {
    let mut programs = released_programs();
    // The last release that shared mounts by default.
    programs.retain(|program| program.ends_with("b765bae/kitchen"));
    let released = programs.pop().expect("the program of b765bae");
    let project = new_project("compose-mounts");
    let volume = ExternalVolume(format!("outside{}", project_id(project.path())));
    volume.run_script("echo mine > /outside/rows");
    let project = project.env("OUTSIDE_VOLUME", &volume.0).program(released);
    project.kitchen("converge").succeeds();
    project
        .kitchen("exec -c 'echo test | tee /data/before /outside/before'")
        .succeeds();

    let project = project.program(kitchen_path());
    let assert_intact = || {
        let files = project.read("data/rows") + &project.read("data/before");
        assert_eq!(files, "mine\ntest\n");
        let files = volume.run_script("cat /outside/rows /outside/before");
        assert_eq!(files.trim(), "mine\ntest");
    };
    for command in ["converge", "step default-compose 'recreate a'", "converge"] {
        project.kitchen(command).succeeds();
        project
            .kitchen("exec -c 'ls /data/rows /data/before /outside/rows /outside/before'")
            .succeeds();
        assert_intact();
    }
    project.kitchen("destroy").succeeds();
    assert_eq!(labelled(&project), Vec::<String>::new());
    assert_intact();
}

#[needs("compose", "released-kitchen")]
#[test]
fn compose_cluster_keeps_its_private_copies_and_is_upgraded() {
    for released in programs_that_recorded("compose-release") {
        let project = new_project("compose-release").program(released);
        project.kitchen("converge").succeeds();
        run_step(&project, "{step: exec a, command: touch /app/upload}");

        let project = project.program(kitchen_path());
        for (step, version) in [("recreate a", 1), ("upgrade all", 2)] {
            run_step(&project, step);
            let check = format!("ls /app/upload && grep {version} /data/version");
            run_step(&project, &format!("{{step: exec a, command: {check}}}"));
        }
        project.kitchen("destroy").succeeds();
        assert_eq!(labelled(&project), Vec::<String>::new());
        assert!(!project.has("app/upload") && !project.has("old/app/upload"));
    }
}

#[needs("compose", "released-kitchen")]
#[test]
fn compose_volumes_stay_full_until_this_build_heals_them() {
    let write = "exec pair-a-p -c 'head -c 100000 /dev/zero > /data/rows'";
    for released in programs_that_recorded("compose-memory") {
        let project = new_project("compose-memory").program(released);
        project.kitchen("converge").succeeds();
        run_step(&project, "fill-volumes a");

        let project = project.program(kitchen_path());
        project.kitchen(write).exits(10);
        project.kitchen("heal").succeeds();
        project.kitchen(write).succeeds();
        project.kitchen("destroy").succeeds();
        assert_eq!(labelled(&project), Vec::<String>::new());
    }
}

#[needs("compose", "released-kitchen")]
#[test]
fn failed_compose_test_is_resumed() {
    let steps =
        "converge a b, {step: exec a, command: mkdir /once}, {step: run, command: test -e fixed}";
    for released in released_programs() {
        let project = new_project("compose").program(released);
        let config = project.read("kitchen.yml").replace("converge a b", steps);
        let project = project.file("kitchen.yml", &config);
        project.kitchen("test").exits(10);

        let project = project.program(kitchen_path()).file("fixed", "");
        let resumed = project.kitchen("test --resume").succeeds();
        resumed.prints_no("Converging");
        assert_eq!(labelled(&project), Vec::<String>::new());
    }
}

#[needs("qemu", "released-kitchen")]
#[test]
fn qemu_cluster_is_taken_over() {
    for released in released_programs() {
        crate::qemu::assert_nothing_is_left(&take_over(new_project("qemu"), released));
    }
}

#[needs("qemu", "released-kitchen")]
#[test]
fn qemu_cluster_keeps_its_faults_and_takes_new_ones() {
    for released in released_programs() {
        let project = new_project("qemu").program(released);
        project.kitchen("converge").succeeds();
        run_step(&project, "partition a | b");

        let project = project.program(kitchen_path());
        run_step(&project, "{step: reboot b, new_address: true}");
        run_step(
            &project,
            "{step: exec a, command: ping -c 1 -W 2 b, expect: {exit_code: 1}}",
        );
        run_step(&project, "heal");
        run_step(&project, "{step: wait a, command: ping -c 1 b}");
        run_step(&project, "{step: reset a | b, port: 22}");
        run_step(
            &project,
            "{step: exec a, command: (timeout 30 nc b 22 2>&1 || true) | grep refused}",
        );
    }
}

#[needs("metal", "released-kitchen")]
#[test]
fn metal_cluster_is_taken_over() {
    for released in released_programs() {
        let lab = Lab::start("--light 2");
        let _project = take_over(lab.enter(new_project("metal")), released);
        assert_eq!(lab.lease_count(), 0);
    }
}

#[needs("released-kitchen")]
#[test]
fn a_release_respects_the_leases_of_this_build() {
    for released in released_programs() {
        let holder = new_project("pool");
        holder.kitchen("create").succeeds();
        let state = holder.path().join("home/.local/state");
        let other = new_project("pool").env("XDG_STATE_HOME", &state.to_string_lossy());
        let refused = other.program(released).kitchen("create");
        refused.exits(20).complains("by a-p of");
    }
}

#[needs("released-kitchen", "sandbox")]
#[test]
fn faults_on_one_port_stay_until_this_build_heals_them() {
    let mut programs = released_programs();
    // It had no faults on ports.
    programs.retain(|program| !program.ends_with("e52765d/kitchen"));
    assert!(!programs.is_empty());
    // Nothing listens, so a packet that arrives is refused.
    let connect = |code| {
        let command = r#"timeout 3 bash -c \": </dev/tcp/b/81\""#;
        format!(r#"{{step: exec a, command: "{command}", expect: {{exit_code: {code}}}}}"#)
    };
    for released in programs {
        let project = new_project("faults").program(released);
        project.kitchen("converge").succeeds();
        run_step(&project, "{step: partition a > b, port: 81}");
        run_step(&project, "{step: delay a > b, by: 10ms}");
        run_step(&project, "{step: kill c, silent: true}");

        let project = project.program(kitchen_path());
        run_step(&project, "{step: reset a | b, port: 80}");
        run_step(&project, &connect(124));
        project.kitchen("heal").succeeds().prints("Healed: kill c");
        run_step(&project, &connect(1));
    }
}
