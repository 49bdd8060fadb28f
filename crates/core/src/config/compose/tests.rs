use serde_json::Value as Json;

use super::*;
use crate::config::{Source, yaml};

/// The expanded tree. Compose is replaced by a model with `db`, and `$REPLICAS` (or 2) of `web`.
fn expanded(text: &str) -> Result<Json, Problem> {
    let root = Path::new("/project");
    let source = Source::new(&root.join("kitchen.yml"), root, text.into());
    let mut sources = Sources::default();
    let file = sources.add(source.clone());
    let node = yaml::parse(&source, file, &mut Vec::new()).unwrap();
    let (mut tree, mut problems) = (node.into_map().unwrap(), Problems::default());
    let read = |project: &Project| {
        let replicas = project.environment.get("REPLICAS");
        let scale: u64 = replicas.map_or(2, |it| it.parse().unwrap());
        let model = json!({"services": {"db": {}, "web": {"scale": scale}}});
        Outline::from_model(&banquet_stack::compose::Model::from_json(model)?)
    };
    expand_with(&mut tree, root, &[], &read, &sources, &mut problems);
    // The files do not exist, so they use no variable.
    problems
        .list
        .retain(|it| !it.message.contains("does not use the variable"));
    match problems.list.pop() {
        Some(problem) => Err(problem),
        None => Ok(Node::map(tree, Span::default()).to_json()),
    }
}

fn column(tree: &Json, key: &str) -> Json {
    let suites = tree["suites"].as_array().unwrap().iter();
    suites.map(|suite| suite[key].clone()).collect()
}

#[test]
fn entry_of_a_service_applies_to_all_its_replicas() {
    let tree = expanded(
        "compose: c.yml\nsuites:\n- {name: web, roles: [front], verifier: bats}\n- {name: web-2, provisioner: shell}",
    )
    .unwrap();
    assert_eq!(column(&tree, "name"), json!(["db", "web-1", "web-2"]));
    let roles = json!(["front", "web"]);
    assert_eq!(column(&tree, "roles"), json!([null, roles, roles]));
    let compose = json!({"name": "compose"});
    assert_eq!(
        column(&tree, "provisioner"),
        json!([compose, compose, "shell"])
    );
    let steps = [
        "converge web-2",
        "wait db",
        "wait web-1",
        "wait web-2",
        "verify web-1",
        "verify web-2",
    ];
    assert_eq!(tree["multisuites"][0]["steps"], json!(steps));
}

#[test]
fn platforms_add_variables_and_may_have_other_services() {
    let tree = expanded(
        "compose: {files: c.yml, environment: {A: x}}\nplatforms:\n- name: old\n\
         - {name: new, compose: {environment: {VERSION: 1.10, REPLICAS: 3}}}",
    )
    .unwrap();
    assert_eq!(
        column(&tree, "excludes"),
        json!([null, null, null, ["old"]])
    );
    let variables = &tree["suites"][0]["driver"]["projects"]["new"]["environment"];
    assert_eq!(
        *variables,
        json!({"A": "x", "VERSION": "1.10", "REPLICAS": "3"})
    );
}

#[test]
fn mistakes_are_named() {
    for (text, message, help) in [
        ("compose: {file: c.yml}", "unknown key `file`", "`files`"),
        (
            "compose: {mounts: privat}",
            "must be `private` or `shared`",
            "",
        ),
        ("compose: {ports: true}", "must be `publish` or `none`", ""),
        ("compose: {profiles: [a]}", "names no file", "compose: FILE"),
        (
            "compose: {files: c.yml, environment: [A=1]}",
            "must be a map",
            "",
        ),
        (
            "compose: c.yml\nsuites: [{name: wbe}]",
            "not an active service of c.yml",
            "`web`",
        ),
        (
            "compose: c.yml\nsuites: [{name: db, driver: docker}]",
            "Compose creates",
            "Remove",
        ),
    ] {
        let problem = expanded(text).unwrap_err();
        assert!(problem.message.contains(message), "{text}: {problem}");
        assert!(problem.help.unwrap_or_default().contains(help), "{text}");
    }
}

#[test]
fn suite_with_its_own_driver_stays() {
    let tree = expanded("compose: c.yml\nsuites: [{name: local, driver: exec}]").unwrap();
    assert_eq!(
        tree["suites"][3],
        json!({"name": "local", "driver": "exec"})
    );
}
