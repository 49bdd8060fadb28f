//! Ordinary playbooks, with the real Ansible, and images with systemd.

use super::{GATE, case, cluster, edit};
use crate::support::{Project, needs};

const HEAD: &str = "driver: sandbox
provisioner:
  name: ansible
  group_vars: {all: {ansible_python_interpreter: /usr/bin/python3}}
suites: [{name: db}, {name: web}, {name: cache-a, roles: [store]}]";

const GATHER: &str = "- hosts: all
  gather_subset: ['!all', network]
  environment: {COPY: \"{{ lookup('env', 'API_TOKEN') }}\"}
  tasks:
  - set_fact: {kept: 1, cacheable: true}
  - set_fact: {forgotten: 1}
";

fn asserting(conditions: &[&str]) -> String {
    let conditions = serde_json::json!(conditions);
    format!("- {{hosts: all, gather_facts: false, tasks: [assert: {{that: {conditions}}}]}}\n")
}

fn project(steps: &str) -> Project {
    cluster(HEAD, steps)
}

#[needs("ansible", "ip", "root", "sandbox")]
#[test]
fn facts_last_as_long_as_their_machine() {
    let known = [
        "hostvars[groups.db[0]].ansible_default_ipv4.address == kitchen_peers.db.address",
        "hostvars.db.ansible_facts.hostname == 'db-host'",
        "hostvars.db.kept == 1 and hostvars.db.forgotten is undefined",
        "hostvars.db.ansible_env.HOME == '/root' and hostvars.db.ansible_env.COPY is undefined",
    ];
    let project = project("- converge db\n- {step: converge web, playbook: known.yml}")
        .env("API_TOKEN", "a-secret-of-the-test")
        .file("converge.yml", GATHER)
        .file("known.yml", &asserting(&known))
        .file(
            "unknown.yml",
            &asserting(&["hostvars.db.ansible_hostname is undefined"]),
        );
    project.kitchen("converge").succeeds().prints_no("WARNING");
    project.kitchen("test --from 2 --destroy=never").succeeds();

    project.kitchen("destroy db-host").succeeds();
    edit(&project, "known.yml", "unknown.yml");
    project.kitchen("test --from 2").succeeds();
}

#[needs("ansible", "root", "sandbox")]
#[test]
fn suite_is_a_group_without_changing_variables_or_roles() {
    let conditions = [
        "groups.db == ['db'] and groups.web == ['web'] and groups['cache-a'] == ['cache-a']",
        "'web' in hostvars.web.group_names",
        "hostvars['cache-a'].group_names == ['store']",
        "stage == 'test'",
    ];
    project("- converge all")
        .file("converge.yml", &asserting(&conditions))
        .file("group_vars/all.yml", "stage: test")
        .file("group_vars/db.yml", "stage: production")
        .kitchen("converge")
        .succeeds()
        .prints("`roles: [db]`")
        .prints_no("WARNING");
}

#[needs("ansible", "ip", "root", "sandbox")]
#[test]
fn sandbox_has_a_default_address() {
    case("sandbox-has-no-default-address")
        .kitchen(GATE)
        .succeeds();
}

#[needs("bash", "ip", "sandbox")]
#[test]
fn outside_addresses_fail_at_once_and_the_user_can_add_a_default_route() {
    let steps = "- step: exec web
  command: bash -c '</dev/tcp/192.0.2.1/80; </dev/udp/192.0.2.1/53; true' 2>&1 | grep -c 'connect. Network is unreachable'
  expect: {contains: 2}
- {step: exec web, command: 'ip route add default dev eth0 && bash -c \"</dev/udp/192.0.2.1/53\"'}";
    cluster("driver: sandbox\nsuites: [{name: web}]", steps)
        .kitchen(GATE)
        .succeeds();
}

#[needs("docker-systemd")]
#[test]
fn failure_beside_an_idle_systemd_names_the_key_that_helps() {
    let project = case("no-hint-about-systemd");
    project
        .kitchen("converge")
        .exits(11)
        .complains("`systemd: true`");
    project
        .kitchen("converge app-debian")
        .exits(11)
        .complains("`systemd: true`");

    edit(&project, "name: docker,", "name: docker, systemd: true,");
    project
        .kitchen("converge")
        .exits(11)
        .prints("changed: systemd");
    edit(&project, "is-active dbus", "is-active nothing");
    let failed = project.kitchen(GATE).exits(10);
    assert!(
        !failed.transcript().contains("`systemd: true`"),
        "{}",
        failed.transcript()
    );
}

#[needs("docker-systemd")]
#[test]
fn unit_with_the_hardening_of_debians_redis_starts() {
    let head = "driver: {name: docker, image: 'banquet/debian-systemd:1', systemd: true, cap_add: SYS_ADMIN, security_opt: apparmor=unconfined}\nsuites: [{name: db}]";
    let steps = r"- step: exec db
  command: |
    printf '%s\n' '[Service]' Type=oneshot User=daemon ProtectProc=invisible PrivateUsers=true ExecStart=/bin/true >/run/systemd/system/db.service
    systemctl start db";
    cluster(head, steps).kitchen(GATE).succeeds();
}
