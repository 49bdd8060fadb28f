//! Public Compose files, if `BANQUET_COMPOSE_CORPUS` names a folder of them. Nothing is started.

use std::path::Path;

use serde_json::Value;

use super::compose;
use crate::support::{Project, require};

/// Copies the generated file when the kitchen asks for a build or a start, and fails in their place.
const INTERCEPT: &str = r#"#!/bin/sh
for word; do
    [ "$before" != --file ] || file=$word
    case $word in up | build) cp "$file" isolated.json; exit 1 ;; esac
    before=$word
done
PATH=$ORIGINAL_PATH exec $COMPOSE_WORDS "$@"
"#;

/// The mounts of an isolated service, with the original path in place of each private copy.
/// Fails if the service can still write to the project.
fn original_mounts(service: &Value, project: &Project) -> Value {
    let mut mounts = service["volumes"].clone();
    for mount in mounts.as_array_mut().into_iter().flatten() {
        let source = mount["source"].as_str().unwrap_or_default().to_owned();
        let is_shared = Path::new(&source).starts_with(project.path());
        assert!(!is_shared || mount["read_only"] == true, "{mount}");
        if let Some((_, original)) = source.split_once("_kitchen-private-mounts/_data/paths") {
            mount["source"] = original.into();
        }
    }
    mounts
}

/// False if Compose itself refuses the file.
fn check(text: &str) -> bool {
    let project = Project::new().file("compose.yaml", text);
    let Ok(original) = compose(&project, &["--profile", "*", "config", "--format", "json"]) else {
        project.write("kitchen.yml", "compose: compose.yaml");
        project.kitchen("validate").exits(3);
        return false;
    };
    project.kitchen("init --compose").succeeds();
    project.kitchen("validate").succeeds();
    project.kitchen("plan").succeeds();

    let original_path = std::env::var("PATH").unwrap();
    let path = format!("{}/bin:{original_path}", project.path().display());
    let words = banquet_test_kit::compose_command().unwrap().join(" ");
    let project = project
        .script("bin/docker", "#!/bin/sh\nexit 1\n")
        .script("bin/docker-compose", INTERCEPT);
    let project = project
        .env("PATH", &path)
        .env("ORIGINAL_PATH", &original_path)
        .env("COMPOSE_WORDS", &words);
    project.kitchen("create").exits(20);
    let copy = compose(
        &project,
        &["-f", "isolated.json", "config", "--format", "json"],
    )
    .unwrap();
    let [original, copy] = [original, copy].map(|it| serde_json::from_str::<Value>(&it).unwrap());
    for (name, service) in copy["services"].as_object().unwrap() {
        assert!(
            service["container_name"]
                .as_str()
                .unwrap()
                .starts_with("banquet-"),
            "{name}"
        );
        // The engine publishes only the ports that the kitchen cannot forward itself.
        for port in service["ports"].as_array().into_iter().flatten() {
            let number = port["published"].as_str().and_then(|it| it.parse().ok());
            let is_privileged = number.is_some_and(|it: u16| it < 1024);
            assert!(port["protocol"] == "udp" || is_privileged, "{name}: {port}");
            assert_eq!(port["host_ip"], "127.0.0.1", "{name}");
        }
        if let Some(before) = original["services"].get(name) {
            for key in [
                "command",
                "entrypoint",
                "environment",
                "healthcheck",
                "ulimits",
            ] {
                assert_eq!(service[key], before[key], "{key} of {name}");
            }
            assert_eq!(
                original_mounts(service, &project),
                before["volumes"],
                "volumes of {name}"
            );
        }
    }
    true
}

#[test]
#[ignore = "needs compose"]
fn every_file_that_compose_accepts_is_accepted() {
    require("compose");
    let own = banquet_test_kit::repository().join("fixtures/compose/compose.yaml");
    assert!(check(&std::fs::read_to_string(own).unwrap()));
}

#[test]
#[ignore = "needs compose-corpus, compose"]
fn every_public_file_that_compose_accepts_is_accepted() {
    let folder = banquet_test_kit::corpus("compose-corpus");
    require("compose");
    for entry in std::fs::read_dir(folder).unwrap() {
        let file = entry.unwrap().path();
        if file.extension().is_some_and(|it| it == "yml") {
            println!("{}", file.display());
            println!(
                "accepted: {}",
                check(&std::fs::read_to_string(&file).unwrap())
            );
        }
    }
}
