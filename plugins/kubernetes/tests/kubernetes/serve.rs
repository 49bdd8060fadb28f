//! The Deployment of `kitchen serve`.

use serde_json::{Value, json};

use crate::support::{Project, kitchen, shared};

const TOKEN: &str = "token-of-the-deployment";

/// Sends requests through a forwarded port, one for each list of arguments of curl. `$id` is the id
/// in the last answer that had one.
fn ask(project: &Project, requests: &[&str]) -> String {
    let curl = format!("curl -sSf -m 200 -H 'Authorization: Bearer {TOKEN}'");
    let requests = requests.iter().map(|arguments| {
        format!(
            r#"{curl} {arguments} > answer; id=${{id:-$(sed 's/^{{"id":"\([^"]*\).*/\1/' answer)}}"#
        )
    });
    project.sh(&format!(
        "kubectl rollout status deployment/kitchen --timeout 3m > /dev/null; : > forward; \
         kubectl port-forward deployment/kitchen :7780 > forward 2>&1 & forwarder=$!; \
         trap 'kill $forwarder' EXIT; timeout 60 sh -c 'until grep -q 127.0.0.1 forward; do sleep 0.2; done'; \
         runs=http://$(grep -om1 '127.0.0.1:[0-9]*' forward)/api/v1/projects/shop/runs; {}; cat answer",
        requests.collect::<Vec<_>>().join("; ")
    ))
}

#[test]
fn the_deployment_tests_pods_and_keeps_its_runs_after_a_restart() {
    let Some(kubernetes) = shared() else { return };
    let project = Project::new(kubernetes)
        .with("")
        .steps("create db, {step: exec web, command: ping -c 1 db}");
    project.write(
        "serve.yml",
        include_str!("../../../../packaging/kubernetes/serve.yml"),
    );
    project.sh(&format!(
        "mkdir shop volume; cp kitchen.yml shop; kubectl create secret generic kitchen --from-literal 'tokens=ada {TOKEN}'"
    ));
    let volume = json!({
        "apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": project.namespace},
        "spec": {
            "capacity": {"storage": "10Gi"}, "accessModes": ["ReadWriteOnce"],
            "hostPath": {"path": project.path("volume")},
            "claimRef": {"namespace": project.namespace, "name": "kitchen"},
        },
    });
    project.apply(&volume.to_string());
    // The node lends the program and the project, which the user's image would have.
    let lent = json!({"spec": {"template": {"spec": {
        "containers": [{
            "name": "kitchen",
            "image": "banquet/debian-pod:1",
            "volumeMounts": [{"name": "programs", "mountPath": "/usr/local/bin"}, {"name": "shop", "mountPath": "/shop"}],
        }],
        "volumes": [
            {"name": "programs", "hostPath": {"path": kitchen().with_file_name("")}},
            {"name": "shop", "hostPath": {"path": project.path("shop")}},
        ],
    }}}});
    project.sh(&format!(
        "kubectl apply -f serve.yml; kubectl patch deployment kitchen -p '{lent}'"
    ));

    let events = ask(
        &project,
        &[r#"-d '{"command": "test"}' $runs"#, "$runs/$id/events"],
    );
    assert!(events.contains("1 packets received"), "{events}");
    project.sh("kubectl rollout restart deployment/kitchen");
    let page: Value = serde_json::from_str(&ask(&project, &["$runs"])).unwrap();
    assert_eq!(
        (&page["runs"][0]["status"], &page["runs"][0]["by"]),
        (&json!("passed"), &json!("ada"))
    );
    project.sh("kubectl delete deployment kitchen");
}
