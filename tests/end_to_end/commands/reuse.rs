//! `test --reuse`: exactly the steps run that a change concerns.
#![cfg(target_os = "linux")]

use rand::seq::SliceRandom;

use crate::commands::snapshots::DOCKER;
use crate::support::{Project, ask_docker, needs};

/// Each step adds a line to `/log`, so the last one sees whether any was lost or done twice.
const CHAIN: &str = r#"
driver: DRIVER
platforms: [{name: p}]
suites:
- name: a
  driver: {hostname: machine-0}
  roles: [role-0]
  lifecycle: {pre_converge: [{remote: ': hook-0'}]}
  provisioner: {name: shell, reads: extra, environment: {WORD: setting-0, PASSWORD: hush-hush-0}}
  verifier: {name: shell, remote_exec: true, command: ': test-0; test "$(echo $(cat /log))" = "one two"'}
multisuites:
- name: c # comment-0
  steps:
  - {step: converge a, checkpoint: true}
  - {step: run, command: 'cat named.txt; : $NAMED', reads: [declared], checkpoint: true}
  - {step: exec a, command: ': command-0; echo two >>/log'}
  - verify a
"#;

/// A kind of input, and the first step that runs when it changes.
const CHANGES: [(&str, usize); 20] = [
    ("machine", 1),
    ("role", 1),
    ("hook", 1),
    ("setting", 1),
    ("hush-hush", 1),
    ("command", 3),
    ("test", 4),
    ("comment", 4),
    ("./bootstrap.sh", 1),
    ("./data/new", 1),
    ("./data/old~", 1),
    ("./extra", 1),
    ("./named.txt", 2),
    ("./declared/file", 2),
    ("./unrelated", 4),
    ("./test/integration/a/file", 4),
    ("$TKENV_A", 1),
    ("$NAMED", 2),
    ("$UNRELATED", 4),
    ("by hand", 4),
];

/// The number of the first step that really ran. All after it must have run too.
#[track_caller]
fn first_run(project: &Project, options: &str) -> usize {
    let ran = project
        .kitchen(&format!("test --reuse {options}"))
        .succeeds();
    let reused =
        Vec::from_iter((1..10).filter(|it| ran.out.contains(&format!("Step {it} is reused"))));
    assert_eq!(
        reused,
        Vec::from_iter(1..=reused.len()),
        "{}",
        ran.transcript()
    );
    println!("{}", ran.transcript());
    reused.len() + 1
}

fn chain(driver: &str) -> Project {
    Project::new()
        .file("kitchen.yml", &CHAIN.replace("DRIVER", driver))
        .file("bootstrap.sh", "echo one >>/log\n")
        .file("extra", "")
        .file("named.txt", "")
        .file("declared/file", "")
}

fn each_change_runs_the_right_steps(mut project: Project) -> Project {
    let mut changes = CHANGES;
    changes.shuffle(&mut rand::rng());
    assert_eq!(first_run(&project, "-d never"), 1);
    for (what, first) in changes {
        match what.split_at(1) {
            ("$", name) => project = project.env(name, "1"),
            (".", _) => project.write(what, "echo one >>/log # changed\n"),
            _ if what == "by hand" => {
                drop(project.kitchen("exec -c 'echo hand >>/log'").succeeds());
            }
            _ => project.write(
                "kitchen.yml",
                &project
                    .read("kitchen.yml")
                    .replace(&format!("{what}-0"), &format!("{what}-1")),
            ),
        }
        assert_eq!(
            first_run(&project, "-d never"),
            first,
            "{what} in {changes:?}"
        );
    }
    assert!(!project.read(".kitchen/reuse/c-p.json").contains("hush"));
    project
}

#[needs("docker", "docker-redis")]
#[test]
fn each_change_runs_the_right_steps_on_docker() {
    let image = format!("banquet/reuse:{}", banquet_sdk_testing::unique());
    ask_docker(&["tag", "banquet/busybox:1", &image]);
    let project =
        each_change_runs_the_right_steps(chain(&DOCKER.replace("banquet/busybox:1", &image)));
    ask_docker(&["tag", "banquet/debian-redis:1", &image]);
    let planned = project.kitchen("plan --reuse");
    ask_docker(&["rmi", &image]);
    planned.prints("create: runs because the image of a changed");
}

