//! The provisioner and the verifier `ansible`, with the real Ansible and sandboxes.

use crate::support::{Project, needs, processes};

const CONFIG: &str = "\
driver: sandbox
provisioner: &ansible
  name: ansible
  group_vars: {all: {ansible_python_interpreter: /usr/bin/python3}}
verifier: *ansible
platforms: [{name: host}]
suites:
- {name: db1, roles: [db], provisioner: {extra_vars: {id: one}}}
- {name: db2, roles: [db], provisioner: {extra_vars: {id: two}}}
multisuites:
- name: pair
  steps:
";

fn cluster(steps: &str) -> Project {
    Project::new().file("kitchen.yml", &format!("{CONFIG}{steps}"))
}

fn play(hosts: &str, tasks: &str) -> String {
    format!("- hosts: {hosts}\n  gather_facts: false\n  tasks:\n{tasks}")
}

#[needs("ansible", "root", "sandbox")]
#[test]
fn files_large_output_and_delegation_pass_through_the_transport() {
    let project = cluster("  - create db*\n  - converge db1\n  - verify db2\n");
    let bytes: Vec<u8> = (0..=255).cycle().take(200_000).collect();
    std::fs::write(project.path().join("blob"), &bytes).unwrap();
    let converge = "  - copy: {src: blob, dest: '/srv/blob of {{ id }}'}\n    delegate_to: db2\n";
    let verify = "  - name: the file comes back
    fetch: {src: /srv/blob of one, dest: fetched, flat: true}
  - slurp: {src: /srv/blob of one}
    register: blob
  - name: the output is whole
    assert: {that: blob.content | length == 266668}
  - {name: a tolerated failure, fail: {}, ignore_errors: true}
";
    let project = project
        .file("converge.yml", &play("db", converge))
        .file("verify.yml", &play("db2", verify));
    project.kitchen("test --gate --junit junit.xml").succeeds();
    assert!(std::fs::read(project.path().join("fetched")).unwrap() == bytes);
    let junit = project.read("junit.xml");
    assert!(
        junit.contains("the output is whole") && junit.contains("ignored its failure"),
        "{junit}"
    );
}

#[needs("ansible", "root", "sandbox")]
#[test]
fn a_retry_runs_the_playbook_for_all_members() {
    let project = cluster("  - {step: converge db*, retries: 1}\n");
    let tasks = "  - raw: test -e /srv/tried || { touch /srv/tried; false; }
    when: id == 'two'
  - debug: {msg: '{{ id }} ends beside {{ ansible_play_hosts | length }}'}
";
    let ran = project
        .file("converge.yml", &play("db", tasks))
        .kitchen("test");
    ran.succeeds().prints("two ends beside 2");
}

#[needs("ansible", "root", "sandbox")]
#[test]
fn a_member_that_another_one_stopped_has_not_failed_as_expected() {
    let project = cluster("  - create db*\n  - {step: verify db*, expect_failure: true}\n");
    let tasks = "  - {name: is first, assert: {that: inventory_hostname == 'db1'}, any_errors_fatal: true}\n";
    let ran = project
        .file("verify.yml", &play("db", tasks))
        .kitchen("test --destroy=always");
    ran.exits(10).complains("stopped by task `is first` on db2");
}

#[needs("ansible", "root", "sandbox")]
#[test]
fn playbooks_that_prove_nothing_fail() {
    for (step, playbook, code, message) in [
        (
            "converge db*",
            play("dbs", "  - debug: {}\n"),
            11,
            "no task of play.yml is for db1 or db2",
        ),
        (
            "verify db*",
            play("db", "  - {debug: {}, when: false}\n"),
            10,
            "no test was run",
        ),
        (
            "converge db*, expect_failure: true",
            play("db", "  - no_such_module: {}\n"),
            11,
            "no_such_module",
        ),
    ] {
        let steps = format!("  - create db*\n  - {{step: {step}, playbook: play.yml}}\n");
        let project = cluster(&steps);
        let ran = project
            .file("play.yml", &playbook)
            .kitchen("test --destroy=always");
        ran.exits(code).complains(message);
    }
}

#[needs("ansible", "root", "sandbox")]
#[test]
fn only_a_task_that_can_fail_tests_its_members() {
    let playbooks = [
        ("db", "{set_fact: {a: 1}}", 2),
        ("db", "{raw: 'false', failed_when: false}", 2),
        ("db", "{fail: {}, when: \"'dbs' in group_names\"}", 2),
        ("db1", "{raw: 'true', run_once: true}", 1),
        ("db", "{raw: 'true', run_once: true}", 0),
        ("db", "{debug: {}, failed_when: 1 > 2}", 0),
        ("db", "{fail: {}, when: 1 > 2}", 0),
        (
            "db1",
            "{raw: 'true', delegate_to: '{{ item }}', loop: [db2, db1]}",
            0,
        ),
        ("localhost", "{assert: {that: 1 < 2}}", 0),
    ];
    let steps = (1..=playbooks.len())
        .map(|it| format!("  - {{step: verify db1 db2, playbook: {it}.yml}}\n"));
    let project = cluster(&String::from_iter(steps));
    for ((hosts, task, _), number) in playbooks.iter().zip(1..) {
        project.write(
            &format!("{number}.yml"),
            &play(hosts, &format!("  - debug: {{}}\n  - {task}\n")),
        );
    }
    let output = project.kitchen("test").exits(10).transcript();
    for ((_, task, untested), number) in playbooks.iter().zip(1..) {
        let is_untested =
            |member: &u8| output.contains(&format!("[member-not-tested]: step {number}.{member}"));
        assert_eq!(
            (1..=2).filter(is_untested).count(),
            *untested,
            "{task}\n{output}"
        );
    }
}

