//! The Role on the plugin's page is exactly enough.

use banquet_test_kit::needs;
use serde_json::{Value, json};

use crate::support::{Project, block, each, shared};

const DRIVER: &str = "kubeconfig: limited";

/// The service account, the Role and the binding.
fn manifests() -> Vec<Value> {
    let text = block("plugins/kubernetes/README.md", "apiVersion: v1");
    text.split("---\n")
        .map(|it| serde_saphyr::from_str(it).unwrap())
        .collect()
}

/// A project whose user has these manifests' rights.
fn project(manifests: &[Value]) -> Project {
    let project = Project::new(shared()).with(DRIVER);
    project.apply(&json!({"apiVersion": "v1", "kind": "List", "items": manifests}).to_string());
    project.user(
        "limited",
        &json!({"token": project.sh("kubectl create token kitchen")}),
    );
    project
}

/// Whether the user of `project` gets what `resource` is for. A refusal must name the right.
fn works(project: Project, resource: &str) -> bool {
    let says = |project: Project, text| project.sh("kitchen test || true").contains(text);
    let with = |project: Project, keys| project.with(&format!("{DRIVER}, {keys}"));
    match resource {
        "pods/log" => says(
            with(project, "cap_add: SYS_ADMIN, run_command: /no/init"),
            "its last words",
        ),
        "events" => says(
            with(
                project,
                "volumes: {path: /a, secret: {secretName: b}}, timeout: 14",
            ),
            "FailedMount",
        ),
        _ => {
            let project = with(project, "run_command: nc -ll -p 80 -e true");
            let project = project.steps("{step: wait db, port: 80, timeout: 20s}");
            let said = project.sh("kitchen test && kitchen gc --yes && echo works || true");
            assert!(
                said.ends_with("works") || said.contains(&format!("resource \"{resource}\"")),
                "{said}"
            );
            said.ends_with("works")
        }
    }
}

#[needs("kubernetes")]
#[test]
fn the_role_is_enough() {
    each(["pods", "pods/log", "events"], |resource| {
        let project = project(&manifests());
        project.sh("kitchen doctor");
        assert!(works(project, resource), "{resource}");
    });
}

#[needs("kubernetes")]
#[test]
fn each_right_is_needed_and_doctor_names_it() {
    let all = manifests();
    let rules = all[1]["rules"].as_array().unwrap().iter().enumerate();
    let rights = rules.flat_map(|(at, rule)| {
        (0..rule["verbs"].as_array().unwrap().len()).map(move |verb| (at, verb))
    });
    each(rights, |(rule, verb)| {
        let mut manifests = manifests();
        let rule = &mut manifests[1]["rules"][rule];
        // A rule without verbs is invalid.
        let verb = std::mem::replace(&mut rule["verbs"][verb], "none".into());
        let (verb, resource) = (
            verb.as_str().unwrap(),
            rule["resources"][0].as_str().unwrap().to_owned(),
        );
        let project = project(&manifests);
        let said = project.sh("kitchen doctor || true");
        assert!(
            said.contains(&format!("may not {verb} {resource} in")),
            "{said}"
        );
        assert_eq!(said.matches("may not").count(), 1, "{said}");
        // A WebSocket needs `create` too only from Kubernetes 1.35 on.
        if verb != "create" || resource == "pods" {
            assert!(
                !works(project, &resource),
                "{verb} {resource} is not needed"
            );
        }
    });
}
