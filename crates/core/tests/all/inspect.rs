//! A program gets the answers of `list`, `validate`, `doctor` and `gc` without the command.

use std::sync::Arc;
use std::time::Duration;

use banquet_core::config::LoadOptions;
use banquet_core::inspect::Validation;
use banquet_core::leftovers::How;
use banquet_core::matrix::Kind;
use banquet_core::plan::Command;
use banquet_core::{Environment, Session, SessionOptions};
use banquet_sdk::{Line, Output, async_trait};
use serde_json::json;

use crate::support::Project;

const LIMIT: Duration = Duration::from_secs(30);

const CLUSTER: &str = "
suites: [{name: db}, {name: web}]
multisuites: [{name: app, steps: [converge db, converge web]}]
";

struct Discard;

#[async_trait]
impl Output for Discard {
    async fn line(&self, _: Line) {}
}

/// A server runs these on its worker threads.
fn sendable<F: Future + Send>(future: F) -> F {
    future
}

fn write(session: &Session, path: &str, text: &str) {
    let path = session.project().root.join(path);
    std::fs::create_dir_all(path.parent().unwrap()).unwrap();
    std::fs::write(path, text).unwrap();
}

#[tokio::test]
async fn listing_follows_the_state_of_a_cluster() {
    let project = Project::new(CLUSTER);
    let session = project.open();
    let all = session.matrix().select(None).unwrap();
    let expected = json!([{
        "cluster": "app-host", "drivers": ["Dummy"], "members": ["db-host", "web-host"],
        "created": false, "last_step": null, "last_error": null, "in_force": [],
    }]);
    assert_eq!(json!(session.list(&all)), expected);

    project.run(Command::Converge).await;
    let listing = json!(sendable(session.list_live(&all, true, LIMIT)).await);
    assert_eq!(listing[0]["created"], true);
    let status = &listing[0]["status"]["web-host"];
    assert_eq!(status["state"], "running");
    assert_eq!(status["transport_probe"]["reachable"], true);
}

#[tokio::test]
async fn damaged_state_is_listed_and_diagnosed() {
    let project = Project::new("suites: [{name: db}, {name: web}]");
    let session = project.open();
    write(&session, ".kitchen/web-host.yml", "[unclosed");
    let all = session.matrix().select(None).unwrap();
    let rows = session.list(&all).instances;
    assert_eq!(rows[0].last_action, None);
    assert_eq!(rows[1].last_action.as_deref(), Some("unknown"));

    let mut doctor = session.doctor(LIMIT, Arc::new(Discard));
    let healthy = sendable(doctor.examine(&all.instances[0])).await.unwrap();
    assert!(healthy.is_empty(), "{healthy:?}");
    let found = doctor.examine(&all.instances[1]).await.unwrap();
    assert_eq!(found[0].subject, "state of web-host");
    assert_eq!(Some(&found[0].message), rows[1].last_error.as_ref());
}

#[tokio::test]
async fn doctor_reports_a_missing_plugin_once() {
    let suites = "suites: [{name: a, verifier: {name: none}}, {name: b, verifier: {name: none}}]";
    let project = Project::new(suites);
    let session = project.open();
    let mut doctor = session.doctor(LIMIT, Arc::new(Discard));
    let mut subjects = Vec::new();
    for instance in &session.matrix().instances {
        let found = doctor.examine(instance).await.unwrap();
        subjects.extend(found.into_iter().map(|it| it.subject));
    }
    assert_eq!(subjects, ["verifier none of a-host"]);
}

#[test]
fn validation_reports_places_and_registers_secrets() {
    let project = Project::new("suites: [{name: web}]");
    let session = project.open();
    let mut options = SessionOptions {
        configuration: LoadOptions::new(&session.project().root, Environment::default()),
        registry: session.registry().clone(),
        ..SessionOptions::default()
    };
    assert!(Validation::check(&options).is_valid());

    write(
        &session,
        "kitchen.local.yml",
        "driver:\n  password: correct-horse\n",
    );
    let report = json!(Validation::check(&options));
    assert_eq!(
        (&report["valid"], &report["warnings"]),
        (&json!(true), &json!(1))
    );
    assert_eq!(report["problems"][0]["line"], 2);
    assert_eq!(options.secrets.mask("correct-horse"), "******");

    options.configuration.strict = true;
    assert!(!Validation::check(&options).is_valid());
}

#[test]
fn effective_settings_merge_values_and_defaults() {
    let project = Project::new("suites: [{name: web, provisioner: {sleep: 3}}]");
    let session = project.open();
    let settings = session.effective_settings(&session.matrix().instances[0], Kind::Provisioner);
    assert_eq!(settings["name"], "dummy");
    assert_eq!(settings["sleep"], 3);
    assert_eq!(settings["fail"], false);
    assert!(settings.keys().is_sorted());
}

#[tokio::test]
async fn garbage_collection_removes_an_unconfigured_instance() {
    let project = Project::new("suites: [{name: old}]");
    project.run(Command::Create).await;
    let renamed = "{driver: dummy, platforms: [{name: host}], suites: [{name: new}]}";
    write(&project.open(), "kitchen.yml", renamed);
    let session = project.open();
    for (remove, outcome) in [(false, "left"), (true, "removed")] {
        let how = How {
            remove,
            all: false,
            older_than: None,
            limit: LIMIT,
        };
        let garbage = json!(session.collect_garbage(how).await.unwrap());
        let thing = &garbage["things"][0];
        assert_eq!(thing["instance"], "old-host", "{garbage}");
        assert_eq!(thing["class"], "unconfigured");
        assert_eq!(thing["outcome"], outcome);
        assert_eq!(project.has(".kitchen/old-host.yml"), !remove);
    }
}
