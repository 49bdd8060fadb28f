//! The process that runs Ansible's commands in a container.

use crate::support::{Project, needs};

const CONFIG: &str = r#"
driver: {name: docker, image: 'banquet/debian-ansible:1', pull: never}
provisioner: {name: ansible, extra_vars: {ansible_python_interpreter: /usr/bin/python3}}
platforms: [{name: linux}]
suites: [{name: a}]
multisuites:
- name: one
  steps:
  - converge a
  - {step: wait a, command: '! grep -qxE "kitchen-agent|leftover" /proc/[0-9]*/comm', timeout: 20s}
"#;

const USER: &str = "transport: {name: docker, username: kitchen}\n";

fn project(config: &str, tasks: &str) -> Project {
    let playbook = format!("- hosts: all\n  gather_facts: false\n  tasks:{tasks}");

    Project::new()
        .file("kitchen.yml", config)
        .file("converge.yml", &playbook)
}

fn assert_converges(config: &str, tasks: &str) {
    project(config, tasks).kitchen("converge").succeeds();
}

#[needs("ansible", "docker", "docker-ansible")]
#[test]
fn one_process_carries_files_streams_and_exit_codes() {
    let tasks = r#"
  - {raw: 'echo $PPID $(cat /proc/$PPID/comm) ${LC_CTYPE-unset}', register: first}
  - copy: {src: blob, dest: /srv/blob}
  - fetch: {src: /srv/blob, dest: fetched, flat: true}
  - {raw: 'kill $PPID; sleep 3000 >/dev/null & printf $PPID; printf é >&2; kill -9 $$', register: last, failed_when: false}
  - assert:
      that:
      - first.stdout.split() == [last.stdout, 'kitchen-agent', 'unset']
      - last.stderr == 'é' and last.rc == 137
"#;
    let project = project(CONFIG, tasks);
    let bytes: Vec<u8> = (0..=255).cycle().take(9_000_000).collect();
    std::fs::write(project.path().join("blob"), &bytes).unwrap();
    project.kitchen("converge").succeeds();
    assert!(std::fs::read(project.path().join("fetched")).unwrap() == bytes);
}

#[needs("ansible", "docker", "docker-ansible")]
#[test]
fn the_next_task_has_a_new_group() {
    assert_converges(
        &[CONFIG, USER].concat(),
        r#"
  - raw: "echo added:x:4321:kitchen | sudo tee -a /etc/group"
  - raw: id -G | grep -w 4321
"#,
    );
}

#[needs("ansible", "docker", "docker-ansible")]
#[test]
fn a_time_limit_ends_the_task_and_spares_earlier_ones() {
    assert_converges(
        CONFIG,
        "
  - raw: cp /bin/sleep /leftover; sleep 3000 >/dev/null 2>&1 & echo $! >/daemon
  - {raw: /leftover 3000 & /leftover 3000, timeout: 2, ignore_errors: true}
  - raw: grep -q sleeping /proc/$(cat /daemon)/status
",
    );
}

#[needs("ansible", "docker", "docker-ansible")]
#[test]
fn a_killed_agent_fails_its_task_and_is_replaced() {
    assert_converges(
        CONFIG,
        r#"
  - {raw: kill -9 $PPID, ignore_unreachable: true, register: killed}
  - assert: {that: "'kitchen-agent was killed' in killed.msg"}
  - raw: grep -x kitchen-agent /proc/$PPID/comm
"#,
    );
}

#[needs("ansible", "docker", "docker-ansible")]
#[test]
fn a_member_without_python_runs_raw_tasks() {
    assert_converges(
        &CONFIG.replace("debian-ansible", "busybox"),
        "
  - {raw: echo hello, register: said, failed_when: said.stdout.strip() != 'hello'}
",
    );
}

#[needs("ansible", "docker", "docker-ansible")]
#[test]
fn a_time_limit_ends_what_sudo_has_started() {
    // After the removal of Python, the transport runs the task itself.
    assert_converges(
        &[CONFIG, USER].concat(),
        "
  - raw: test $(id -u) != 0 && sudo cp /bin/sleep /leftover
  - &hangs {raw: /leftover 3000, become: true, timeout: 3, ignore_errors: true}
  - raw: sudo rm /usr/bin/python3
  - meta: reset_connection
  - *hangs
",
    );
}
