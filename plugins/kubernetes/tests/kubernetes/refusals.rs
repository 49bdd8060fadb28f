//! Each way in which Kubernetes refuses a pod is reported with its cause and advice.

use banquet_test_kit::needs;

use crate::support::{BUSYBOX, Project, each, shared, until};

/// `create` must fail with these texts, long before any time limit, and `destroy` must leave nothing.
fn fails(project: &Project, texts: &[&str]) {
    let said = project.start("kitchen create").ends(20, texts);
    assert!(!said.contains("has waited 1m"), "{said}");
    project.sh("kitchen destroy");
    assert_eq!(project.objects(), "");
}

#[needs("kubernetes")]
#[test]
fn the_api_server_refuses_wrong_settings() {
    let kubernetes = shared();
    let long = format!("labels: {{team: {}}}", "x".repeat(64));
    let cases = [
        (
            "namespace: nowhere",
            ["answers 404", "create_namespace: true"],
        ),
        (
            "service_account: nobody",
            ["answers 403", "Create the service account"],
        ),
        (&long, ["answers 422", "metadata.labels"]),
        (
            "pod_template: {spec: {nodeSelecter: {}}}",
            ["answers 400", "nodeSelecter"],
        ),
    ];
    each(cases, |(driver, texts)| {
        fails(&Project::new(kubernetes).with(driver), &texts);
    });
}

#[needs("kubernetes")]
#[test]
fn the_namespace_refuses_the_pod() {
    let kubernetes = shared();
    let held = "kubectl create configmap held; kubectl patch configmap held -p '{\"metadata\": {\"finalizers\": [\"a.b/c\"]}}'; \
        kubectl delete namespace $namespace --wait=false; \
        while kubectl create configmap late --dry-run=server; do :; done";
    let quota = "kubectl create quota none --hard pods=0; kubectl wait quota none --for 'jsonpath={.status.hard.pods}=0' --timeout 3m";
    let policy = "kubectl label namespace $namespace pod-security.kubernetes.io/enforce=restricted";
    let cases = [
        (quota, ["exceeded quota", "ask for a larger quota"]),
        (
            policy,
            ["violates PodSecurity", "The policy of the namespace"],
        ),
        (held, ["being terminated", "The namespace is being deleted"]),
    ];
    each(cases, |(preparation, texts)| {
        let project = Project::new(kubernetes).with("");
        project.sh(&format!("namespace={}; {preparation}", project.namespace));
        until(|| project.sh("kitchen doctor || true").contains(texts[0]));
        fails(&project, &texts);
    });
}

#[needs("kubernetes")]
#[test]
fn a_problem_that_is_final_is_not_waited_for() {
    let kubernetes = shared();
    let own = |keys| format!("pod_template: {{spec: {{containers: [{{name: default, {keys}}}]}}}}");
    let secret = own("envFrom: [{secretRef: {name: absent}}]");
    // systemd's wait shows the end of a container that has already been seen running.
    let ending = "cap_add: SYS_ADMIN, run_command: /no/init";
    let cases = [
        (
            "image: absent, image_pull_policy: Never",
            ["ErrImageNeverPull", "Check `image`"],
        ),
        ("image: 'No Name'", ["InvalidImageName", "Check `image`"]),
        (&secret, ["CreateContainerConfigError", "absent"]),
        (
            "env: {PATH: /nowhere}",
            ["executable file not found", "The image needs `sh`"],
        ),
        (
            "volumes: {path: /data, persistentVolumeClaim: {claimName: absent}}",
            ["absent", "Create the claim"],
        ),
        (ending, ["has ended with exit code", "its last words"]),
    ];
    each(cases, |(driver, texts)| {
        fails(&Project::new(kubernetes).with(driver), &texts);
    });
}

#[needs("kubernetes")]
#[test]
fn a_problem_that_can_pass_is_waited_for() {
    let kubernetes = shared();
    let cases = [
        (
            "node_selector: {disk: none}",
            ["no node takes it", "didn't match"],
        ),
        (
            "image: registry.invalid/absent",
            ["ImagePull", "image_pull_secrets"],
        ),
        (
            "volumes: {path: /etc/app, configMap: {name: absent}}",
            ["FailedMount", "absent"],
        ),
    ];
    each(cases, |(driver, [cause, detail])| {
        let project = Project::new(kubernetes).with(&format!("{driver}, pending_timeout: 15"));
        fails(
            &project,
            &[cause, detail, "waits: ", "Raise `pending_timeout`"],
        );
    });
}

#[needs("kubernetes")]
#[test]
fn a_harmless_warning_does_not_end_a_slow_start() {
    let kubernetes = shared();
    // The nodes of the tests warn of each pod that they have no name server.
    let slow =
        format!("initContainers: [{{name: slow, image: '{BUSYBOX}', command: [sleep, '16']}}]");
    let project = Project::new(kubernetes).with(&format!(
        "pending_timeout: 10, pod_template: {{spec: {{{slow}}}}}"
    ));
    project.sh("kitchen test");
}

#[needs("kubernetes")]
#[test]
fn a_container_that_runs_out_of_memory_is_named() {
    let kubernetes = shared();
    let hog = "command: [sh, -c, 'until [ -e /tmp/go ]; do sleep 0.1; done; exec tail /dev/zero']";
    let driver = format!(
        "resources: {{limits: {{memory: 32Mi}}}}, pod_template: {{spec: {{containers: [{{name: default, {hog}}}]}}}}"
    );
    let project = Project::new(kubernetes).with(&driver);
    let project = project.steps("{step: exec db, command: 'touch /tmp/go; sleep 999'}");
    project
        .start("kitchen test")
        .ends(20, &["its container has ended with exit code 137"]);
}

#[needs("kubernetes")]
#[test]
fn a_second_create_uses_the_corrected_settings() {
    let kubernetes = shared();
    let project = Project::new(kubernetes).with("image: 'No Name'");
    project
        .start("kitchen create")
        .ends(20, &["InvalidImageName"]);
    let project = project.with("");
    project.sh("kitchen create");
    assert_eq!(project.objects().lines().count(), 1);
    project
        .start("kitchen package")
        .ends(3, &["cannot package"]);
    project.sh("kitchen destroy");
}
