//! Terraform: a whole test, against `init`, `apply` and `destroy` of the same module by hand.

use std::process::Command;
use std::time::Duration;

use banquet_test_kit::measure::{Table, pair, time};
use banquet_test_kit::{Project, check_command, check_images, opentofu, repository};

use crate::project;

/// The provider starts quickly and waits for nothing, so the kitchen's own time shows most.
const FILE: &str = "resource \"local_file\" \"a\" {\n  filename = \"a.txt\"\n  content = \"a\"\n}\n\
                    output \"file\" { value = local_file.a.filename }\n";

const INSTANCE: &str = "
driver: {name: terraform, root_module_directory: machines}
provisioner: terraform
verifier: {name: shell, command: test -f machines/a.txt}
platforms: [{name: local}]
suites: [{name: file}]
";

pub fn measure(table: &mut Table, runs: usize) {
    let tool = opentofu::providers().and_then(|_| check_command(&opentofu::client(), &["version"]));
    if let Err(reason) = tool {
        return println!("Terraform is not measured: {reason}");
    }
    let file = project::with_config(INSTANCE).file("machines/main.tf", FILE);
    compare(table, runs, "a module with one local file", file);
    if let Err(reason) = check_images(&["debian-links"]) {
        return println!("The cluster of Terraform is not measured: {reason}");
    }
    let cluster = project::with_config("");
    cluster.copy_from(&repository().join("fixtures/terraform-cluster"));
    let mut text = cluster.read("kitchen.yml");
    let steps = text.find("  steps:").expect("the fixture has steps");
    text.replace_range(
        steps..,
        "  accept_warnings: [verifier-not-run]\n  steps: [{step: exec node1 node2 node3, command: hostname}]",
    );
    let what = "a module with 3 containers, and a command on each";
    compare(table, runs, what, cluster.file("kitchen.yml", &text));
}

fn compare(table: &mut Table, runs: usize, what: &str, project: Project) {
    let project = opentofu::offline(project);
    let module = project.path().join("machines");
    let call = |words: &[&str]| {
        let mut command = Command::new(opentofu::client());
        command
            .args(words)
            .current_dir(&module)
            .env("TF_CLI_CONFIG_FILE", opentofu::configuration(&project))
            .env("CHECKPOINT_DISABLE", "1")
            .env("TF_VAR_kitchen_id", format!("bench-{}", std::process::id()))
            .env("TF_VAR_kitchen_suites", r#"["node1", "node2", "node3"]"#)
            .env("TF_VAR_kitchen_public_key", "unused")
            .env("TF_VAR_image", "banquet/debian-links:1");
        time(&mut command)
    };
    let by_hand = || {
        let calls: [&[&str]; 3] = [
            &["init"],
            &["apply", "-auto-approve"],
            &["destroy", "-auto-approve"],
        ];
        let took: Duration = calls.into_iter().map(call).sum();
        // Each test of the kitchen starts without this directory too.
        std::fs::remove_dir_all(module.join(".terraform")).expect("init has made it");
        took
    };
    let times = pair(runs, || time(&mut project.command("test")), by_hand);
    table.ratio(
        &format!("a test of {what}"),
        &times,
        "`init`, `apply` and `destroy`",
        1.25,
    );
}
