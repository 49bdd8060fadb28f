//! A program that adds its own plugin and converges a cluster.

use banquet_core::config::LoadOptions;
use banquet_core::plan::{self, Command};
use banquet_core::run::{self, EventKind, Outcome, RunHandle};
use banquet_core::{Environment, Session, SessionOptions};

use super::plugin::Touch;

const KITCHEN_YML: &str = "
driver: dummy
transport: dummy
provisioner: touch
platforms: [{name: host}]
suites: [{name: db}, {name: web}]
multisuites:
- name: shop
  steps:
  - converge db
  - {step: converge db, idempotent: true}
  - converge web
";

#[tokio::test]
async fn converges_a_cluster() {
    let directory = tempfile::tempdir().unwrap();
    let root = directory.path();
    std::fs::write(root.join("kitchen.yml"), KITCHEN_YML).unwrap();
    let mut registry = kitchen::registry::of_project(root);
    registry.add_provisioner(Touch);
    let session = Session::open(SessionOptions {
        configuration: LoadOptions::new(root, Environment::current()),
        registry,
        program: None,
        secrets: banquet_sdk_tools::Secrets::default(),
    })
    .unwrap();

    let selection = session.matrix().select(Some("shop")).unwrap();
    let options = plan::Options::default();
    let plan = session
        .plan(&selection, Command::Converge, &options)
        .unwrap();
    let RunHandle {
        mut events, run, ..
    } = session.start(plan, run::Options::default());
    let collect = async {
        let mut kinds = Vec::new();
        while let Some(event) = events.recv().await {
            kinds.push(event.kind);
        }
        kinds
    };
    let (summary, kinds) = tokio::join!(run, collect);

    let outcome = &summary.subjects[0].outcome;
    assert!(matches!(outcome, Outcome::Passed), "{outcome:?}");
    assert!(matches!(kinds.last(), Some(EventKind::RunFinished { .. })));
    assert!(root.join("db-host").exists() && root.join("web-host").exists());
}
