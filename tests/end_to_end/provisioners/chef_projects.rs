//! Chef and InSpec as projects written for Test Kitchen use them, with stand-ins for both.
#![cfg(target_os = "linux")]

use crate::support::{Project, needs};

const CLIENT: &str = include_str!("../../../fixtures/chef-cluster/stand-in/chef-client");
const CHEF_CLI: &str = include_str!("../../../fixtures/stand-ins/chef-cli");
const INSPEC: &str = include_str!("../../../plugins/inspec/tests/stand-in");

const MATRIX: &str = "platforms: [{name: here}]\nsuites: [{name: web, run_list: [app]}]\n";
const POLICYFILE: &str = "name 'shop'\nrun_list 'app'\ncookbook 'app', path: 'cookbooks/app'\n";

/// A cookbook that is converged on the workstation, with the stand-ins first on the `PATH` and a
/// home directory of its own.
fn local_project(provisioner: &str, verifier: &str) -> Project {
    let project = Project::new();
    let root = project.path().display().to_string();
    let path = std::env::var("PATH").unwrap_or_default();
    let config = format!(
        "driver: {{name: exec}}\nverifier: {verifier}\n{MATRIX}provisioner: {{{provisioner}, \
         sudo: false, install_strategy: skip, root_path: {root}/instance, \
         chef_client_path: {root}/bin/chef-client}}\n"
    );
    project
        .file("kitchen.yml", &config)
        .script("bin/chef-client", CLIENT)
        .script("bin/chef-cli", CHEF_CLI)
        .script("bin/inspec", INSPEC)
        .file("cookbooks/app/metadata.rb", "name 'app'\n")
        .file("cookbooks/app/recipes/default.rb", "")
        .file("test/integration/web/a.rb", "")
        .env("PATH", &format!("{root}/bin:{path}"))
        .env("HOME", &format!("{root}/home"))
        .env("CHEF_LICENSE", "")
}

#[needs("python3")]
#[test]
fn policyfile_zero_converges_the_locked_policy() {
    let project = local_project("name: policyfile_zero, chef_license: accept", "dummy");
    project
        .kitchen("validate")
        .prints("Policyfile.rb: no such file");
    project.write("Policyfile.rb", POLICYFILE);
    project.kitchen("validate --strict").succeeds();
    project
        .kitchen("converge")
        .succeeds()
        .prints("Recipe: app::default")
        .prints_no("chef-cli update");
}

#[needs("python3")]
#[test]
fn the_provisioners_licence_reaches_inspec() {
    for setting in [
        "chef_license: accept-no-persist",
        "client_rb: {chef_license: accept}",
    ] {
        local_project(&format!("name: chef_infra, {setting}"), "inspec")
            .kitchen("verify")
            .succeeds()
            .prints("Profile Summary");
    }
    local_project("name: chef_infra, client_rb: {}", "inspec")
        .file("kitchen.local.yml", "provisioner: {name: dummy}\n")
        .kitchen("verify")
        .exits(10)
        .complains("set `chef_license: accept-no-persist`");
}

#[needs("python3")]
#[test]
fn a_licence_that_is_accepted_on_the_workstation_reaches_chef() {
    let project = local_project("name: chef_infra", "dummy");
    if !std::path::Path::new("/etc/chef/accepted_licenses").exists() {
        let refused = project.kitchen("converge").exits(11);
        refused.complains("set `chef_license: accept-no-persist`");
    }
    project.write("home/.chef/accepted_licenses/chef_infra_client", "");
    project.kitchen("converge").succeeds();
}

#[needs("python3")]
#[test]
fn inspec_uses_the_users_configuration() {
    let config = r#"{"version": "1.2", "reporter": {"cli": null, "junit2": {"file": "user.xml"}}}"#;
    let project = local_project("name: chef_infra, chef_license: accept", "inspec")
        .file("home/.inspec/config.json", config);
    project.kitchen("verify").succeeds();
    assert!(project.has("user.xml"));
    project.write("other/config.json", "{");
    let project = project.env("INSPEC_CONFIG_DIR", "other");
    let ran = project.kitchen("verify").exits(20);
    ran.complains("other/config.json");
}

