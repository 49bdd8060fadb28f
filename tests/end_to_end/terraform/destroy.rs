//! `destroy` uses what the last apply has used, and keeps the state if resources may remain.

use std::os::unix::fs::PermissionsExt;

use banquet_test_kit::needs;

use super::*;

/// The tool checks these conditions in a destroy too. The token is valid while it is in the file.
const CHECKED_VARIABLES: &str = r#"
variable "region" {
  default = "DEFAULT"
  validation {
    condition     = var.region == "north"
    error_message = "The resources are in the north."
  }
}
variable "api_token" {
  default = ""
  validation {
    condition     = var.api_token == try(file("token"), "")
    error_message = "The token has expired."
  }
}
"#;
const NORTH: &str = "region = \"north\"\n";
const SOUTH: &str = "region = \"south\"\n";
const STATE: &str = "module/terraform.tfstate.d/kitchen-terraform-app-local/terraform.tfstate";
const KEPT: &str = ".kitchen/kitchen-terraform/kept/app-local-1";

fn checked_project(driver: &str, default: &str) -> Project {
    project(driver, "").file(
        "module/variables.tf",
        &CHECKED_VARIABLES.replace("DEFAULT", default),
    )
}

#[track_caller]
fn assert_destroyed(project: &Project) {
    project.kitchen("destroy").succeeds().prints_no("warning");
    assert_nothing_remains(project);
    assert!(!project.has(KEPT));
}

