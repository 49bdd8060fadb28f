//! A program that creates and destroys a machine with its own driver.

use banquet_core::config::LoadOptions;
use banquet_core::plan::{self, Command};
use banquet_core::run::{self, Outcome, RunHandle};
use banquet_core::{Environment, Session, SessionOptions};

use super::plugin::Files;

const KITCHEN_YML: &str = "
driver: files
transport: dummy
provisioner: dummy
platforms: [{name: host}]
suites: [{name: db}]
";

#[tokio::test]
async fn creates_and_destroys_a_machine() {
    let directory = tempfile::tempdir().unwrap();
    let root = directory.path();
    std::fs::write(root.join("kitchen.yml"), KITCHEN_YML).unwrap();
    let mut registry = kitchen::registry::of_project(root);
    registry.add_driver(Files);
    let session = Session::open(SessionOptions {
        configuration: LoadOptions::new(root, Environment::current()),
        registry,
        program: None,
        secrets: banquet_sdk_tools::Secrets::default(),
    })
    .unwrap();

    let selection = session.matrix().select(None).unwrap();
    for (command, exists) in [(Command::Create, true), (Command::Destroy, false)] {
        let plan = session.plan(&selection, command, &plan::Options::default());
        let RunHandle {
            mut events, run, ..
        } = session.start(plan.unwrap(), run::Options::default());
        let drain = async { while events.recv().await.is_some() {} };
        let (summary, ()) = tokio::join!(run, drain);

        let outcome = &summary.subjects[0].outcome;
        assert!(matches!(outcome, Outcome::Passed), "{outcome:?}");
        assert_eq!(root.join("db-host").exists(), exists);
    }
}
