//! The life cycle of kitchen-terraform, and whose workspaces the kitchen touches.

use banquet_test_kit::{needs, opentofu};

use super::*;

const FIRST: &str = "module/made/kitchen-terraform-app-local-first";

#[needs("opentofu")]
#[test]
fn create_makes_the_workspace_and_converge_applies() {
    let project = project("variables: {text: one}", "");
    project.kitchen("create").succeeds();
    assert_eq!(list(&project, "module/terraform.tfstate.d"), [WORKSPACE]);
    assert!(resources(&project).is_empty() && !project.has("module/.terraform"));
    project.kitchen("converge").succeeds().prints_in_order(&[
        "terraform_data.first: Creating...",
        "terraform_data.first: Creation complete",
    ]);
    assert_eq!(project.read(FIRST), "one");
    project.write("kitchen.yml", &configuration("variables: {text: two}", ""));
    project.kitchen("converge").succeeds();
    assert_eq!(project.read(FIRST), "two");
    project.kitchen("destroy").succeeds();
    assert_nothing_remains(&project);
}

#[needs("opentofu")]
#[test]
fn the_transport_of_version_7_names_the_module_and_the_client() {
    let project = project("", "");
    let text = "driver: terraform\nprovisioner: terraform\nplatforms: [{name: local}]\nsuites: [{name: app}]\n\
                transport: {name: terraform, root_module_directory: module, client: ./my tool}\n";
    let project = project.file("kitchen.yml", text).script(
        "my tool",
        "#!/bin/sh\necho \"$1\" >> ../calls\nexec tofu \"$@\"\n",
    );
    project.kitchen("converge").succeeds();
    assert!(project.has(FIRST) && project.read("calls").contains("apply"));
}

#[needs("opentofu")]
#[test]
fn values_of_variables_stay_text_and_keep_their_types() {
    let driver = r#"variable_files: ["a b.tfvars"], variables: {text: "a\"b $(touch x) `id` ${y}", size: 2,
        escaped: '[\"a\", \"b\"]', tags: {k: [1]}, file: overridden}"#;
    let project = project(driver, "");
    let module = r#"
variable "size" { type = number }
variable "escaped" { type = list(string) }
variable "tags" { type = map(list(number)) }
variable "file" {}
output "all" { value = "${var.size + 1} ${var.escaped[1]} ${var.tags.k[0]} ${var.file}" }
"#;
    let project = project
        .file("module/more.tf", module)
        .file("a b.tfvars", "file = \"wins\"\n");
    project.kitchen("converge").succeeds();
    assert_eq!(project.read(FIRST), "a\"b $(touch x) `id` ${y}");
    assert!(
        project
            .read(".kitchen/app-local.yml")
            .contains("3 b 1 wins")
    );
}

#[needs("opentofu")]
#[test]
fn a_backend_gets_its_settings_and_not_the_users_state() {
    let project = project("backend_configurations: {workspace_dir: ../states}", "");
    by_hand(&project, "apply -auto-approve");
    let own_state = project.read("module/terraform.tfstate");
    project.write(
        "module/backend.tf",
        "terraform {\n  backend \"local\" { path = \"../other\" }\n}\n",
    );
    project
        .kitchen("converge")
        .exits(3)
        .complains("does not copy to the backend");
    assert_eq!(project.read("module/terraform.tfstate"), own_state);
    std::fs::remove_file(project.path().join("module/terraform.tfstate")).unwrap();
    project.kitchen("converge").succeeds();
    assert!(project.has(&format!("states/{WORKSPACE}/terraform.tfstate")));
    project.kitchen("destroy").succeeds();
    assert_eq!(
        (resources(&project), list(&project, "states")),
        (vec!["default-first".into()], vec![])
    );
}

