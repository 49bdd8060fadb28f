//! The test kit, and the helpers that only these tests use.

mod podman;
#[cfg(target_os = "linux")]
pub mod registry;
mod remains;
pub mod taps;

use std::io::Write;
use std::process::{Command, Stdio};

pub use banquet_test_kit::memory::peak_kib;
pub use banquet_test_kit::stand_ins::remote_engine::RemoteEngine;
pub use banquet_test_kit::{Project, Ran, ask_docker, needs, send_signal};
pub use podman::Podman;
pub use remains::{labelled, processes};

/// The name of the project in a directory, as its machines are labelled with it.
pub fn project_id(root: &std::path::Path) -> String {
    banquet_core::state::project_id(root, &banquet_core::Environment::default())
}

/// Whether a report is what Jenkins' JUnit plugin takes; `xmllint` is needed.
#[track_caller]
pub fn is_junit(text: &str) {
    let schema = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/schemas/junit-10.xsd");
    let mut check = Command::new("xmllint")
        .args(["--noout", "--nonet", "--huge", "--schema", schema, "-"])
        .stdin(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .expect("xmllint runs");
    let mut input = check.stdin.take().expect("a pipe");
    input.write_all(text.as_bytes()).expect("xmllint reads");
    drop(input);
    let checked = check.wait_with_output().expect("xmllint ends");
    let said = String::from_utf8_lossy(&checked.stderr);
    assert!(checked.status.success(), "{said}\n{text}");
}

/// `project` in an empty network namespace and without root, as with Docker Desktop. `setup` is a
/// script that runs there first.
pub fn without_route(project: Project, setup: &str) -> Project {
    let script = format!("ip link set lo up\n{setup}\nexec \"$@\"");
    project.behind([
        "unshare",
        "--map-root-user",
        "--net",
        "sh",
        "-ec",
        &script,
        "sh",
    ])
}
