//! `validate` and `plan` report what the Ansible, Puppet and Salt provisioners would refuse or ignore.

use crate::support::{Project, needs};

/// A project with one instance, and files that satisfy each of the provisioners.
fn project(provisioner: &str, platform: &str) -> Project {
    let config = format!(
        "driver: {{name: dummy, journal: journal}}\ntransport: ssh\nverifier: dummy\n\
         provisioner: {provisioner}\nplatforms: [{{name: {platform}}}]\nsuites: [{{name: a}}]\n"
    );
    Project::new()
        .file("kitchen.yml", &config)
        .file("default.yml", "")
        .file("manifests/site.pp", "")
        .file("web/init.sls", "")
}

#[track_caller]
fn assert_refused(project: &Project, expected: &str) {
    project.kitchen("validate").exits(3).prints(expected);
    project.kitchen("plan").exits(3).prints(expected);
}

#[test]
fn provisioners_without_windows_support_are_refused() {
    for provisioner in [
        "salt_solo",
        "puppet_apply",
        "ansible_playbook",
        "{name: salt_solo, formula: web, grains: {id: '{{ jinja }}'}}",
    ] {
        assert_refused(&project(provisioner, "windows-2022"), "needs a POSIX shell");
    }
}

#[test]
fn a_later_suite_is_checked_on_a_later_platform() {
    let config = "driver: dummy\nverifier: dummy\n\
        platforms: [{name: debian-12}, {name: windows-2022}]\n\
        suites:\n- {name: a, provisioner: dummy}\n\
        - {name: b, provisioner: {name: salt_solo, is_file_root: true}}\n";
    let project = Project::new().file("kitchen.yml", config);
    assert_refused(&project, "needs a POSIX shell");
}

#[test]
fn settings_that_a_converge_refuses_are_errors() {
    let salt = |settings| format!("{{name: salt_solo, formula: web, {settings}}}");
    for (provisioner, expected) in [
        ("salt_solo".into(), "no states are configured"),
        (salt("salt_install: snap"), "to install Salt"),
        (
            salt("salt_minion_config_template: minion.erb"),
            "are not evaluated",
        ),
        (
            salt("remote_states: {repo: svn}"),
            "repositories of states are `git`",
        ),
        (
            salt("dependencies: [{name: x, repo: git}]"),
            "needs a `source`",
        ),
        (
            "{name: ansible_playbook, ansible_verbose: true, ansible_verbosity: loud}".into(),
            "the verbosity is 1 to 4",
        ),
        (
            "{name: puppet_apply, metadata_json_path: default.yml}".into(),
            "the name of the module",
        ),
    ] {
        let project = project(&provisioner, "debian-12").file("minion.erb", "");
        assert_refused(&project, expected);
    }
}

#[test]
fn ansible_on_the_workstation_needs_a_transport_that_it_can_use() {
    let project = project("ansible_push", "debian-12");
    let config = project.read("kitchen.yml");
    project.write(
        "kitchen.yml",
        &config.replace("transport: ssh", "transport: sandbox"),
    );
    assert_refused(&project, "cannot use this transport");
}

#[test]
fn missing_files_and_settings_without_effect_are_warnings() {
    for (provisioner, expected) in [
        (
            "salt_solo, formula: web, state_top_from_file: true",
            "top.sls: no such file",
        ),
        (
            "salt_solo, formula: web, dependencies: [{name: x, path: web}]",
            "formula x: no directory",
        ),
        (
            "salt_solo, formula: web, dependencies: [{name: x}]",
            "formula x is not copied",
        ),
        (
            "salt_solo, formula: web, vendor_repo: [{type: yum}]",
            "is not added",
        ),
        ("puppet_apply, puppetfile_path: gone", "gone: no such file"),
        (
            "puppet_apply, puppet_environment_config_path: x",
            "without `puppet_environment`",
        ),
        (
            "puppet_apply, custom_facts: {home: $HOME}",
            "passed as written",
        ),
        (
            "ansible_playbook, ansible_inventory_file: gone",
            "gone: no such file",
        ),
        (
            "ansible_playbook, ansible_cfg_path: gone",
            "Ansible runs without it",
        ),
        (
            "ansible_playbook, ansiblefile_path: Ansiblefile",
            "are not installed",
        ),
        (
            "ansible_playbook, env_vars: {PATH: $PATH}",
            "passed as written",
        ),
        ("ansible_push, extra_vars_file: gone", "gone: no such file"),
    ] {
        let project = project(&format!("{{name: {provisioner}}}"), "debian-12");
        project.kitchen("validate").succeeds().prints(expected);
    }
}

#[test]
fn a_missing_workstation_tool_stops_a_run_but_not_validate() {
    for (provisioner, program) in [
        ("ansible_push", "ansible-playbook"),
        ("puppet_apply", "librarian-puppet"),
        ("{name: salt_solo, formula: web, gpg_key: id}", "gpg"),
    ] {
        let project = project(provisioner, "debian-12")
            .file("Puppetfile", "")
            .env("PATH", "/nonexistent");
        project.kitchen("validate").succeeds();
        let expected = format!("find {program} on the workstation");
        project.kitchen("test").exits(3).complains(&expected);
        assert!(!project.has("journal"), "a machine was created");
    }
}

#[needs("python3", "sandbox")]
#[test]
fn a_failed_installer_download_names_address_and_reason() {
    let config = "driver: sandbox
provisioner:
  name: puppet_apply
  require_puppet_omnibus: true
  puppet_omnibus_url: http://127.0.0.1:9/install.sh
  puppet_coll_remote_path: /opt/no-puppet
  # Hides curl, which explains its own failures.
  custom_pre_install_command: have() { [ $1 != curl ] && command -v $1 >/dev/null; }
platforms: [{name: debian-12}]
suites: [{name: default}]
";
    let project = Project::new()
        .file("kitchen.yml", config)
        .file("manifests/site.pp", "");
    let ran = project.kitchen("test --destroy=always").exits(11);
    ran.prints("download of http://127.0.0.1:9/install.sh failed: ")
        .prints("refused");
}

#[needs("sandbox")]
#[test]
fn ansible_files_are_linked_into_etc_without_replacing_any() {
    let config = "driver: sandbox
provisioner:
  name: ansible_playbook
  require_ansible_repo: false
  require_plays: false
  ansible_playbook_command: cat /etc/ansible/group_vars/all.yml /etc/ansible/ansible.cfg
lifecycle:
  pre_converge:
  - remote: mkdir -p /etc/ansible && echo from the image > /etc/ansible/ansible.cfg
platforms: [{name: debian-12}]
suites: [{name: default}]
";
    let project = Project::new()
        .file("kitchen.yml", config)
        .file("default.yml", "")
        .file("group_vars/all.yml", "color: red\n");
    let ran = project.kitchen("test --destroy=always").succeeds();
    ran.prints_in_order(&["color: red", "from the image"]);
}
