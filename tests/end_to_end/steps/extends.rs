//! `extends`: several scenarios on the same suites, each on its own machines.
#![cfg(unix)]

use crate::support::{Project, needs};

const SCENARIOS: &str = "platforms: [{name: host}]
suites: [{name: web}, {name: db}]
multisuites:
- name: install
  steps: [converge web db, verify web, destroy web, destroy db]
- name: failover
  extends: install
  steps: [kill db, verify web]
";

#[needs("sandbox")]
#[test]
fn both_scenarios_run_at_the_same_time_on_separate_machines() {
    let project = Project::new().file(
        "kitchen.yml",
        r#"driver: sandbox
provisioner: {name: shell, command: 'echo $KITCHEN_INSTANCE_NAME >> /etc/converged'}
platforms: [{name: host}]
suites: [{name: web}, {name: db}]
multisuites:
- name: install
  steps:
  - converge web db
  - step: run
    command: touch $KITCHEN_CLUSTER; until test -e install-host -a -e failover-host; do sleep 0.1; done
    timeout: 60s
  - {step: exec web, command: 'getent hosts db', expect: {contains: '{{peers.db.address}}'}}
- name: failover
  extends: install
  steps:
  - {step: exec db, command: 'test "$(cat /etc/converged)" = failover-db-host'}
"#,
    );
    project.kitchen("test -c 2 --destroy=never").succeeds();
    project.kitchen("destroy install").succeeds();
    assert!(!project.has(".kitchen/db-host.yml"));
    assert!(project.has(".kitchen/logs/failover-db-host.log"));
    project
        .kitchen("exec failover-web -c 'cat /etc/converged; echo $KITCHEN_PEERS'")
        .succeeds()
        .prints("failover-web-host")
        .prints(r#""suite":"db","instance":"failover-db-host""#);
}

#[test]
fn copies_are_listed_and_selected_by_their_names() {
    let project = Project::new().file("kitchen.yml", &format!("driver: dummy\n{SCENARIOS}"));
    let names = |arguments: &str| project.kitchen(arguments).succeeds().out;
    assert_eq!(names("list --bare"), "install-host\nfailover-host\n");
    assert_eq!(
        names("list --bare --instances failover"),
        "failover-web-host\nfailover-db-host\n"
    );
    assert_eq!(names("list --bare web-host"), "web-host\n");
    project
        .kitchen("login failover")
        .exits(2)
        .complains("* failover-web-host");
}

#[needs("bats", "sandbox")]
#[test]
fn an_inherited_verify_runs_the_tests_of_its_own_multisuite() {
    let head = "driver: sandbox\nprovisioner: dummy\nverifier: bats\n";
    let test = |name: &str| format!("@test \"{name}\" {{\n  true\n}}\n");
    Project::new()
        .file("kitchen.yml", &format!("{head}{SCENARIOS}"))
        .file("test/integration/install/bats/a.bats", &test("installed"))
        .file("test/integration/failover/bats/a.bats", &test("survived"))
        .kitchen("test failover")
        .succeeds()
        .prints_no("tests-not-run")
        .prints_in_order(&["installed", "In force: kill db", "survived"]);
}

#[test]
fn copies_are_destroyed_although_extends_is_wrong() {
    let text = format!("driver: dummy\n{SCENARIOS}");
    let project = Project::new().file("kitchen.yml", &text);
    project.kitchen("create failover").succeeds();
    assert!(project.has(".kitchen/failover-db-host.yml"));
    let misspelt = text.replace("extends: install", "extends: instal");
    project.write("kitchen.yml", &misspelt);
    project
        .kitchen("list")
        .exits(3)
        .complains("Did you mean `install`?");
    project.kitchen("destroy").succeeds();
    assert!(!project.has(".kitchen/failover-db-host.yml"));
}
