//! The project of these tests.

use crate::support::Project;

/// The cluster `trio-p` of `a`, `b` and `c`, which have the role `node` and more `keys`. `steps` has one
/// step in each line.
pub fn trio(top: &str, keys: &str, steps: &str) -> Project {
    let suites = ["a", "b", "c"]
        .map(|it| format!("{{name: {it}, roles: [node], {keys}}}"))
        .join(", ");
    let steps: String = steps
        .trim()
        .lines()
        .flat_map(|it| ["\n  - ", it.trim()])
        .collect();
    let config = format!(
        "{top}\nplatforms: [{{name: p}}]\nsuites: [{suites}]\nmultisuites:\n- name: trio\n  \
         steps:\n  - concurrent: [converge a, converge b, converge c]{steps}\n  \
         accept_warnings: fault-not-observed\n"
    );
    Project::new().file("kitchen.yml", &config)
}

pub const SANDBOX: &str = "driver: sandbox";
pub const TEST: &str = "test --destroy=always";