#[needs("opentofu")]
#[test]
fn a_foreign_workspace_with_the_same_name_stays() {
    let project = project("", "");
    by_hand(&project, &format!("workspace new {WORKSPACE}"));
    by_hand(&project, "apply -auto-approve -var text=foreign");
    let project = project.env("TF_WORKSPACE", WORKSPACE);
    project
        .kitchen("destroy")
        .succeeds()
        .prints("this instance has not created it");
    project
        .kitchen("converge")
        .succeeds()
        .prints("It stays as it is");
    assert_eq!(resources(&project).len(), 2);
    project.kitchen("destroy").succeeds();
    assert_eq!(list(&project, "module/terraform.tfstate.d"), [WORKSPACE]);
    assert_eq!(
        (resources(&project).len(), project.read(FIRST)),
        (1, "foreign".into())
    );
}

#[needs("opentofu")]
#[test]
fn a_foreign_workspace_of_a_backend_stays() {
    let project = project("", "");
    project.write(
        "module/backend.tf",
        "terraform {\n  backend \"local\" { workspace_dir = \"../states\" }\n}\n",
    );
    for words in [
        "init",
        &format!("workspace new {WORKSPACE}"),
        "apply -auto-approve",
    ] {
        by_hand(&project, words);
    }
    project
        .kitchen("test")
        .succeeds()
        .prints("It stays as it is");
    assert_eq!(list(&project, "states"), [WORKSPACE]);
    assert_eq!(resources(&project), [format!("{WORKSPACE}-first")]);
}

#[needs("opentofu")]
#[test]
fn resources_of_an_apply_by_hand_are_not_forgotten() {
    let project = project("", "");
    project.kitchen("create").succeeds();
    by_hand(&project, &format!("workspace select {WORKSPACE}"));
    by_hand(&project, "apply -auto-approve");
    project.kitchen("destroy").succeeds();
    assert_nothing_remains(&project);
}

#[needs("opentofu")]
#[test]
fn an_instance_of_the_gem_is_destroyed() {
    let project = project("", "");
    by_hand(&project, &format!("workspace new {WORKSPACE}"));
    by_hand(&project, "apply -auto-approve");
    project.write(
        ".kitchen/app-local.yml",
        "kitchen_terraform_outputs: {}\nlast_action: converge\n",
    );
    project.kitchen("destroy").succeeds();
    assert_nothing_remains(&project);
}

#[needs("opentofu")]
#[test]
fn a_copy_of_the_project_does_not_destroy_the_original() {
    let original = project("", "");
    original.kitchen("converge").succeeds();
    let copy = offline(Project::new());
    let mut command = Command::new("cp");
    command
        .args(["-a", "kitchen.yml", "module", ".kitchen"])
        .arg(copy.path());
    assert!(
        command
            .current_dir(original.path())
            .status()
            .unwrap()
            .success()
    );
    copy.kitchen("destroy").succeeds();
    assert!(copy.has(FIRST));
}

#[needs("opentofu")]
#[test]
fn destroy_needs_no_configuration_of_the_instance() {
    let project = project("variables: {needed: x}", "");
    project.write("module/more.tf", "variable \"needed\" {}\n");
    project.kitchen("converge").succeeds();
    project.write(
        "kitchen.yml",
        "platforms: [{name: local}]\nsuites: [{name: other}]\n",
    );
    project.kitchen("destroy").succeeds();
    assert_nothing_remains(&project);
}

#[needs("opentofu")]
#[test]
fn destroy_follows_a_renamed_variable_and_a_new_child_module() {
    let project = project("variables: {old: x}", "");
    project.write("module/more.tf", "variable \"old\" {}\n");
    project.kitchen("converge").succeeds();
    project.write(
        "module/more.tf",
        "variable \"new\" {}\nmodule \"child\" { source = \"./child\" }\n",
    );
    project.write("module/child/main.tf", "");
    project.write("kitchen.yml", &configuration("variables: {new: x}", ""));
    project
        .kitchen("destroy")
        .succeeds()
        .prints("trying the current ones");
    assert_nothing_remains(&project);
}

