//! Public Compose files, if `BANQUET_COMPOSE_CORPUS` names a folder of them. Nothing is started.

use std::path::Path;

use serde_json::Value;

use super::compose;
use crate::support::{Project, needs};

/// Copies the generated file when the kitchen asks for a build or a start, and fails in their place.
const INTERCEPT: &str = r#"#!/bin/sh
for word; do
    [ "$before" != --file ] || file=$word
    case $word in up | build) cp "$file" isolated.json; exit 1 ;; pull) exit 0 ;; esac
    before=$word
done
PATH=$ORIGINAL_PATH exec $COMPOSE_WORDS "$@"
"#;

/// The keys of a service that the copy may change.
const ISOLATED_KEYS: [&str; 15] = [
    "build",
    "configs",
    "container_name",
    "depends_on",
    "develop",
    "expose",
    "image",
    "labels",
    "links",
    "networks",
    "ports",
    "profiles",
    "scale",
    "secrets",
    "volumes",
];

fn assert_same_definition(name: &str, original: &Value, copy: &Value) {
    let mut expected = original.clone();
    if let Some(deploy) = expected.get_mut("deploy").and_then(Value::as_object_mut) {
        deploy.remove("replicas");
    }
    for (key, value) in expected.as_object().unwrap() {
        let is_redirected = value.to_string().contains("\"container:")
            || (key == "pull_policy" && original["build"].is_object());
        if !is_redirected && !ISOLATED_KEYS.contains(&key.as_str()) {
            assert_eq!(copy[key], *value, "{key} of {name}");
        }
    }
}

/// Each mount is still there, and none can write to the project.
fn assert_private_mounts(original: &Value, copy: &Value, project: &Project) {
    for (index, before) in original["volumes"]
        .as_array()
        .into_iter()
        .flatten()
        .enumerate()
    {
        let mount = &copy["volumes"][index];
        assert_eq!(mount["target"], before["target"]);
        assert_eq!(mount["read_only"], before["read_only"]);
        let source = Path::new(mount["source"].as_str().unwrap_or_default());
        assert!(
            !source.starts_with(project.path()) || mount["read_only"] == true,
            "{mount}"
        );
    }
}

/// False if Compose itself refuses the file.
pub(super) fn check(text: &str) -> bool {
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
            assert_same_definition(name, before, service);
            assert_private_mounts(before, service, &project);
        }
    }
    true
}

#[needs("compose")]
#[test]
fn every_file_that_compose_accepts_is_accepted() {
    let own = banquet_test_kit::repository().join("fixtures/compose/compose.yaml");
    assert!(check(&std::fs::read_to_string(own).unwrap()));
}

#[needs("compose-corpus", "compose")]
#[test]
fn every_public_file_that_compose_accepts_is_accepted() {
    let folder = banquet_test_kit::corpus("compose-corpus");
    for entry in std::fs::read_dir(folder).unwrap() {
        let file = entry.unwrap().path();
        if file.extension().is_some_and(|it| it == "yml") {
            println!("{}", file.display());
            // Above the temporary project, a build context would be all of /tmp, or the whole machine.
            let text = std::fs::read_to_string(&file).unwrap().replace("..", ".");
            println!("accepted: {}", check(&text));
        }
    }
}
