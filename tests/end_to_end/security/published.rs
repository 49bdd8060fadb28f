//! What users commit or publish has no secret: the index of git, the directory of a run, and reports.

use crate::support::{Project, needs};

fn project(steps: &str) -> Project {
    let config = format!(
        "driver: exec\nplatforms: [{{name: here}}]\nsuites: [{{name: web}}]\n\
         multisuites:\n- name: shop\n  steps:\n  - create web\n{steps}"
    );
    Project::new().file("kitchen.yml", &config)
}

fn output_of(project: &Project, script: &str) -> String {
    let output = project
        .other_command("sh")
        .args(["-c", script])
        .output()
        .unwrap();
    String::from_utf8(output.stdout).unwrap()
}

#[track_caller]
fn assert_not_published(project: &Project, secret: &str) {
    let search = format!("grep -rl {secret} .kitchen/runs .kitchen/logs report.* 2>&1");
    assert_eq!(output_of(project, &search), "");
}

#[needs("git")]
#[test]
fn git_takes_nothing_from_the_kitchen_directory() {
    // Test Kitchen or an earlier release has made the directory of the second one.
    for project in [
        project(""),
        project("").file(".kitchen/logs/kitchen.log", ""),
    ] {
        project.kitchen("test").succeeds();
        let staged = output_of(&project, "git init -q . && git add -A && git ls-files");
        assert_eq!(staged, "kitchen.yml\n");
    }
}

#[test]
fn collected_file_is_masked_and_its_original_stays_with_the_record() {
    let project =
        project("  - {step: fetch web, path: '<%= Dir.pwd %>/db.log'}\nreport: {keep_runs: 1}")
            .file("db.log", "cannot log in with made-up-password\n")
            .env("DB_PASSWORD", "made-up-password");
    for _ in 0..2 {
        project.kitchen("test --html report.html").succeeds();
    }
    assert_not_published(&project, "made-up-password");
    assert_eq!(
        output_of(
            &project,
            "for it in runs originals; do find .kitchen/$it -name db.log -exec cat {} +; done"
        ),
        "cannot log in with ******\ncannot log in with made-up-password\n"
    );
}

#[test]
fn secret_that_is_learned_late_leaves_the_record() {
    let steps = "  - {step: run, command: sh generate.sh}\n  \
                 - {step: fetch web, path: '<%= Dir.pwd %>/db.log'}\n  \
                 - {step: run, command: 'true'}\n";
    let script = "word=made-up-$((6 * 7))\necho \"generated $word\" | tee db.log\necho \"DB_PASSWORD=$word\" >.env\n";
    let project = project(steps).file("generate.sh", script);
    project
        .kitchen("test --html report.html --junit report.xml")
        .succeeds();
    assert_not_published(&project, "made-up-42");
    assert!(project.read("report.html").contains("generated ******"));
    project.kitchen("report --judge").succeeds();
}

#[test]
fn stray_byte_does_not_hide_a_file_of_variables() {
    let project = project("  - {step: run, command: sh smoke.sh}")
        .file("smoke.sh", ". ./.env\necho \"using $DB_PASSWORD\"\n");
    let variables = b"# f\xfcr die Datenbank\nDB_PASSWORD=made-up-password\n";
    std::fs::write(project.path().join(".env"), variables).unwrap();
    project
        .kitchen("test --html report.html")
        .succeeds()
        .prints("using ******");
    assert_not_published(&project, "made-up-password");
}

#[test]
#[cfg(feature = "terraform")]
fn sensitive_variable_of_a_module_is_shown_only_on_request() {
    let config = "driver: {name: terraform, variables: {phrase: made-up-phrase}}\n\
                  platforms: [{name: here}]\nsuites: [{name: web}]\n";
    let project = Project::new()
        .file("kitchen.yml", config)
        .file("main.tf", "variable \"phrase\" {\n  sensitive = true\n}\n");
    for command in ["diagnose --all", "plan"] {
        project
            .kitchen(command)
            .prints("******")
            .prints_no("made-up-phrase");
    }
    project
        .kitchen("diagnose --show-secrets")
        .prints("made-up-phrase");
}
