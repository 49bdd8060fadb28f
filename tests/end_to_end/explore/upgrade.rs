//! `--upgrade-from` on machines that are converged.

use banquet_test_kit::repository;
use serde_json::{Value, json};

use crate::support::{Project, is_junit, needs, processes};

fn fixture() -> Project {
    Project::copy_of("fixtures/release")
}

fn git(project: &Project, arguments: &str) -> String {
    let mut command = project.other_command("git");
    command.args(["-c", "user.name=Test", "-c", "user.email=test@example.com"]);
    let output = command.args(arguments.split(' ')).output().unwrap();
    assert!(output.status.success(), "{output:?}");
    String::from_utf8(output.stdout).unwrap()
}

#[needs("sandbox")]
#[test]
fn fixture_has_a_finding_whose_reproducer_passes_after_the_fix() {
    let project = fixture();
    let ran = project
        .kitchen("explore --upgrade-from v1 --format json")
        .exits(10);
    let results: Value = serde_json::from_str(&ran.out).unwrap();
    let finding = &results["findings"][0];
    assert_eq!(
        json!([finding["rule"], finding["fault"], finding["members"]]),
        json!(["upgrades", "upgrade", ["store"]])
    );
    assert_eq!(results["upgrade"]["changes"], json!({"store": ["files"]}));
    let advice = results["upgrade"]["advice"]["summary"].as_str().unwrap();
    assert!(advice.starts_with("Do not deploy."), "{advice}");
    assert!(ran.err.contains("Suspicion (upgrades): After the upgrade"));
    assert_eq!(ran.err.matches("Finding (upgrades)").count(), 1);
    assert_eq!(processes(&project), 0);

    let reproducer = finding["reproducer"].as_str().unwrap();
    assert!(project.read(reproducer).contains("release: v1"));
    let project = project.env("KITCHEN_YAML", reproducer);
    project.kitchen("test --destroy=always").exits(10);
    project.env("FIXED", "1").kitchen("test --gate").succeeds();
}

#[needs("time", "sandbox")]
#[test]
fn failed_rollback_is_a_finding_unless_it_is_accepted_or_its_rule_is_off() {
    let project = fixture().env("FIXED", "1");
    let command = "explore --upgrade-from v1 --gate --html page.html --junit junit.xml";
    project
        .kitchen(command)
        .exits(10)
        .prints_in_order(&[
            "store: files",
            "Deploy all at once. You cannot go back.",
            "upgrade all at once",
            "safe",
            "go back",
            "UNSAFE",
        ])
        .prints("Finding (rolls-back): After the way back to v1")
        .prints_no("not tried")
        .prints_no("docker compose");
    assert!(project.read("page.html").contains("You cannot go back."));
    assert!(project.read("page.html").contains(">UNSAFE</a>"));
    assert_eq!(project.read("junit.xml").matches("<failure").count(), 1);
    project
        .kitchen(&format!("{command} --resume"))
        .exits(10)
        .prints_no("Confirming");

    project.write(
        "kitchen.local.yml",
        "explore: {accept: [{rule: rolls-back, member: store, fault: rollback}]}",
    );
    project
        .kitchen(command)
        .succeeds()
        .prints("unsafe  accepted");
    project.write("kitchen.local.yml", "explore: {rules: {rolls_back: false}}");
    project
        .kitchen(command)
        .succeeds()
        .prints("the check keeps failing, but its rule is off");
}

#[needs("time", "sandbox")]
#[test]
fn release_that_fails_when_fresh_is_named_and_ends_the_exploration() {
    for (file, release) in [
        ("app/install", "the new release"),
        ("v1/app/install", "the old release `v1`"),
    ] {
        let project = fixture().file(file, "exit 7");
        project
            .kitchen("explore --upgrade-from v1")
            .exits(11)
            .complains(&format!("{release} does not work when fresh"));
        assert_eq!(processes(&project), 0);
    }
}

#[needs("time", "git", "sandbox")]
#[test]
fn wrong_release_or_an_interruption_leaves_nothing() {
    let project = fixture().file(".gitignore", ".kitchen\n");
    for arguments in ["init -q", "add .", "commit -qm first", "tag first"] {
        git(&project, arguments);
    }
    for (release, message) in [
        ("v9", "is neither a git ref nor a directory"),
        ("first", "has the same files as the working tree"),
        ("v1 --upgrade-from first", "one ref or directory"),
    ] {
        let command = format!("explore --upgrade-from {release}");
        project.kitchen(&command).exits(3).complains(message);
        assert!(!project.has(".kitchen/releases") && !project.has(".kitchen/explore/kitchen.yml"));
    }
    project.write("notes", "");
    let running = project
        .start("explore --upgrade-from first")
        .until("Experiments");
    running.signal("INT").wait().exits(130);
    assert_eq!(processes(&project), 0);
    assert!(!project.has(".kitchen/releases"));
    assert_eq!(git(&project, "status --short"), "?? notes\n");

    for removal in ["destroy", "gc --yes"] {
        let running = project.start("explore --upgrade-from first");
        running.until("Experiments").signal("KILL").wait();
        assert!(project.has(".kitchen/releases"));
        project.kitchen(removal).succeeds();
        assert_eq!(processes(&project), 0, "{removal}");
        assert!(!project.has(".kitchen/releases"), "{removal}");
    }
}

