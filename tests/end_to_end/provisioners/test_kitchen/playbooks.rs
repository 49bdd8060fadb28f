//! The inventory and the commands of `ansible_playbook`.

use crate::support::{Project, needs};

fn project(keys: &str, plays: &str) -> Project {
    let kitchen = format!(
        "driver: {{name: docker, image: 'banquet/debian-ansible:1', prepare: false, network: none}}\n\
         provisioner: {{name: ansible_playbook, playbook: site.yml, {keys}}}\n\
         platforms: [{{name: debian-12}}]\nsuites: [{{name: web}}, {{name: db}}]\n"
    );
    let project = Project::new().file("kitchen.yml", &kitchen);
    project.file("site.yml", plays)
}

fn play(hosts: &str, task: &str) -> String {
    format!("- {{hosts: {hosts}, gather_facts: false, tasks: [{{{task}}}]}}\n")
}

#[needs("docker-ansible")]
#[test]
fn a_play_for_an_added_host_runs_but_none_for_a_peer() {
    let plays = play("all", "add_host: {name: guest, ansible_connection: local}")
        + &play("db", "fail: {msg: a peer was converged}")
        + &play("guest", "fail: {msg: the guest is broken}");
    let project = project("hosts: all, ansible_connection: ssh", &plays);
    let cluster = "multisuites: [{name: m, steps: [create db, converge web]}]";
    for more in ["", cluster] {
        project.write("kitchen.local.yml", more);
        let name = if more.is_empty() { "web" } else { "m" };
        let ran = project.kitchen(&format!("test {name} --destroy=always"));
        ran.exits(11).prints("the guest is broken");
    }
}

#[needs("docker-ansible")]
#[test]
fn a_suite_is_a_group_only_if_nothing_else_would_run() {
    let for_suite = play("web", "debug: {msg: play of the suite}");
    let mixed = play("all", "debug: {}") + &for_suite;
    let with_variables = project("hosts: app", &mixed).file("group_vars/web.yml", "a: 1");
    let ran = with_variables.kitchen("converge web");
    ran.succeeds()
        .prints("group_vars/web is not used")
        .prints("a play for `web` was skipped")
        .prints_no("play of the suite");

    let ran = project("hosts: app", &for_suite).kitchen("converge web");
    ran.succeeds()
        .prints_in_order(&["runs again", "play of the suite"]);

    let ran = project("", &mixed).kitchen("converge web");
    ran.succeeds().prints("play of the suite");
}

#[needs("docker-ansible")]
#[test]
fn the_idempotency_test_measures_with_any_callback() {
    let keys = "hosts: all, idempotency_test: true, idempotency_skip_tags: [once], \
                env_vars: {ANSIBLE_STDOUT_CALLBACK: oneline}";
    for (task, code) in [
        ("debug: {}", 0),
        ("command: id, tags: [once]", 0),
        ("command: id", 11),
    ] {
        let project = project(keys, &play("all", task));
        project.kitchen("converge web").exits(code);
    }
}

#[needs("docker-ansible")]
#[test]
fn a_command_that_names_an_uploaded_file_starts_beside_it() {
    let keys = "hosts: all, ansible_playbook_command: ansible-playbook -i hosts site.yml";
    let project = project(keys, &play("all", "debug: {msg: found}"));
    project.kitchen("converge web").succeeds().prints("found");
}

#[needs("docker-ansible")]
#[test]
fn a_command_gets_the_configuration_of_the_project_or_of_its_own_directory() {
    let show = "ansible-config dump --only-changed";
    let elsewhere = format!("cd /srv && printf \"[defaults]\\\\nforks=9\" >ansible.cfg && {show}");
    for (command, forks) in [(show, 7), (&elsewhere, 9)] {
        let keys = format!("hosts: all, sudo: false, ansible_playbook_command: '{command}'");
        let project = project(&keys, "").file("ansible.cfg", "[defaults]\nforks=7");
        let ran = project.kitchen("converge web").succeeds();
        ran.prints(&format!("ansible.cfg) = {forks}"));
    }
}