#[needs("time", "sandbox")]
#[test]
fn plan_and_reports_say_what_is_reused_and_why_not() {
    let project = chain("sandbox");
    project
        .kitchen("plan --reuse")
        .prints("no earlier run was kept");
    first_run(&project, "");
    project.write("declared/file", "new");
    project.kitchen("plan --reuse").prints_in_order(&[
        "1 converge a: valid since",
        "runs because file declared/file changed",
        "before it changed",
    ]);
    project
        .kitchen("plan --why 2")
        .prints("input: file named.txt");
    assert_eq!(
        first_run(&project, "--junit junit.xml --html report.html"),
        2
    );
    for report in ["junit.xml", "report.html"] {
        assert!(
            project.read(report).contains("reused: valid since"),
            "{report}"
        );
    }
    project.write(
        "kitchen.yml",
        &project.read("kitchen.yml").replace("setting-0", "other"),
    );
    project
        .kitchen("plan --why 1")
        .prints("`environment` of the provisioner of a (kitchen.yml:9) changed");
}

#[needs("time", "sandbox")]
#[test]
fn plan_does_not_name_a_file_that_only_became_an_input() {
    let steps = "converge a, {step: run, command: 'true', reads: [old]}, converge b";
    let project = single("driver: sandbox\nprovisioner: dummy", steps)
        .file("old", "")
        .file("new", "");
    project.kitchen("test --reuse --destroy=never").succeeds();
    let edited = project.read("kitchen.yml").replace("[old]", "[new]");
    project.write("kitchen.yml", &edited);
    project
        .kitchen("plan --reuse")
        .prints("runs because the step")
        .prints_no("file old")
        .prints_no("file new");
}

fn single(top: &str, steps: &str) -> Project {
    let config = format!(
        "{top}\nplatforms: [{{name: p}}]\nsuites: [{{name: a}}, {{name: b}}]\nmultisuites: [{{name: c, steps: [{steps}]}}]"
    );
    Project::new()
        .file("kitchen.yml", &config)
        .file("input", "")
}

#[needs("time", "sandbox")]
#[test]
fn what_cannot_be_known_to_be_valid_runs_again() {
    for (top, second, first) in [
        ("", "converge a", 4),
        ("", "{step: converge a, reuse: false}", 2),
        ("", "{step: run, command: 'true'}", 2),
        ("", "{step: converge a, reads: missing}", 2),
        (
            "",
            "{step: run, command: 'echo >input; : >input', reads: input}",
            1,
        ),
        (
            "",
            "{step: exec a, command: 'false', allow_failure: true}",
            1,
        ),
        (
            "",
            "{step: exec a, command: 'echo 1', expect: {contains: 1}}",
            2,
        ),
        ("", "{step: verify a, checkpoint: true}", 3),
        ("lifecycle: {pre_converge: 'true'}", "converge a", 1),
        ("reuse: {for: 1ms}", "converge a", 1),
    ] {
        let project = single(
            &format!("driver: sandbox\nverifier: dummy\n{top}"),
            &format!("converge a, {second}, converge a, verify a"),
        );
        assert_eq!(
            [first_run(&project, ""), first_run(&project, "")],
            [1, first],
            "{top} {second}"
        );
    }
}

#[test]
fn without_snapshots_only_untouched_living_machines_are_reused() {
    let project = single("driver: dummy\nverifier: dummy", "converge a, verify a");
    for (before, first) in [
        ("list", 1),
        ("list", 2),
        ("converge a-p", 1),
        ("exec -c true", 1),
        ("destroy", 1),
    ] {
        project.kitchen(before).succeeds();
        assert_eq!(first_run(&project, "-d never"), first, "{before}");
    }
    let point = ".kitchen/reuse/c-p.json";
    project.write(
        point,
        &project.read(point).replace("\"at\":\"2", "\"at\":\"3"),
    );
    project
        .kitchen("plan --reuse")
        .prints("the clock was set back");
}

#[needs("time", "sandbox")]
#[test]
fn a_service_that_a_restore_does_not_bring_back_is_converged_again() {
    let project = Project::copy_of("fixtures/hello-db");
    assert_eq!([first_run(&project, ""), first_run(&project, "")], [1, 6]);
    project.write(
        "kitchen.yml",
        &project
            .read("kitchen.yml")
            .replace("  start:", "  #")
            .replace("  ready:", "  #"),
    );
    project
        .kitchen("test --reuse")
        .succeeds()
        .prints("no longer listens on port")
        .prints_no("is reused");
}

