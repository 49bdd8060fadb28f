//! A playbook on three containers, against the same on three hosts with Ansible's connection `local`.

use std::process::Command;

use banquet_test_kit::measure::{Table, pair, time};
use banquet_test_kit::{check_command, check_images};

use crate::project;

const CONFIG: &str = "
driver: {name: docker, image: 'banquet/debian-ansible:1', pull: never}
provisioner: {name: ansible, extra_vars: {base: /srv}}
platforms: [{name: linux}]
suites: [{name: m1}, {name: m2}, {name: m3}]
multisuites: [{name: bench, steps: [converge m1 m2 m3]}]
";
const PLAY: &str = "
- hosts: all
  gather_facts: false
  vars:
    ansible_python_interpreter: /usr/bin/python3
    place: '{{ base }}/{{ inventory_hostname }}'
  tasks:
";
/// `lineinfile` changes the file, so each `copy` sends it again.
const FIVE_TASKS: &str = "
  - file: {path: '{{ place }}', state: directory}
  - copy: {content: 'port = 80', dest: '{{ place }}/app.conf'}
  - lineinfile: {path: '{{ place }}/app.conf', line: 'workers = 4'}
  - command: cat '{{ place }}/app.conf'
  - stat: {path: '{{ place }}/app.conf'}
";

pub fn measure(table: &mut Table, runs: usize) {
    if let Err(reason) = check_command("ansible-playbook", &["--version"])
        .and_then(|()| check_images(&["debian-ansible"]))
    {
        return println!("Ansible is not measured: {reason}");
    }
    let playbook = [PLAY, &FIVE_TASKS.repeat(4)].concat();
    let project = project::with_config(CONFIG).file("converge.yml", &playbook);
    time(&mut project.command("create"));
    let mut local = Command::new("ansible-playbook");
    local
        .args([
            "--connection=local",
            "--inventory=m1,m2,m3",
            "converge.yml",
            "--extra-vars",
        ])
        .arg(serde_json::json!({"base": project.path()}).to_string())
        .current_dir(project.path());
    let times = pair(
        runs,
        || time(&mut project.command("converge")),
        || time(&mut local),
    );
    table.ratio(
        "`ansible`: 20 tasks on 3 containers",
        &times,
        "the connection `local`",
        1.25,
    );
}
