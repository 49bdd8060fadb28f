//! Commands that only read a project.

use crate::support::Project;

fn project(keys: &str) -> Project {
    let kitchen = format!("platforms: [{{name: centos-7}}]\nsuites: [{{name: web}}]\n{keys}");
    Project::new().file("kitchen.yml", &kitchen)
}

#[test]
fn plan_and_diagnose_name_the_image_or_box() {
    for (driver, key, name) in [
        ("docker", "image", "centos:centos7"),
        ("dokken", "image", "centos:7"),
        ("vagrant", "box", "bento/centos-7"),
    ] {
        let project = project(&format!("driver: {driver}"));
        let line = format!("{key}: \"{name}\"  (default)");
        project.kitchen("plan").prints(&line);
        project.kitchen("diagnose").succeeds().prints(name);
        project.write("kitchen.local.yml", &format!("driver: {{{key}: own}}"));
        project.kitchen("plan").prints_no(name);
    }
}

#[test]
fn keys_of_ssh_are_right_while_the_transport_has_no_name() {
    let validate = |transport: &str| {
        project(&format!("driver: docker\ntransport: {{{transport}}}")).kitchen("validate --strict")
    };
    validate("max_ssh_sessions: 6, forward_agent: false").succeeds();
    validate("forward_agent: true").prints("Add `name: ssh`");
    validate("max_ssh_session: 6").exits(3);
    validate("name: docker, max_ssh_sessions: 6").exits(3);
}

#[test]
fn keys_that_a_plugin_reads_or_inherits_are_known() {
    for keys in [
        "driver: docker\nverifier: {install_command: a, custom_install_command: b}",
        "driver: {name: docker, require_chef_omnibus: false}\nprovisioner: {command: id}",
    ] {
        project(keys).kitchen("validate --strict").succeeds();
    }
    project("driver: docker\nprovisioner: {command: id, arguments: [-u]}")
        .kitchen("validate")
        .prints("`arguments` has no effect");
}

#[test]
fn migrate_and_doctor_show_what_still_runs_the_gem() {
    let project =
        project("driver: dummy\ntransport: dummy").file("Gemfile", "gem 'kitchen-docker'");
    let removal = "- gem 'kitchen-docker'";
    project.kitchen("doctor").succeeds().prints(removal);

    project.write(
        ".github/workflows/ci.yml",
        "- run: bundle exec kitchen test",
    );
    project.write("Rakefile", "\nKitchen::RakeTasks.new");
    for (command, code) in [("migrate", 0), ("doctor", 1)] {
        project.kitchen(command).exits(code).prints_in_order(&[
            "Rakefile:2: Kitchen::RakeTasks runs the gem",
            "+   sh \"kitchen\", *call",
            "ci.yml:1: ",
            "+ - run: kitchen test",
            removal,
        ]);
    }
}
