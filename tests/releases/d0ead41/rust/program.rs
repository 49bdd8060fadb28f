//! A program that sets the faults of this release with its own driver.

use banquet_core::config::LoadOptions;
use banquet_core::plan::{self, Command};
use banquet_core::run::{self, Outcome};
use banquet_core::{Environment, Session, SessionOptions};

use super::plugin::Journal;

const KITCHEN_YML: &str = "
driver: journal
transport: dummy
provisioner: dummy
platforms: [{name: host}]
suites: [{name: db}]
multisuites:
- name: crash
  steps: [converge db, {step: kill db, silent: true}, start db, recreate db]
";

#[tokio::test]
async fn kills_and_recreates_a_machine() {
    let directory = tempfile::tempdir().unwrap();
    let root = directory.path();
    std::fs::write(root.join("kitchen.yml"), KITCHEN_YML).unwrap();
    let mut registry = kitchen::registry::of_project(root);
    registry.add_driver(Journal);
    let session = Session::open(SessionOptions {
        configuration: LoadOptions::new(root, Environment::default()),
        registry,
        program: None,
        secrets: banquet_sdk_tools::Secrets::default(),
    })
    .unwrap();

    let selection = session.matrix().select(Some("crash-host")).unwrap();
    let plan = session.plan(&selection, Command::Test, &plan::Options::default());
    let mut handle = session.start(plan.unwrap(), run::Options::default());
    let drain = async { while handle.events.recv().await.is_some() {} };
    let (summary, ()) = tokio::join!(handle.run, drain);

    let outcome = &summary.subjects[0].outcome;
    assert!(matches!(outcome, Outcome::Passed), "{outcome:?}");
    let journal = std::fs::read_to_string(root.join("db-host")).unwrap();
    assert!(
        journal.ends_with("killed silently\non\nshut down\nrecreated\non\ndestroyed\n"),
        "{journal}"
    );
}
