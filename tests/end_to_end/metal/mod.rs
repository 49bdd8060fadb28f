//! The driver `metal` in the lab of `fixtures/metal`. `emulated` boots QEMU, and `light` stand-ins.

mod doctor;
mod emulated;
mod light;
mod settings;

use banquet_test_kit::Project;
use banquet_test_kit::stand_ins::lab::{self, Lab};
use serde_json::{Value, json};

/// An edit of the driver's settings.
type Change = fn(&mut Value);

/// The driver with the first two hosts of a lab, which `change` edits.
fn driver(fingerprint: &str, change: impl FnOnce(&mut Value)) -> Value {
    let hosts = [1, 2].map(|number| lab::host(number, fingerprint));
    let mut driver = json!({"name": "metal", "hosts": hosts, "boot": lab::boot()});
    change(&mut driver);
    driver
}

/// The cluster `pair-lab` of `a` and `b`.
fn config(driver: &Value, steps: &str) -> String {
    format!(
        "driver: {driver}\nprovisioner: {{name: shell, command: 'true'}}\nplatforms: [{{name: lab}}]\n\
         suites: [{{name: a}}, {{name: b}}]\nmultisuites: [{{name: pair, steps: [converge a b, {steps}]}}]\n"
    )
}

fn pair(lab: &Lab, steps: &str, change: impl FnOnce(&mut Value)) -> Project {
    let config = config(&driver(&lab.fingerprint, change), steps);
    lab.enter(Project::new().file("kitchen.yml", &config))
}

#[track_caller]
fn assert_nothing_is_left(lab: &Lab, project: &Project) {
    assert_eq!(lab.lease_count(), 0);
    let path = format!("{}/", project.path().display());
    assert_eq!(banquet_test_kit::find_processes(&path), []);
    project.kitchen("doctor").prints_no("is switched on");
}

/// A refusal of TFTP shows that it has asked while the server ran.
#[track_caller]
fn assert_stranger_got_nothing(lab: &Lab) {
    let answers = lab.answers_to_stranger();
    assert!(
        !answers.is_empty() && answers.lines().all(|it| it == "TFTP refusal"),
        "{answers}"
    );
}