#[needs("opentofu")]
#[test]
fn an_edited_or_removed_file_has_its_old_content() {
    for (driver, file, content) in [
        ("variable_files: [test.tfvars]", "test.tfvars", NORTH),
        ("", "module/terraform.tfvars", NORTH),
        ("", "module/a.auto.tfvars.json", r#"{"region": "north"}"#),
    ] {
        let project = checked_project(driver, "west").file(file, content);
        project.kitchen("converge").succeeds();
        project.write(file, &content.replace("north", "south"));
        project
            .kitchen("destroy")
            .succeeds()
            .prints("changed variables: region");
        project.write(file, content);
        project.kitchen("converge").succeeds();
        std::fs::remove_file(project.path().join(file)).unwrap();
        assert_destroyed(&project);
    }
}

#[needs("opentofu")]
#[test]
fn a_default_stays_against_a_new_file_variable_or_default() {
    let changes: [fn(Project) -> Project; 4] = [
        |project| project.file("module/z.auto.tfvars", SOUTH),
        |project| project.env("TF_VAR_region", "south"),
        |project| {
            project.file(
                "module/variables.tf",
                &CHECKED_VARIABLES.replace("DEFAULT", "south"),
            )
        },
        |project| {
            project.file(
                "kitchen.yml",
                &configuration("variables: {region: south}", ""),
            )
        },
    ];
    for change in changes {
        let project = checked_project("", "north");
        project.kitchen("converge").succeeds();
        assert_destroyed(&change(project));
    }
}

#[needs("opentofu")]
#[test]
fn values_of_the_environment_stay() {
    let check = "resource \"terraform_data\" \"regional\" {\n  provisioner \"local-exec\" {\n    when = destroy\n    \
                 command = \"test $AWS_REGION = north\"\n  }\n}\n";
    for (name, value) in [
        ("TF_VAR_region", "north"),
        ("TF_CLI_ARGS_apply", "-var region=north"),
        ("TF_CLI_ARGS_apply", "-var-file=north.tfvars"),
    ] {
        let project = checked_project("", "west")
            .file("module/more.tf", check)
            .file("module/north.tfvars", NORTH);
        let project = project.env(name, value).env("AWS_REGION", "north");
        project.kitchen("converge").succeeds();
        project.write("module/terraform.tfvars", SOUTH);
        assert_destroyed(&project.env(name, "").env("AWS_REGION", "south"));
    }
}

#[needs("opentofu")]
#[test]
fn a_credential_in_a_file_is_renewed_and_stored_privately() {
    let project = checked_project("variable_files: [test.tfvars]", "west");
    project.write("test.tfvars", &format!("{NORTH}api_token = \"sesame-1\""));
    project.write("module/token", "sesame-1");
    project.kitchen("converge").succeeds();
    let record = project
        .path()
        .join(".kitchen/kitchen-terraform/instances/app-local/record.json");
    assert_eq!(record.metadata().unwrap().permissions().mode() & 0o77, 0);
    project.write("test.tfvars", &format!("{SOUTH}api_token = \"sesame-2\""));
    project
        .kitchen("destroy -l debug")
        .exits(3)
        .complains("has expired")
        .prints_no("sesame");
    project.write("module/token", "sesame-2");
    assert_destroyed(&project);
}

#[needs("opentofu")]
#[test]
fn a_new_required_variable_does_not_bring_the_new_region() {
    let project = checked_project("variables: {region: north}", "west");
    project.kitchen("converge").succeeds();
    project.write("module/more.tf", "variable \"size\" {}\n");
    project.write(
        "kitchen.yml",
        &configuration("variables: {region: south, size: 1}", ""),
    );
    assert_destroyed(&project);
}

#[needs("opentofu")]
#[test]
fn a_lost_state_with_a_backup_stops_all_changes() {
    let project = project("", "");
    project.kitchen("converge").succeeds();
    let backup = format!("{STATE}.backup");
    project.write(&backup, &project.read(STATE));
    project.write(STATE, "");
    for command in ["destroy", "converge"] {
        project
            .kitchen(command)
            .exits(20)
            .complains("its backup has resources");
    }
    project.write(STATE, &project.read(&backup));
    assert_destroyed(&project);
}

#[needs("opentofu")]
#[test]
fn the_backups_of_an_emptied_state_are_kept() {
    let project = project("", "");
    project.kitchen("converge").succeeds();
    by_hand(&project, &format!("workspace select {WORKSPACE}"));
    by_hand(&project, "state rm terraform_data.first");
    project
        .kitchen("destroy")
        .succeeds()
        .prints_in_order(&["the state was lost", KEPT]);
    project.kitchen("gc --yes").succeeds();
    let backup = list(&project, KEPT)
        .into_iter()
        .find(|name| name.ends_with(".backup"))
        .unwrap();
    assert!(
        project
            .read(&format!("{KEPT}/{backup}"))
            .contains("\"first\"")
    );
}

#[needs("providers", "opentofu")]
#[test]
fn the_state_is_kept_if_the_provider_misses_a_resource() {
    let resource = "resource \"local_file\" \"moved\" {\n  filename = \"here\"\n  content = \"\"\n}\n\
                    data \"local_file\" \"source\" { filename = \"main.tf\" }\n";
    for backend in [
        "",
        "terraform {\n  backend \"local\" { workspace_dir = \"../states\" }\n}\n",
    ] {
        let project = project("", "").file("module/more.tf", &format!("{resource}{backend}"));
        project.kitchen("converge").succeeds();
        std::fs::rename(
            project.path().join("module/here"),
            project.path().join("elsewhere"),
        )
        .unwrap();
        project
            .kitchen("destroy")
            .succeeds()
            .prints("did not find local_file.moved. ");
        assert!(
            project
                .read(&format!("{KEPT}/terraform.tfstate"))
                .contains("\"moved\"")
        );
    }
}

#[needs("opentofu")]
#[test]
fn a_converge_does_not_lose_the_backup_of_an_emptied_state() {
    let project = project("", "");
    project.kitchen("converge").succeeds();
    let first_state = project.read(STATE);
    project.write(&format!("{STATE}.backup"), &first_state);
    project.write(
        STATE,
        r#"{"version": 4, "serial": 9, "lineage": "a", "resources": []}"#,
    );
    project
        .kitchen("converge")
        .succeeds()
        .prints("the state was lost");
    project.kitchen("destroy").succeeds().prints(KEPT);
    assert_eq!(
        project.read(&format!("{KEPT}/terraform.tfstate.backup")),
        first_state
    );
}

#[needs("opentofu")]
#[test]
fn a_module_without_its_files_is_not_destroyed() {
    let project = project("", "");
    project.kitchen("converge").succeeds();
    std::fs::remove_file(project.path().join("module/main.tf")).unwrap();
    project
        .kitchen("destroy")
        .exits(3)
        .complains("files in module are missing");
    assert_destroyed(&project.file("module/main.tf", MODULE));
}
