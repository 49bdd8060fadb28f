//! Steps on a module without machines: `idempotent`, upgrades, and outputs in expressions.

use banquet_test_kit::needs;

use super::*;

const OUTPUTS: &str = r#"
output "hosts" { value = ["a", "b"] }
output "database" { value = { port = 5432 } }
output "phrase" {
  value     = { words = "open sesame" }
  sensitive = true
}
"#;

fn cluster(steps: &str) -> Project {
    let project = project(
        "",
        &format!("multisuites:\n- name: steps\n  steps:\n{steps}"),
    );
    project.file("module/outputs.tf", OUTPUTS)
}

#[needs("opentofu")]
#[test]
fn a_converge_with_other_variables_is_an_upgrade() {
    let steps = r#"
  - converge app
  - {step: converge app, idempotent: true}
  - {step: run, command: 'test {{outputs.text}} = default'}
  - {step: converge app, variables: {text: "after {{outputs.text}}"}}
  - {step: run, command: 'grep -x "after default" module/made/* && test "{{peers.app.outputs.text}}" = "after default"'}
"#;
    let project = cluster(steps);
    project.kitchen("test --gate").succeeds();
    assert_nothing_remains(&project);
}

#[needs("opentofu")]
#[test]
fn idempotent_names_the_changes_and_applies_none() {
    let steps =
        "  - converge app\n  - {step: converge app, idempotent: true, variables: {text: other}}\n";
    let project = cluster(steps);
    project
        .kitchen("test")
        .exits(11)
        .complains("terraform_data.first (replace); output text (update)");
    assert_eq!(
        project.read(&format!("module/made/{}", resources(&project)[0])),
        "default"
    );
}

#[needs("opentofu")]
#[test]
fn the_provisioner_can_require_an_empty_plan() {
    let project = project("", "");
    let text =
        configuration("", "").replace(": terraform\n", ": {name: terraform, idempotent: true}\n");
    project.write("kitchen.yml", &text);
    project.kitchen("converge").succeeds();
    project.write(
        "module/more.tf",
        "resource \"terraform_data\" \"restless\" { input = uuid() }\n",
    );
    project
        .kitchen("converge")
        .exits(11)
        .complains("not empty: terraform_data.restless (update)");
}

#[needs("opentofu")]
#[test]
fn lists_and_maps_have_parts_and_print_as_json() {
    let steps = r#"
  - converge app
  - step: run
    command: echo 'is {{outputs.hosts}} {{outputs.hosts.[1]}} {{outputs.database.port}}{{#each outputs.hosts}} {{this}}:{{outputs.text}}{{/each}}'
  - {step: run, command: 'echo {{outputs.hots}}'}
"#;
    let project = cluster(steps);
    project
        .kitchen("test")
        .exits(3)
        .prints(r#"is ["a","b"] b 5432 a:default b:default"#)
        .complains("there is no output `hots`")
        .complains("The outputs are database, hosts, phrase, text.");
}

#[needs("opentofu")]
#[test]
fn sensitive_outputs_are_masked_in_this_and_later_commands() {
    let verifier =
        "verifier: {name: shell, command: 'echo say {{outputs.phrase.words}} | tee said'}";
    let project = project("", verifier);
    project.write("module/outputs.tf", OUTPUTS);
    for command in ["verify -l debug", "verify", "diagnose", "list --json"] {
        project.kitchen(command).succeeds().prints_no("sesame");
    }
    assert_eq!(project.read("said"), "say open sesame\n");
    let mut search = Command::new("grep");
    search
        .args(["-r", "sesame", "logs", "runs"])
        .current_dir(project.path().join(".kitchen"));
    assert_eq!(search.output().unwrap().status.code(), Some(1));
}

#[needs("ps", "opentofu")]
#[test]
fn secrets_in_the_modules_own_terms_are_masked_and_no_arguments() {
    let project = project(
        "variable_files: [s.tfvars], variables: {licence: sesame-1}",
        "",
    );
    let module = r#"
variable "licence" { sensitive = true }
variable "db_password" {}
resource "terraform_data" "talker" {
  provisioner "local-exec" { command = "echo say ${var.db_password}; ps -o args= -p $PPID > arguments" }
}
"#;
    let project = project
        .file("module/more.tf", module)
        .file("s.tfvars", "db_password = \"sesame-2\"\n");
    project
        .kitchen("test -l debug")
        .succeeds()
        .prints("say ******")
        .prints_no("sesame");
    let arguments = project.read("module/arguments");
    assert!(
        arguments.contains("-var-file") && !arguments.contains("sesame"),
        "{arguments}"
    );
}

#[needs("opentofu")]
#[test]
fn the_tool_in_a_test_sees_the_instances_workspace() {
    let verifier =
        "verifier: {name: shell, command: 'tofu -chdir=module output -raw text | grep -x mine'}";
    let project = project("client: tofu, variables: {text: mine}", verifier);
    project.kitchen("test").succeeds();
}

#[needs("opentofu")]
#[test]
fn a_module_without_a_machine_runs_no_command() {
    let project = cluster("  - converge app\n  - {step: exec app, command: 'true'}\n");
    project
        .kitchen("test")
        .exits(3)
        .complains("has no machine to run this on");
}

#[test]
fn other_drivers_leave_the_braces_of_outputs_alone() {
    let text = "driver: dummy\nplatforms: [{name: p}]\nsuites: [{name: a}]\nmultisuites:\n- name: m\n  steps:\n  \
                - converge a\n  - {step: run, command: \"echo '{{outputs.x}}' > seen\"}\n";
    let project = Project::new().file("kitchen.yml", text);
    project.kitchen("test").succeeds();
    assert_eq!(project.read("seen"), "{{outputs.x}}\n");
}