#[needs("docker", "sandbox")]
#[test]
fn start_does_not_hide_a_service_that_the_converge_forgot() {
    let config = "driver: DRIVER\nprovisioner: {name: shell}\nplatforms: [{name: p}]\n\
        verifier: {name: shell, remote_exec: true, command: test -e /pid}\n\
        suites: [{name: a, start: sh /start}]";
    // It returns when its process has its name.
    let install = "echo 'tail -f /dev/null >/dev/null 2>&1 & echo $! >/pid; \
        until grep -q tail /proc/$!/comm; do :; done' >/start\n";
    for driver in ["sandbox", DOCKER] {
        let project = Project::new()
            .file("kitchen.yml", &config.replace("DRIVER", driver))
            .file("bootstrap.sh", install);
        let test = || project.kitchen("test --reuse --destroy=always");
        test().exits(10);
        // Without a changed input, the next run would not restore anything.
        project.write(
            "kitchen.yml",
            &project
                .read("kitchen.yml")
                .replace("test -e /pid", "test -f /pid"),
        );
        test()
            .exits(10)
            .prints("a-p runs a process `tail` after the restore");
        project.write("bootstrap.sh", &format!("{install}sh /start\n"));
        test().succeeds();
        test().succeeds().prints("is reused");
    }
}

#[needs("nftables", "sandbox")]
#[test]
fn what_a_restore_loses_does_not_turn_a_failure_into_a_pass() {
    // It returns when its process has its name.
    let daemon = "tail -f /dev/null >/dev/null 2>&1 & until grep -q tail /proc/$!/comm; do :; done";
    for (converge, is_there, warning) in [
        (
            daemon,
            "grep -qx tail /proc/*/comm",
            "no longer runs a process `tail`",
        ),
        (
            "ip route add blackhole 192.0.2.1",
            "ip route | grep black",
            "has fewer routes",
        ),
        (
            "mount -t tmpfs lost /mnt",
            "grep ^lost /proc/mounts",
            "has fewer mounts",
        ),
        (
            "nft add table inet lost",
            "nft list tables | grep lost",
            "has fewer firewall rules",
        ),
    ] {
        let config = format!(
            "driver: sandbox\nplatforms: [{{name: p}}]\nsuites: [{{name: a}}]\n\
             provisioner: {{name: shell, command: '{converge}'}}\n\
             verifier: {{name: shell, remote_exec: true, command: '! {is_there}'}}"
        );
        let project = Project::new().file("kitchen.yml", &config);
        let test = || project.kitchen("test --reuse --destroy=always");
        test().exits(10);
        project.write(
            "kitchen.yml",
            &config.replace("command: '! ", "command: ':; ! "),
        );
        test().exits(10).prints(warning);
    }
}

#[needs("sandbox")]
#[test]
fn an_instance_outside_of_clusters_is_reused_as_the_file_says() {
    let config = "reuse: true\ndriver: sandbox\nprovisioner: {name: shell, command: touch /made}\n\
        verifier: {name: shell, remote_exec: true, command: rm /made}\nplatforms: [{name: p}]\nsuites: [{name: a}]";
    let project = Project::new().file("kitchen.yml", config);
    project.kitchen("test").succeeds().prints("Converging");
    project
        .kitchen("test")
        .succeeds()
        .prints("is reused")
        .prints_no("Converging");
    project
        .kitchen("test --no-reuse")
        .succeeds()
        .prints("Converging");
}

#[test]
fn failed_runs_only_the_verify_that_failed() {
    let project = single(
        "driver: dummy\nverifier: {name: shell, command: test -e $KITCHEN_SUITE}",
        "converge a, {concurrent: [verify a, verify b]}",
    )
    .file("a", "");
    project.kitchen("test").exits(10);
    project.kitchen("test --failed").exits(10);
    project.write("b", "");
    project
        .kitchen("test --failed")
        .succeeds()
        .prints("Verifying <b-p>")
        .prints_no("Verifying <a-p>")
        .prints_no("Converging");
    for command in ["plan --failed", "test --failed"] {
        project
            .kitchen(command)
            .exits(2)
            .complains("no failed step");
    }
}

#[needs("sandbox")]
#[test]
fn a_build_runs_again_when_its_old_source_comes_back() {
    let config = "driver: sandbox\nplatforms: [{name: p}]\nsuites: [{name: a}]\n\
                  verifier: {name: shell, command: grep good out}\n\
                  multisuites: [{name: c, steps: [{step: run, command: sh build *.c, reads: []}, verify a]}]";
    let project = Project::new()
        .file("kitchen.yml", config)
        .file("build", "cp $1 out");
    for (source, code) in [("bad", 10), ("good", 0), ("bad", 10)] {
        project.write("a.c", source);
        project.kitchen("test --reuse --destroy=always").exits(code);
    }
    project.kitchen("test --failed").exits(2);
}

mod smoke {
    use super::*;

    #[needs("time", "sandbox")]
    #[test]
    fn each_change_runs_the_right_steps_on_sandboxes() {
        each_change_runs_the_right_steps(chain("sandbox"));
    }
}