#[needs("git", "sandbox")]
#[test]
fn gc_with_an_age_removes_only_a_checkout_that_is_older() {
    let config = "
driver: {name: sandbox}
provisioner: {name: shell, command: 'true'}
platforms: [{name: linux}]
suites: [{name: db}]
multisuites: [{name: shop, release: first, steps: [converge db]}]";
    let project = Project::new().file("kitchen.yml", config);
    for arguments in [
        "init -q",
        "add kitchen.yml",
        "commit -qm first",
        "tag first",
    ] {
        git(&project, arguments);
    }
    project.kitchen("test").succeeds();
    project.kitchen("gc --yes --older-than 6h").succeeds();
    assert!(project.has(".kitchen/releases"));
    project.kitchen("gc --yes --older-than 1ms").succeeds();
    assert!(!project.has(".kitchen/releases"));
}

#[needs("ansible", "docker", "docker-ansible", "git")]
#[test]
fn playbook_that_moves_its_data_without_a_migration_is_found() {
    let config = "
driver: {name: docker, image: 'banquet/debian-ansible:1', pull: never}
provisioner: {name: ansible, extra_vars: {ansible_python_interpreter: /usr/bin/python3}}
platforms: [{name: linux}]
suites:
- {name: db, verifier: {name: shell, remote_exec: true, command: 'grep apple $(cat /etc/db.conf)/prices'}}
multisuites:
- {name: shop, steps: [converge db, {step: exec db, command: 'echo apple > $(cat /etc/db.conf)/prices'}, verify db]}
explore: {rules: {recovers: 3s, rolls_back: false}}";
    let playbook = |directory: &str, migration: &str| {
        format!(
            "- hosts: all
  gather_facts: false
  tasks:
  - raw: {migration}
  - file: {{path: {directory}, state: directory}}
  - copy: {{content: {directory}, dest: /etc/db.conf}}"
        )
    };
    let project = Project::new()
        .file("kitchen.yml", config)
        .file(".gitignore", ".kitchen\n")
        .file("converge.yml", &playbook("/srv/db", "sync"));
    for arguments in ["init -q", "add .", "commit -qm first", "tag v1.0"] {
        git(&project, arguments);
    }
    project.write("converge.yml", &playbook("/var/lib/db", "sync"));
    project
        .kitchen("explore --upgrade-from v1.0")
        .exits(10)
        .prints("Finding (upgrades): After the upgrade from v1.0, the check still fails");

    let project = project.env("KITCHEN_YAML", ".kitchen/explore/upgrades-upgrade-all.yml");
    project.kitchen("test --destroy=always").exits(10);
    project.write(
        "converge.yml",
        &playbook("/var/lib/db", "test ! -d /srv/db || mv /srv/db /var/lib"),
    );
    project.kitchen("test --gate").succeeds();
}

#[needs("sandbox")]
#[test]
fn secret_of_the_old_release_is_not_published() {
    let config = r#"
driver: sandbox
platforms: [{name: p}]
suites:
- name: app
  provisioner: {name: shell, command: 'echo <%= ENV.fetch("VERSION", "2") %> >>/srv/versions'}
  verifier: {name: shell, remote_exec: true, command: 'test "$(sort -u /srv/versions | wc -l)" = 1'}
multisuites: [{name: shop, steps: [converge app, verify app]}]
explore: {rules: {recovers: 1s}}"#;
    // Templates must find the release's variables, whichever names follow theirs in the alphabet.
    let project = Project::new()
        .file("kitchen.yml", config)
        .env("zone", "north");
    let ran = project
        .kitchen("explore --upgrade-from VERSION=1 --upgrade-from DB_PASSWORD=made-up-password --html report.html --format json")
        .exits(10)
        .prints_no("made-up-password");
    let search = [
        "-rl",
        "--exclude=*.secret-1",
        "made-up-password",
        ".kitchen",
        "report.html",
    ];
    let found = project.other_command("grep").args(search).output().unwrap();
    assert_eq!(found.status.code(), Some(1), "{found:?}");
    let results: Value = serde_json::from_str(&ran.out).unwrap();
    let reproducer = results["findings"][0]["reproducer"].as_str().unwrap();
    project
        .env("KITCHEN_YAML", reproducer)
        .kitchen("test --destroy=always")
        .exits(10);
}

mod smoke {
    use super::*;

    /// Jenkins itself does not run here: this runs the script of the stage.
    #[needs("git", "sandbox", "xmllint")]
    #[test]
    fn documented_pipeline_tests_the_upgrade_from_the_last_tag() {
        let page = std::fs::read_to_string(repository().join("docs/guides/ci.md")).unwrap();
        let mut blocks = page.split("'''");
        let script = blocks
            .find(|block| block.contains("kitchen explore --upgrade-from"))
            .unwrap();
        let project = fixture().file(".gitignore", ".kitchen\n");
        git(&project, "init -q");
        let releases = ["v1/app", "app"].map(|directory| {
            ["install", "store"].map(|name| (name, project.read(&format!("{directory}/{name}"))))
        });
        for (files, tag) in releases.iter().zip(["v1.0", "v2.0"]) {
            for (name, text) in files {
                project.write(&format!("app/{name}"), text);
            }
            for arguments in ["add .", "commit -qm next", &format!("tag {tag}")] {
                git(&project, arguments);
            }
        }
        let output = project.script_command(script).output().unwrap();
        assert_eq!(output.status.code(), Some(10), "{output:?}");
        let report = project.read("junit-upgrade.xml");
        is_junit(&report);
        assert!(report.contains("After the upgrade from v1.0"), "{report}");
        assert!(project.has("report-upgrade.html"));
    }
}
