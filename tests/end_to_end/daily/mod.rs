//! What a new user writes first. The projects of `tests/data/daily` are named after the traps that they test.

mod build_servers;
mod commands;
mod display;
mod help;
mod hints;
mod playbooks;
mod truth;
mod urls;

use crate::support::Project;

const GATE: &str = "test --gate --destroy=always";

fn case(name: &str) -> Project {
    Project::copy_of(&format!("tests/data/daily/{name}"))
}

fn edit(project: &Project, old: &str, new: &str) {
    let text = project.read("kitchen.yml");
    assert!(text.contains(old), "{old} in {text}");
    project.write("kitchen.yml", &text.replace(old, new));
}

/// A project with the top-level keys of `head`, and one multisuite `shop` on the platform `host`.
fn cluster(head: &str, steps: &str) -> Project {
    let steps: String = steps.lines().map(|line| format!("  {line}\n")).collect();
    Project::new().file(
        "kitchen.yml",
        &format!(
            "{head}\nplatforms: [{{name: host}}]\nmultisuites:\n- name: shop\n  steps:\n{steps}"
        ),
    )
}
