//! Runs fixtures/compose-parity with plain Compose and through the kitchen, and compares what it sees.

use std::collections::{BTreeMap, BTreeSet};

use banquet_test_kit::{compose_command, repository};

use super::{Cleanup, assert_nothing_is_left, compose, corpus, free_port, unique_name};
use crate::support::{Project, needs};

const FIXTURE: &str = "fixtures/compose-parity";

/// The end of each topic that differs, and the start of its row in the table of docs/reference/compose-copy.md.
const DIFFERENCES: [(&str, &str); 6] = [
    ("app engine Image", "`build`"),
    ("app engine PortBindings", "`ports`"),
    ("second up | journal job", "a job that has ended"),
    ("new container | journal job", "a job that has ended"),
    ("new container | journal app-hooks", "`pre_stop`"),
    ("name web-2", "replicas"),
];

/// Values by their moment and topic.
type Observations = BTreeMap<String, String>;

fn prepare() -> Project {
    let project = Project::copy_of(FIXTURE);
    let own_variables = format!(
        "{}COMPOSE_PROJECT_NAME={}\nHOST_PORT={}\n",
        project.read(".env"),
        unique_name(&project),
        free_port()
    );
    project
        .file(".env", &own_variables)
        .env("COMPOSE_WORDS", &compose_command().unwrap().join(" "))
}

fn parse(project: &Project, text: &str) -> Observations {
    let text = text.replace(&unique_name(project), "PROJECT");
    let pairs = text.lines().map(|line| line.split_once(": ").expect(line));
    pairs
        .map(|(topic, value)| (topic.into(), value.into()))
        .collect()
}

fn observe_compose() -> Observations {
    let project = prepare();
    let _down = Cleanup(|| drop(compose(&project, &["down", "--volumes", "--rmi=local"])));
    compose(&project, &["up", "--detach"]).unwrap();
    let output = project
        .other_command("sh")
        .arg("observe")
        .env("COMPOSE_WORDS", compose_command().unwrap().join(" "))
        .output()
        .unwrap();
    assert!(
        output.status.success(),
        "{}",
        String::from_utf8_lossy(&output.stderr)
    );
    parse(&project, &String::from_utf8_lossy(&output.stdout))
}

fn observe_kitchen() -> Observations {
    let project = prepare();
    let ran = project.kitchen("test --destroy=always");
    project.kitchen("gc --yes --all").succeeds();
    ran.succeeds();
    assert_nothing_is_left(&project);
    assert_eq!(project.read("data/inner/rows"), "first row\n");
    parse(&project, &project.read("observed.txt"))
}

#[needs("compose", "curl", "jq", "service-no-shell", "service-postgres")]
#[test]
fn services_see_only_the_documented_differences() {
    let (original, copy) = std::thread::scope(|scope| {
        let original = scope.spawn(observe_compose);
        let copy = observe_kitchen();
        (original.join().unwrap(), copy)
    });
    assert_eq!(original["new container | host port"], "#!/bin/sh");
    assert_eq!(original["start | app name store.PROJECT_back"], "resolves");
    assert_eq!(original["start | web name db"], "unknown");

    let mut topics: BTreeSet<&String> = original.keys().chain(copy.keys()).collect();
    println!("{} observations", topics.len());
    topics.retain(|topic| original.get(*topic) != copy.get(*topic));
    let manual =
        std::fs::read_to_string(repository().join("docs/reference/compose-copy.md")).unwrap();
    for (ending, row) in DIFFERENCES {
        assert!(
            manual.contains(&format!("\n| {row}")),
            "the manual lacks {row}"
        );
        assert!(
            topics.iter().any(|topic| topic.ends_with(ending)),
            "{ending} is the same now"
        );
        topics.retain(|topic| !topic.ends_with(ending));
    }
    for &topic in &topics {
        println!(
            "{topic}\n  Compose: {:?}\n  kitchen: {:?}",
            original.get(topic),
            copy.get(topic)
        );
    }
    assert_eq!(topics.len(), 0);
}

#[needs("compose")]
#[test]
fn keys_that_cannot_run_here_reach_compose_unchanged() {
    assert!(corpus::check(
        &Project::copy_of(FIXTURE).read("other-keys.yaml")
    ));
}
