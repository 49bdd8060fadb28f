//! Reads any text as the steps of a cluster, and plans them. Nothing runs.
#![no_main]

use banquet_core::config::LoadOptions;
use banquet_core::plan::{Command, Options};
use banquet_core::registry::Registry;
use banquet_core::{Session, SessionOptions};
use banquet_erb::Environment;

const BEFORE_STEPS: &str = "\
driver: dummy
transport: dummy
provisioner: dummy
verifier: dummy
platforms: [{name: host}]
suites: [{name: db}, {name: web1}, {name: web2}]
multisuites:
- name: shop
  steps:
  - converge db web1 web2
";

fn plan_steps(steps: &str) -> Option<()> {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let text = format!("{BEFORE_STEPS}  {}", steps.replace('\n', "\n  "));
    std::fs::write(directory.path().join("kitchen.yml"), text).expect("a writable directory");
    let mut registry = Registry::default();
    registry.add_driver(banquet_dummy::driver::Dummy);
    registry.add_transport(banquet_dummy::transport::Dummy);
    registry.add_provisioner(banquet_dummy::provisioner::Dummy);
    registry.add_verifier(banquet_dummy::verifier::Dummy);
    let options = SessionOptions {
        configuration: LoadOptions::new(directory.path(), Environment::default()),
        registry,
        ..SessionOptions::default()
    };
    let session = Session::open(options).ok()?;
    let selection = session.matrix().select(None).ok()?;
    session
        .plan(&selection, Command::Test, &Options::default())
        .ok()
        .map(drop)
}

libfuzzer_sys::fuzz_target!(
    init: plan_steps("- verify db").expect("the text before the steps is valid"),
    |steps: &str| {
        // A template could run commands.
        if !steps.contains("<%") {
            plan_steps(steps);
        }
    }
);
