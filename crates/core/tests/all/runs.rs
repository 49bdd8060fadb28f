//! Small plans, run whole: the events of actions, steps, blocks and faults, and how it all ends.

use banquet_core::plan::Command;
use banquet_core::run::{Cause, Outcome};
use banquet_core::state::ClusterRecord;

use crate::support::{Project, Ran};

/// Runs `kitchen test` on a cluster `shop` with the suites `db` and `web`.
async fn steps(steps: &str) -> (Project, Ran) {
    let project = Project::new(&format!(
        "suites: [{{name: db}}, {{name: web}}]\nmultisuites:\n- name: shop\n  steps:\n{steps}"
    ));
    let ran = project.run(Command::Test).await;
    (project, ran)
}

#[tokio::test]
async fn an_instance_is_made_tested_and_destroyed_between_its_hooks() {
    let project = Project::new(
        "suites:\n- name: web\n  lifecycle:\n    pre_create: echo before\n    post_verify: echo after\n",
    );
    let ran = project.run(Command::Test).await;
    insta::assert_snapshot!(ran.history());
    assert!(!project.has(".kitchen/web-host.yml"));
}

#[tokio::test]
async fn a_failed_action_is_noted_and_nothing_follows_it() {
    let project = Project::new("suites: [{name: web, provisioner: {fail: true}}]\n");
    let ran = project.run(Command::Verify).await;
    insta::assert_snapshot!(ran.history());
    let state = std::fs::read_to_string(project.directory.path().join(".kitchen/web-host.yml"));
    let state = state.unwrap();
    for line in ["last_action: create", "last_attempted_action: converge"] {
        assert!(state.contains(line), "{state}");
    }
    let Outcome::Failed(failure) = &ran.summary.subjects[0].outcome else {
        panic!("it passed");
    };
    assert_eq!(failure.cause, Cause::Converge);
}

#[tokio::test]
async fn steps_are_tried_again_allowed_to_fail_and_expected_to() {
    let (_project, ran) = steps(
        "  - converge db
  - step: verify db
    fail_times: 1
    retries: 2
  - step: exec web
    command: 'false'
    transport: {exec: {exit_code: 1}}
    allow_failure: true
  - step: exec web
    command: 'false'
    transport: {exec: {exit_code: 1}}
    expect_failure: true
  - step: verify web
    repeat: 2
",
    )
    .await;
    insta::assert_snapshot!(ran.history());
    assert_eq!(ran.summary.subjects[0].steps.len(), 5);
}

#[tokio::test]
async fn a_failed_step_is_the_last_and_is_on_record() {
    let (project, ran) = steps(
        "  - converge db
  - name: both
    steps:
    - verify db
    - step: verify web
      fail: true
    - verify db
  - converge web
",
    )
    .await;
    insta::assert_snapshot!(ran.history());
    let kitchen = project.directory.path().join(".kitchen");
    let record = ClusterRecord::read(&kitchen, "shop-host").unwrap();
    let ended: Vec<_> = record
        .steps
        .iter()
        .map(|it| (it.number, it.passed))
        .collect();
    assert_eq!(ended, [(1, true), (2, false)]);
}

#[tokio::test]
async fn faults_are_undone_after_their_time_by_heal_and_at_the_end() {
    let (_project, ran) = steps(
        "  - step: pause web
    for: 1ms
  - partition db | web
  - heal
  - kill web
  - step: verify db
    fail: true
",
    )
    .await;
    insta::assert_snapshot!(ran.history());
}

#[tokio::test(start_paused = true)]
async fn wait_gives_a_slow_machine_time_to_answer() {
    let (_project, ran) =
        steps("  - {step: wait db, file: /ready, transport: {sleep: 25}}\n").await;
    assert_eq!(ran.summary.subjects[0].outcome, Outcome::Passed);
}
