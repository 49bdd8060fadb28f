//! The projects that are measured.

use std::path::PathBuf;
use std::process::Command;

use banquet_test_kit::{Project, kitchen_path};

/// A project with this `kitchen.yml`.
pub fn with_config(text: &str) -> Project {
    let project = Project::new()
        .program(measured_program())
        .cleanup_options("--concurrency=10000")
        .file("kitchen.yml", text);
    // The kitchen must find the same engine as the `docker` command that it is compared with.
    match std::env::var("HOME") {
        Ok(home) => project.env("HOME", &home),
        Err(_) => project,
    }
}

/// One cluster named `bench`, which runs `step` on all members at once. `{}` is the member's name.
pub fn cluster(driver: &str, members: usize, step: &str) -> Project {
    let suites = names("m", members);
    let steps: String = (1..=members)
        .map(|n| step.replace("{}", &format!("m{n}")))
        .map(|step| format!("    - {step}\n"))
        .collect();
    with_config(&format!(
        "{driver}\nplatforms:\n- name: host\nsuites:\n{suites}multisuites:\n- name: bench\n  \
         steps:\n  - concurrent:\n{steps}"
    ))
}

/// The kitchen's command `line`, which runs on the first processor with all that it starts.
pub fn on_one_processor(project: &Project, line: &str) -> Command {
    let (kitchen, mut command) = (project.command(line), Command::new("taskset"));
    command
        .args(["-c", "0"])
        .arg(kitchen.get_program())
        .args(kitchen.get_args())
        .current_dir(project.path());
    command
}

/// Asks for the names that begin with `s1`, as the script of `kitchen completions bash` does.
pub fn complete(project: &Project) -> Command {
    let mut command = project.command("-- kitchen login s1");
    command
        .env("KITCHEN_COMPLETE", "bash")
        .env("_CLAP_IFS", "\n")
        .env("_CLAP_COMPLETE_INDEX", "2")
        .env("_CLAP_COMPLETE_COMP_TYPE", "9")
        .env("_CLAP_COMPLETE_SPACE", "true");
    command
}

/// Adds `count` copies of the project's only run.
pub fn copy_run(project: &Project, count: usize) {
    let directory = project.path().join(".kitchen/runs");
    let mut runs = directory.read_dir().expect("runs");
    let first = runs.next().expect("a run").expect("a run").path();
    for number in 1..=count {
        let copy = directory.join(format!("{number:036}"));
        std::fs::create_dir(&copy).expect("a directory");
        for name in ["events.ndjson", "verdict.json"] {
            std::fs::hard_link(first.join(name), copy.join(name)).expect("a link");
        }
    }
}

/// `count` names that begin with `prefix`, as items of a list.
pub fn names(prefix: &str, count: usize) -> String {
    (1..=count)
        .map(|n| format!("- name: {prefix}{n}\n"))
        .collect()
}

/// The program that cargo built, unless `BANQUET_KITCHEN` names another.
pub fn measured_program() -> PathBuf {
    let Some(path) = std::env::var_os("BANQUET_KITCHEN") else {
        return kitchen_path();
    };
    // Commands run in the project's directory, so a relative path is resolved here.
    std::fs::canonicalize(&path).unwrap_or_else(|_| path.into())
}
