//! The plugins `terraform` with the real OpenTofu, or with the program that `BANQUET_TF_CLIENT` names.
//! Most modules need no provider. Their resources are files, which provisioners create and remove.

mod bad_input;
mod cluster;
mod destroy;
mod interrupts;
mod local_commands;
mod outputs;
mod variables;
mod verifier;
mod workspaces;
mod wrappers;

use std::process::Command;
use std::time::{Duration, Instant};

use banquet_test_kit::opentofu::{client, offline};

use crate::support::Project;

/// The resource `first` is the file `module/made/WORKSPACE-first`, with the variable `text` in it.
const MODULE: &str = r#"
variable "text" { default = "default" }
resource "terraform_data" "first" {
  triggers_replace = var.text
  input            = "made/${terraform.workspace}-first"
  provisioner "local-exec" {
    command     = "mkdir -p made; printf %s \"$TEXT\" > ${self.input}"
    environment = { TEXT = var.text }
  }
  provisioner "local-exec" {
    when    = destroy
    command = "test ! -e refuse-destroy && rm ${self.input}"
  }
}
output "text" { value = var.text }
"#;

/// A resource after `first`, whose creation runs the script `module/second`.
const SECOND: &str = r#"
resource "terraform_data" "second" {
  depends_on = [terraform_data.first]
  provisioner "local-exec" { command = "sh second" }
}
"#;

/// A stand-in for the wrapper of GitHub's setup actions: it copies the tool's output from a pipe,
/// handles no signal, and exits with 0 in place of 2.
const GITHUB_WRAPPER: &str = r#"#!/usr/bin/env perl
$| = 1;
open my $tool, "-|", "tofu", @ARGV or die $!;
print while <$tool>;
close $tool;
exit($? == 0 || $? >> 8 == 2 ? 0 : 1);
"#;

/// Makes `script` the client, under the name that a setup action gives it.
fn with_wrapper(project: Project, script: &str) -> Project {
    project.script("bin/terraform", script).file(
        "home/.kitchen/config.yml",
        "driver: {client: bin/terraform}\n",
    )
}

const WORKSPACE: &str = "kitchen-terraform-app-local";

/// The configuration of the instance `app-local`. `driver` has more keys, and `rest` more sections.
fn configuration(driver: &str, rest: &str) -> String {
    format!(
        "driver: {{name: terraform, root_module_directory: module, {driver}}}\nprovisioner: terraform\n\
         platforms: [{{name: local}}]\nsuites: [{{name: app}}]\n{rest}\n"
    )
}

fn project(driver: &str, rest: &str) -> Project {
    let project = Project::new();
    let project = project.file("kitchen.yml", &configuration(driver, rest));
    offline(project.file("module/main.tf", MODULE))
}

fn list(project: &Project, directory: &str) -> Vec<String> {
    let entries = project
        .path()
        .join(directory)
        .read_dir()
        .into_iter()
        .flatten();
    let mut names: Vec<_> = entries
        .map(|it| it.unwrap().file_name().into_string().unwrap())
        .collect();
    names.sort();
    names
}

fn resources(project: &Project) -> Vec<String> {
    list(project, "module/made")
}

#[track_caller]
fn assert_nothing_remains(project: &Project) {
    let workspaces = list(project, "module/terraform.tfstate.d");
    assert_eq!((resources(project), workspaces), (vec![], vec![]));
    for kind in ["instances", "clusters"] {
        let mut files = list(project, &format!(".kitchen/kitchen-terraform/{kind}"));
        files.retain(|it| !it.starts_with('.'));
        assert_eq!(files, [""; 0]);
    }
}

/// Runs the tool in the module, as its user would without the kitchen.
#[track_caller]
fn by_hand(project: &Project, words: &str) {
    let mut command = Command::new(client());
    command
        .args(words.split(' '))
        .env("CHECKPOINT_DISABLE", "1");
    let output = command
        .current_dir(project.path().join("module"))
        .output()
        .unwrap();
    assert!(output.status.success(), "{words}: {output:?}");
}

#[track_caller]
fn wait_for_file(project: &Project, path: &str) {
    let deadline = Instant::now() + Duration::from_secs(60);
    while !project.has(path) {
        assert!(Instant::now() < deadline, "{path} did not appear");
        std::thread::sleep(Duration::from_millis(20));
    }
}
