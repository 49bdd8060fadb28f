//! `kitchen serve`.

mod api;
mod bad_input;
mod page;
mod restart;
mod webhook;

use banquet_test_kit::Project;

/// A cluster `shop-host` of the dummies `db` and `web`, with these steps.
pub fn shop(steps: &str) -> Project {
    Project::new().file("kitchen.yml", &shop_config(steps))
}

fn shop_config(steps: &str) -> String {
    format!(
        "driver: dummy\ntransport: dummy\nprovisioner: dummy\nverifier: dummy\nplatforms: [{{name: host}}]\n\
         suites: [{{name: db}}, {{name: web}}]\n\
         multisuites: [{{name: shop, steps: [setup db web, {steps}]}}]\n"
    )
}

/// A cluster that waits for an approval while the file `broken` exists, which a fault has made.
fn with_fault() -> Project {
    let project = shop("converge db, outage db, approve go on?, heal");
    let fault = "faults: {outage: {local: true, set: touch broken, undo: rm -f broken}}\n";
    project.write("kitchen.yml", &(project.read("kitchen.yml") + fault));
    project
}
