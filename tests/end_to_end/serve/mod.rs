//! `kitchen serve`.

mod api;
mod bad_input;
mod evidence;
mod hosting;
mod page;
mod pushes;
mod restart;
pub mod sites;
mod webhook;
mod wire;

use banquet_test_kit::Project;

/// A cluster `shop-host` of the dummies `db` and `web`, with these steps.
pub fn shop(steps: &str) -> Project {
    Project::new().file("kitchen.yml", &shop_config(steps))
}

fn shop_config(steps: &str) -> String {
    format!(
        "driver: dummy\ntransport: dummy\nprovisioner: dummy\nverifier: dummy\nplatforms: [{{name: host}}]\n\
         suites: [{{name: db}}, {{name: web}}]\n\
         multisuites: [{{name: shop, accept_warnings: fault-not-observed, steps: [setup db web, {steps}]}}]\n"
    )
}

/// A cluster that waits for an approval while the file `broken` exists, which a fault has made.
fn with_fault() -> Project {
    let project = shop("converge db, outage db, approve go on?, heal");
    let fault = "faults: {outage: {local: true, set: touch broken, undo: rm -f broken}}\n";
    project.write("kitchen.yml", &(project.read("kitchen.yml") + fault));
    project
}

/// Commits all files of `directory`, which becomes a repository if it is none. Returns the hash.
pub fn commit_all(directory: &std::path::Path) -> String {
    let line = "git init -qb main && git add . && \
                git -c user.name=t -c user.email=t@example.com commit --allow-empty -qm next && git rev-parse HEAD";
    run_in(directory, line)
}

fn run_in(directory: &std::path::Path, line: &str) -> String {
    let mut command = std::process::Command::new("sh");
    let output = command
        .args(["-c", line])
        .current_dir(directory)
        .output()
        .unwrap();
    assert!(output.status.success(), "{output:?}");
    String::from_utf8(output.stdout).unwrap().trim().into()
}
