//! Runs the action that CONTRIBUTING.md shows.

use banquet_erb::Environment;

use crate::config::LoadOptions;
use crate::matrix::tests::project;
use crate::plan::{self, Command};
use crate::registry::Registry;
use crate::run::{self, Outcome, RunHandle, SubjectSummary};
use crate::{Session, SessionOptions};

/// Tests a cluster with this step. The transport fails each command that has `failing` in it.
async fn run_step(step: &str, failing: &str) -> SubjectSummary {
    let text = format!(
        "driver: dummy
transport: {{name: dummy, exec: [{{match: '{failing}', exit_code: 3}}]}}
provisioner: dummy
verifier: dummy
platforms: [{{name: host}}]
suites: [{{name: db}}]
multisuites: [{{name: shop, steps: [{step}]}}]"
    );
    let directory = project(&[("kitchen.yml", &text)]);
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
    let session = Session::open(options).unwrap();
    let selection = session.matrix().select(None).unwrap();
    let plan = session.plan(&selection, Command::Test, &plan::Options::default());
    let RunHandle { events, run, .. } = session.start(plan.unwrap(), run::Options::default());
    drop(events);
    run.await.subjects.remove(0)
}

#[tokio::test]
async fn example_action_runs_its_command_on_the_member() {
    let step = "{step: touch db, path: /flag}";
    let passed = run_step(step, "another command").await;
    assert_eq!(passed.steps[0].title, "touch db /flag");
    assert!(matches!(passed.outcome, Outcome::Passed), "{passed:?}");

    let failed = run_step(step, r#"touch -- "$FILE""#).await;
    let Outcome::Failed(failure) = failed.outcome else {
        panic!("{failed:?}");
    };
    assert_eq!(failure.message, "touch db: exit code 3, expected 0");
}

#[tokio::test]
async fn expressions_of_the_example_action_are_checked_before_the_run() {
    let refused = run_step(
        "{step: touch db, path: '/{{peers.nobody.address}}'}",
        "none",
    )
    .await;
    assert!(refused.steps.is_empty(), "{refused:?}");
    assert!(
        matches!(&refused.outcome, Outcome::Failed(it) if it.message.contains("peers.nobody")),
        "{refused:?}"
    );
}

#[test]
fn contributing_shows_the_whole_example() {
    let page = concat!(env!("CARGO_MANIFEST_DIR"), "/../../CONTRIBUTING.md");
    let page = std::fs::read_to_string(page).unwrap();
    assert!(page.contains(&format!("```rs\n{}```", include_str!("touch.rs"))));
}
