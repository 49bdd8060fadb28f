//! The tool in hooks, steps and verifiers sees the instance's deployment, and never the developer's.

use banquet_test_kit::needs;

use super::*;

/// A project whose module also has the developer's own deployment. `./sees TEXT` checks the output.
fn project_beside_production(rest: &str) -> Project {
    let project = project("variables: {text: scratch}", rest);
    by_hand(&project, "apply -auto-approve -var text=production");
    project.script(
        "sees",
        "#!/bin/sh\ntofu -chdir=module output -raw text | grep -x \"$1\" >> seen\n",
    )
}

#[needs("opentofu")]
#[test]
fn hooks_see_the_workspace_and_nothing_before_or_after_it() {
    let project = project_beside_production(
        "lifecycle:
  pre_create: [tofu -chdir=module validate, tofu -chdir=module output -json > before]
  post_converge: [{local: 'tofu workspace select kitchen-terraform-app-local && tofu output -raw text > ../inside', cwd: module}]
  pre_verify: [./sees scratch]
  post_destroy: [cd module && tofu output -json > ../after]",
    );
    project.kitchen("test").succeeds();
    let seen = ["before", "inside", "seen", "after"].map(|name| project.read(name));
    assert_eq!(seen, ["{}\n", "scratch", "scratch\n", "{}\n"]);
}

#[needs("opentofu")]
#[test]
fn a_hook_without_a_workspace_cannot_destroy_the_default_one() {
    let project = project_beside_production(
        "lifecycle: {pre_create: [tofu -chdir=module destroy -auto-approve]}",
    );
    project
        .kitchen("create")
        .exits(20)
        .prints("the instance has no workspace");
    assert_eq!(resources(&project), ["default-first"]);
}

#[needs("opentofu")]
#[test]
fn other_modules_and_a_chosen_workspace_are_not_redirected() {
    let hooks = "lifecycle:\n  post_converge:\n  - cd other && tofu init && tofu apply -auto-approve\n  - TF_WORKSPACE=default ./sees production";
    let project = project_beside_production(hooks).file("other/main.tf", MODULE);
    project.kitchen("converge").succeeds();
    assert_eq!(list(&project, "other/made"), ["default-first"]);
}

#[needs("opentofu")]
#[test]
fn steps_see_the_only_deployment_of_their_cluster() {
    let project = project_beside_production(
        "multisuites:
- name: steps
  steps:
  - converge app
  - {step: run, command: './sees scratch && test -n \"$TF_WORKSPACE\"'}
  - probe: {command: ./sees scratch, count: 1}",
    );
    project.kitchen("test").succeeds();
    assert_eq!(project.read("seen"), "scratch\nscratch\n");
}

#[needs("opentofu")]
#[test]
fn a_step_must_choose_among_several_deployments_of_one_module() {
    let project = project_beside_production(
        "multisuites:
- name: steps
  steps:
  - converge app second
  - {step: run, command: 'KITCHEN_SUITE=second ./sees two && KITCHEN_SUITE=app ./sees scratch'}
  - {step: run, command: ./sees production}",
    );
    let suites = "{name: app}, {name: second, driver: {variables: {text: two}}}";
    project.write(
        "kitchen.yml",
        &project.read("kitchen.yml").replace("{name: app}", suites),
    );
    project
        .kitchen("test --destroy=always")
        .exits(10)
        .prints("Set KITCHEN_SUITE to one of: app second.");
    assert_eq!(project.read("seen"), "two\nscratch\n");
}

#[needs("opentofu")]
#[test]
fn a_call_by_the_full_path_cannot_destroy_the_default_workspace() {
    let tool = banquet_system::os::on_path("tofu").unwrap();
    let hooks = format!(
        "lifecycle: {{pre_create: [{} -chdir=module destroy -auto-approve]}}",
        tool.display()
    );
    let project = project_beside_production(&hooks);
    project.kitchen("create").exits(20).prints("TF_WORKSPACE");
    assert_eq!(resources(&project), ["default-first"]);
}