#[needs("ansible", "root", "sandbox")]
#[test]
fn play_that_misses_its_hosts_is_reported() {
    let steps = "  - create db db2\n  - converge db db2\n  - verify db db2\n";
    let project = cluster(steps);
    let config = project.read("kitchen.yml").replace("db1", "db");
    let config = config.replace(
        "  name: ansible\n",
        "  name: ansible\n  inventory: [hosts.ini]\n",
    );
    let check = "  - assert: {that: true}\n";
    let complete = ["all", "all:&db", "db:!db2", "db:db2", "mixed"];
    let complete = complete.map(|hosts| play(hosts, check)).concat();
    let project = project
        .file("kitchen.yml", &config)
        .file(
            "hosts.ini",
            "[own]\nreal ansible_connection=local\n[mixed]\nreal\ndb2\n",
        )
        .file("converge.yml", &complete)
        .file("verify.yml", &complete);
    project
        .kitchen("test --gate")
        .succeeds()
        .prints_no("did not run on");

    let add = "  - add_host: {name: added, groups: dyn, ansible_connection: local}\n";
    let missing = ["dyn", "db2:own", "db"].map(|hosts| play(hosts, check));
    let playbook = play("db2", &format!("{add}{check}")) + &missing.concat();
    let ran = project
        .file("converge.yml", &playbook)
        .file("verify.yml", &playbook)
        .kitchen("test --gate --destroy=always");
    let output = ran.exits(10).prints("[tests-not-run]").transcript();
    for (name, host) in [("dyn", "added"), ("db2:own", "real"), ("db", "db2")] {
        for start in [
            format!("warning: the play `{name}` of converge.yml"),
            format!("the play `{name}` of verify.yml"),
        ] {
            let warning = format!("{start} did not run on {host}:");
            assert!(output.contains(&warning), "{warning}\n{output}");
        }
    }
}

#[needs("ansible", "root", "sandbox")]
#[test]
fn a_time_limit_ends_the_playbook() {
    let project = cluster("  - {step: converge db*, timeout: 3s}\n");
    let project = project.file("converge.yml", &play("db", "  - raw: sleep 3000\n"));
    project
        .kitchen("test --destroy=always")
        .exits(11)
        .complains(" 3s (`timeout`");
    assert_eq!(processes(&project), 0);
}

#[test]
fn a_missing_ansible_stops_the_run_before_any_machine_but_not_validate() {
    let config = "driver: dummy\nprovisioner: {name: ansible, ansible_playbook_bin: no-such-ansible}\n\
                  platforms: [{name: host}]\nsuites: [{name: a}]\n";
    let project = Project::new()
        .file("kitchen.yml", config)
        .file("converge.yml", "[]");
    project.kitchen("validate").succeeds();
    project
        .kitchen("converge")
        .exits(3)
        .complains("no-such-ansible")
        .prints_no("Creating");
}

#[test]
fn a_users_own_plugin_named_ansible_wins() {
    let config =
        "driver: dummy\nprovisioner: ansible\nplatforms: [{name: host}]\nsuites: [{name: a}]\n";
    Project::new()
        .file("kitchen.yml", config)
        .script(
            "kitchen-plugins/kitchen-provisioner-ansible",
            "#!/bin/sh\necho my own plugin >&2\nexit 1\n",
        )
        .kitchen("converge")
        .exits(3)
        .complains("kitchen-provisioner-ansible");
}

mod smoke {
    use super::*;

    #[needs("ansible", "root", "sandbox")]
    #[test]
    fn results_and_idempotence_are_per_member() {
        let project = cluster("  - {step: converge db*, idempotent: true}\n");
        let tasks = "  - block: [fail: {}]
    rescue: [debug: {}]
  - {name: drifts, debug: {}, changed_when: id == 'two'}
";
        let ran = project
            .file("converge.yml", &play("db", tasks))
            .kitchen("test --destroy=always");
        let ran = ran.exits(11).complains("it changed: drifts");
        let ran = ran
            .prints("Finished converging <db1-host>")
            .prints_no("Finished converging <db2-host>");
        assert_eq!(ran.transcript().matches("PLAY RECAP").count(), 1);
    }
}
