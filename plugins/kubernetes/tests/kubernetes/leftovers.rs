//! Nothing of ours stays, and nothing of others goes.

use banquet_chaos::{Driver, Kind, Plan};
use banquet_test_kit::needs;

use crate::support::{Project, kitchen, shared};

#[needs("kubernetes")]
#[test]
fn gc_finds_the_pod_of_a_lost_state_and_spares_look_alikes() {
    let kubernetes = shared();
    let project = Project::new(kubernetes).with("");
    project.sh("kitchen create");
    let labels = project.sh("kubectl get pods -o 'jsonpath={.items[0].metadata.labels}'");
    project.apply(&format!(
        "{{apiVersion: v1, kind: Pod, metadata: {{name: db-pod-other, labels: {labels}}}, \
         spec: {{schedulerName: none, automountServiceAccountToken: false, containers: [{{name: a, image: a}}]}}}}"
    ));
    project
        .start("rm -r .kitchen; kitchen gc --yes")
        .ends(0, &["db-pod"]);
    assert_eq!(project.objects(), "pod/db-pod-other");
    project.sh("kitchen destroy");
    assert_eq!(project.objects(), "pod/db-pod-other");
}

#[needs("kubernetes")]
#[test]
fn a_cluster_can_have_a_namespace_of_its_own() {
    let kubernetes = shared();
    let project = Project::new(kubernetes).with("create_namespace: true");
    let project = project.steps("converge db, {step: exec web, command: ping -c 1 db}");
    let namespace =
        project.sh("kitchen create > /dev/null; sed -n 's/^namespace: //p' .kitchen/db-pod.yml");
    assert_eq!(
        project
            .sh(&format!("kubectl get pods -n {namespace} -o name"))
            .lines()
            .count(),
        2
    );
    // The settings have changed, and the current context too.
    project.write("kitchen.local.yml", "driver: {context: other}");
    project.sh("kitchen destroy; test ! -e .kitchen/clusters/app-pod");
    project
        .start(&format!("kubectl get namespace {namespace}"))
        .ends(1, &["NotFound"]);
}

#[needs("kubernetes")]
#[test]
fn kills_leave_nothing() {
    let directory = tempfile::tempdir().unwrap();
    let plan = Plan {
        kitchen: kitchen(),
        driver: Driver::Kubernetes,
        seed: 7,
        rounds: Plan::rounds(&[(Kind::Kill, 1)]),
        jobs: 1,
        directory: directory.path().join("chaos"),
    };
    let figures = banquet_chaos::run(&plan).unwrap();
    let failures: Vec<_> = figures.failures.iter().map(ToString::to_string).collect();
    assert!(failures.is_empty(), "{}", failures.join("\n"));
    assert!(
        figures.counts.values().any(|count| count.hits > 0),
        "{figures}"
    );
}