#[needs("opentofu")]
#[test]
fn destroy_finds_an_instance_without_its_files() {
    let project = project("", "");
    project.kitchen("converge").succeeds();
    std::fs::remove_dir_all(project.path().join(".kitchen")).unwrap();
    project.kitchen("destroy").succeeds();
    assert_nothing_remains(&project);
}

#[needs("opentofu")]
#[test]
fn destroy_warns_of_a_lost_state() {
    let project = project("", "");
    project
        .kitchen("test")
        .succeeds()
        .prints_no("state was lost");
    project.kitchen("converge").succeeds();
    std::fs::remove_dir_all(project.path().join("module/terraform.tfstate.d")).unwrap();
    project
        .kitchen("destroy")
        .succeeds()
        .prints("the state was lost");
}

#[needs("opentofu")]
#[test]
fn login_opens_a_shell_in_the_workspace() {
    let project = project("", "");
    let shell = project.path().join("shell").display().to_string();
    let project = project
        .script("shell", "#!/bin/sh\nexec tofu state list\n")
        .env("SHELL", &shell);
    project.kitchen("converge").succeeds();
    project
        .kitchen("login")
        .succeeds()
        .prints("terraform_data.first");
    project
        .kitchen("exec -c true")
        .exits(3)
        .complains("has no machine to run this on");
}

#[needs("opentofu")]
#[test]
fn gc_removes_a_workspace_whose_state_is_lost() {
    let project = project("", "");
    project.kitchen("converge").succeeds();
    project.kitchen("gc --yes").succeeds();
    assert!(project.has(FIRST));
    std::fs::remove_file(project.path().join(".kitchen/app-local.yml")).unwrap();
    project.kitchen("gc --yes").succeeds().prints(WORKSPACE);
    assert_nothing_remains(&project);
}

/// Only a packed provider is unpacked into the cache. The tool links to an unpacked one.
const PACK_PROVIDERS: &str = r#"cd "$1" && for program in */hashicorp/local/*/*/*; do
    version=$(echo "$program" | cut -d/ -f4) platform=$(echo "$program" | cut -d/ -f5)
    packed=$2/${program%%/*}/hashicorp/local
    mkdir -p "$packed"
    python3 -m zipfile -c "$packed/terraform-provider-local_${version}_$platform.zip" "$program"
done"#;

#[needs("providers", "python3", "opentofu")]
#[test]
fn instances_run_side_by_side_with_one_cache() {
    let project = project("", "");
    let mirror = project.path().join("packed");
    let mut pack = Command::new("sh");
    pack.args(["-ec", PACK_PROVIDERS, "sh"])
        .arg(opentofu::providers().unwrap())
        .arg(&mirror);
    assert!(pack.status().unwrap().success());
    let settings = opentofu::configuration(&project);
    let text = std::fs::read_to_string(&settings).unwrap();
    let providers = opentofu::providers().unwrap();
    std::fs::write(
        settings,
        text.replace(providers.to_str().unwrap(), mirror.to_str().unwrap()),
    )
    .unwrap();
    let mut suites = Vec::new();
    for (suite, module) in [
        ("a", "one"),
        ("b", "one"),
        ("c", "two"),
        ("d", "three"),
        ("e", "four"),
    ] {
        let resource = "resource \"local_file\" \"own\" {\n  filename = \"../module/made/${terraform.workspace}\"\n  content = \"\"\n}\n";
        project.write(&format!("{module}/main.tf"), resource);
        suites.push(format!(
            "{{name: {suite}, driver: {{root_module_directory: {module}}}}}"
        ));
    }
    project.write(
        "kitchen.yml",
        &configuration("", "").replace("{name: app}", &suites.join(", ")),
    );
    project.kitchen("converge -c 4").succeeds();
    assert_eq!(resources(&project).len(), 5);
    assert_eq!(
        list(&project, "home/.cache/banquet/terraform/providers").len(),
        1
    );
    project.kitchen("destroy -c 4").succeeds();
    assert_nothing_remains(&project);
}