#[needs("docker", "docker-ssh")]
#[test]
fn a_client_on_the_path_is_found_and_chef_19_is_installed_with_the_key() {
    let config = format!(
        "driver: {{name: docker, image: 'banquet/debian-ssh:1', pull: never, run_command: ''}}\n\
         transport: {{name: ssh, username: kitchen, password: kitchen, connection_retry_sleep: 0.1}}\n\
         verifier: dummy\n{MATRIX}\
         provisioner: {{name: chef_infra, chef_license: accept-no-persist, sudo_command: sudo, \
         uploads: {{stand-in: /tmp/stand-in}}, chef_omnibus_url: 'file:///tmp/stand-in/install.sh'}}\n"
    );
    let project = Project::copy_of("fixtures/chef-cluster")
        .file("kitchen.yml", &config)
        .file("cookbooks/app/metadata.rb", "name 'app'\n")
        .file("cookbooks/app/recipes/default.rb", "")
        .file("later/other.json", "{}")
        .env("CHEF_LICENSE_KEY", "free-0123456789");
    let installer = project.read("stand-in/install.sh");
    project.write(
        "stand-in/install.sh",
        &installer.replace("/srv/stand-in", "/tmp/stand-in"),
    );
    let link = "sudo ln -s /tmp/stand-in/chef-client /usr/bin/chef-client";
    project.write(
        "kitchen.local.yml",
        &format!("provisioner: {{install_strategy: skip}}\nlifecycle: {{post_create: [{{remote: {link}}}]}}\n"),
    );
    project.kitchen("converge").succeeds();
    // The first run has made `clients` as root, and the user now uploads into it.
    project.write(
        "kitchen.local.yml",
        "provisioner: {product_name: chef-ice, product_version: 19.1.0, clients_path: later}\n",
    );
    project
        .kitchen("exec -c 'sudo rm /usr/bin/chef-client'")
        .succeeds();
    project
        .kitchen("converge")
        .succeeds()
        .prints("installed the stand-in of chef-ice 19.1.0 in /hab/");
    project
        .kitchen("converge -l debug")
        .succeeds()
        .prints("chef-ice is installed in /hab/")
        .prints_no("0123456789");
    project.kitchen("destroy").succeeds();
}

/// A project with tests for `verifier`, on a workstation that has no tool.
fn project_without_tools(verifier: &str) -> Project {
    let config = format!(
        "driver: {{name: dummy}}\nprovisioner: dummy\nverifier: {verifier}\n\
         platforms: [{{name: here}}]\nsuites: [{{name: web}}]\n"
    );
    Project::new()
        .file("kitchen.yml", &config)
        .file("test/integration/web/inspec/a.rb", "")
        .file("test/integration/web/testinfra/test_a.py", "")
        .file("test/integration/web/serverspec/a_spec.rb", "")
        .env("PATH", "/no/such/directory")
}

#[test]
fn a_missing_tool_stops_a_run_before_the_machine_but_not_validate() {
    for (verifier, tool) in [
        ("inspec", "inspec"),
        ("testinfra", "pytest"),
        (
            "{name: serverspec, remote_exec: false, default_pattern: true}",
            "rspec",
        ),
    ] {
        let project = project_without_tools(verifier);
        project.kitchen("validate --strict").succeeds();
        let ran = project.kitchen("verify").exits(3);
        ran.complains(&format!("find {tool} on the workstation"));
        assert!(!project.has(".kitchen/web-here.yml"), "{verifier}");
        project.kitchen("converge").succeeds();
    }
}

#[test]
fn a_tool_is_not_needed_without_tests() {
    let project = project_without_tools("inspec");
    std::fs::remove_dir_all(project.path().join("test")).expect("removed");
    project.kitchen("verify").succeeds();
}

#[needs("python3")]
#[test]
fn a_hook_may_install_a_missing_tool() {
    let project = local_project(
        "name: chef_infra, chef_license: accept",
        "{name: inspec, inspec: late-inspec}",
    )
    .file(
        "kitchen.local.yml",
        "lifecycle: {pre_converge: 'cp bin/inspec bin/late-inspec && cp tool bin/berks'}\n",
    )
    .file("Berksfile", "cookbook 'app', path: 'cookbooks/app'\n")
    .script("tool", include_str!("../../../fixtures/stand-ins/berks"));
    project.kitchen("validate --strict").succeeds();
    let ran = project.kitchen("verify").succeeds();
    assert!(
        ran.transcript()
            .contains("find late-inspec on the workstation")
    );
    ran.prints("Vendoring app").prints("Profile Summary");
}

#[test]
fn the_last_output_of_a_failed_converge_is_not_that_of_the_destroy() {
    let config = format!(
        "driver: {{name: exec}}\nverifier: dummy\n{MATRIX}\
         provisioner: {{name: shell, sudo: false, command: 'echo of-$((1))-converge; exit 1'}}\n\
         lifecycle: {{post_destroy: 'echo of-$((1))-destroy'}}\n"
    );
    let project = Project::new().file("kitchen.yml", &config);
    let transcript = project.kitchen("test -d always").exits(11).transcript();
    let (_, summary) = transcript.rsplit_once("Last output:").expect("a summary");
    assert!(summary.contains("of-1-converge"), "{transcript}");
    assert!(!summary.contains("of-1-destroy"), "{transcript}");
}
