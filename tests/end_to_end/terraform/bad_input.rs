//! Mistakes and failures: the exit code, the message, and a `destroy` that still works.

use banquet_test_kit::needs;

use super::*;

#[test]
fn a_missing_tool_is_named_and_leaves_nothing() {
    let project = Project::new()
        .file("kitchen.yml", &configuration("", ""))
        .file("module/main.tf", MODULE)
        .env("PATH", "/nonexistent");
    project.kitchen("validate").succeeds();
    project
        .kitchen("test")
        .exits(3)
        .complains("neither terraform nor tofu is in the PATH");
    project
        .kitchen("doctor")
        .exits(1)
        .prints("Install OpenTofu");
    project.kitchen("destroy").succeeds();
    assert_nothing_remains(&project);
}

#[needs("opentofu")]
#[test]
fn tofu_is_used_if_there_is_no_terraform() {
    let project = project("", "");
    let path = project.path().join("home/bin");
    std::fs::create_dir(&path).unwrap();
    for name in ["tofu", "sh", "mkdir", "rm", "sleep", "grep"] {
        let program = banquet_system::os::on_path(name).unwrap();
        std::os::unix::fs::symlink(program, path.join(name)).unwrap();
    }
    let project = project
        .file("home/.kitchen/config.yml", "")
        .env("PATH", path.to_str().unwrap());
    project
        .kitchen("test -l debug")
        .succeeds()
        .prints("bin/tofu apply");
}

#[needs("opentofu")]
#[test]
fn a_syntax_error_has_the_file_and_the_line() {
    let project = project("", "");
    project.write("module/bad.tf", "\n\nlocals {\n");
    project
        .kitchen("test")
        .exits(3)
        .complains("module/bad.tf:3: Unclosed configuration block");
    project.kitchen("destroy").succeeds();
    assert_nothing_remains(&project);
    project.write("module/bad.tf", "\noutput \"x\" { value = var.nowhere }\n");
    project
        .kitchen("test")
        .exits(3)
        .complains("module/bad.tf:2: Reference to undeclared input variable");
}

#[needs("opentofu")]
#[test]
fn a_missing_variable_does_not_prevent_destroy() {
    let project = project("", "");
    project.write("module/more.tf", "variable \"region\" {}\n");
    project
        .kitchen("converge")
        .exits(3)
        .complains("module/more.tf:1: No value for required variable")
        .complains("\"region\"");
    project.kitchen("destroy").succeeds();
    assert_nothing_remains(&project);
}

#[needs("opentofu")]
#[test]
fn a_misspelt_variable_does_not_prevent_destroy() {
    let project = project("", "");
    project.kitchen("converge").succeeds();
    project.write("kitchen.yml", &configuration("variables: {txet: x}", ""));
    project.kitchen("converge").exits(3).complains("\"txet\"");
    project.kitchen("destroy").succeeds();
    assert_nothing_remains(&project);
}

#[needs("opentofu")]
#[test]
fn a_module_without_members_cannot_be_provisioned() {
    let project = project("", "");
    project.write(
        "kitchen.yml",
        &configuration("", "").replace("provisioner: terraform", "provisioner: dummy"),
    );
    project
        .kitchen("create")
        .exits(3)
        .complains("has no output `kitchen_members`");
    project.kitchen("destroy").succeeds();
    assert_nothing_remains(&project);
}

#[needs("opentofu")]
#[test]
fn another_directory_needs_a_destroy_first() {
    let project = project("", "");
    project.kitchen("converge").succeeds();
    project.write("other/main.tf", "");
    project.write(
        "kitchen.yml",
        &configuration("", "").replace(": module", ": other"),
    );
    project
        .kitchen("converge")
        .exits(3)
        .complains("was created from the module in module");
    project.kitchen("destroy").succeeds();
    assert_nothing_remains(&project);
}

#[needs("python3", "opentofu")]
#[test]
fn a_locked_state_is_a_failure_of_the_infrastructure() {
    let project = project("", "");
    project.kitchen("converge").succeeds();
    let script = "import fcntl, sys; state = open(sys.argv[1], 'r+'); fcntl.lockf(state, fcntl.LOCK_EX); \
                  open('locked', 'w'); sys.stdin.read()";
    let mut holder = Command::new("python3")
        .args([
            "-c",
            script,
            &format!("module/terraform.tfstate.d/{WORKSPACE}/terraform.tfstate"),
        ])
        .current_dir(project.path())
        .stdin(std::process::Stdio::piped())
        .spawn()
        .unwrap();
    wait_for_file(&project, "locked");
    for command in ["converge", "destroy"] {
        project
            .kitchen(command)
            .exits(20)
            .complains("state lock")
            .complains("force-unlock ID");
    }
    holder.wait().unwrap();
    project.kitchen("destroy").succeeds();
    assert_nothing_remains(&project);
}

#[needs("opentofu")]
#[test]
fn the_state_outlives_an_apply_and_a_destroy_that_fail_halfway() {
    let project = project("", "");
    let project = project
        .file("module/second.tf", SECOND)
        .file("module/second", "echo no quota; exit 1");
    project
        .kitchen("converge")
        .exits(11)
        .complains("terraform_data.second")
        .complains("no quota");
    project.write("module/refuse-destroy", "");
    project
        .kitchen("destroy")
        .exits(20)
        .complains("The state is kept");
    assert!(project.has(".kitchen/app-local.yml") && resources(&project).len() == 1);
    std::fs::remove_file(project.path().join("module/refuse-destroy")).unwrap();
    project
        .kitchen("destroy")
        .succeeds()
        .prints_no("may remain");
    assert_nothing_remains(&project);
}
