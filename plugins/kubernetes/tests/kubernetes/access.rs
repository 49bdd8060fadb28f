//! Kubeconfigs, credentials, and a kitchen inside the cluster.

use banquet_test_kit::needs;
use serde_json::json;

use crate::support::{Project, block, kitchen, shared, until};

#[needs("kubernetes")]
#[test]
fn a_missing_or_wrong_kubeconfig_is_explained() {
    let kubernetes = shared();
    let mut project = Project::new(kubernetes);
    project.user("expired", &json!({"token": "an.old.token"}));
    project.write("broken", "users:\n- user: {token: secret-of-the-user\n");
    project.sh("sed s/:6443/:1/ config > elsewhere");
    for (variable, driver, code, text) in [
        ("", "", 3, "there is no kubeconfig"),
        ("absent", "", 3, "absent"),
        ("broken", "", 3, "failed to parse kubeconfig"),
        (
            "config",
            "context: other",
            3,
            "Set `context` to one of: test",
        ),
        ("expired", "", 20, "wrong or have expired"),
        ("elsewhere", "", 20, "Connection refused"),
    ] {
        project = project.with(driver);
        let said = project
            .start(&format!(
                "rm -rf .kitchen; KUBECONFIG={variable} kitchen create"
            ))
            .ends(code, &[text]);
        assert!(!said.contains("secret-of-the-user"), "{said}");
        project.sh(&format!("KUBECONFIG={variable} kitchen plan"));
    }
}

#[needs("kubernetes")]
#[test]
fn a_credential_plugin_logs_in() {
    let kubernetes = shared();
    let project = Project::new(kubernetes).with("kubeconfig: cloud");
    project.apply(&block("plugins/kubernetes/README.md", "apiVersion: v1"));
    let version = "client.authentication.k8s.io/v1";
    let login = |code: &str| json!({"exec": {"apiVersion": version, "command": "sh", "args": ["-c", code]}});
    project.user(
        "cloud",
        &login("echo a-token; echo 'your session is over' >&2; exit 1"),
    );
    let said = project
        .start("kitchen create")
        .ends(20, &["your session is over"]);
    assert!(!said.contains("a-token"), "{said}");
    let status = json!({"token": project.sh("kubectl create token kitchen")});
    let credential = json!({"apiVersion": version, "kind": "ExecCredential", "status": status});
    project.user("cloud", &login(&format!("echo '{credential}'")));
    project.sh("kitchen test");
}

#[needs("kubernetes")]
#[test]
fn destroy_goes_where_create_went() {
    let kubernetes = shared();
    let project = Project::new(kubernetes).with("");
    project.sh("kitchen create");
    let elsewhere = "kubectl config set-cluster other --server https://127.0.0.1:1; \
        kubectl config set-context other --cluster other; kubectl config use-context other";
    project.sh(&format!(
        "{elsewhere}; kitchen destroy; kubectl config use-context test"
    ));
    assert_eq!(project.objects(), "");
}

#[needs("kubernetes")]
#[test]
fn login_opens_a_terminal() {
    let kubernetes = shared();
    let project = Project::new(kubernetes).with("");
    project.sh("kitchen create; mkfifo keys");
    let typing = "script -qec 'kitchen login' /dev/null 0<>keys & \
        echo 'echo \"$(hostname) on $(tty)\"; exit' > keys; wait $!";
    project.start(typing).ends(0, &["db-pod on /dev/pts/"]);
    project.sh("kitchen destroy");
}

#[needs("kubernetes")]
#[test]
fn a_server_that_answers_429_is_asked_again() {
    let kubernetes = shared();
    let project = Project::new(kubernetes).with("kubeconfig: limited, answer_timeout: 4");
    let name = project.namespace.clone();
    project.apply(&block("plugins/kubernetes/README.md", "apiVersion: v1"));
    let token = project.sh("kubectl create token kitchen");
    project.user("limited", &json!({"token": token}));
    let head = format!("apiVersion: flowcontrol.apiserver.k8s.io/v1\nmetadata: {{name: {name}}}");
    project.apply(&format!(
        "{head}\nkind: PriorityLevelConfiguration\n\
         spec: {{type: Limited, limited: {{nominalConcurrencyShares: 0, borrowingLimitPercent: 0, limitResponse: {{type: Reject}}}}}}\n---\n\
         {head}\nkind: FlowSchema\nspec: {{matchingPrecedence: 100, priorityLevelConfiguration: {{name: {name}}}, rules: [{{\
         subjects: [{{kind: ServiceAccount, serviceAccount: {{name: kitchen, namespace: {name}}}}}], \
         resourceRules: [{{verbs: ['*'], apiGroups: [''], resources: [pods], namespaces: ['*']}}]}}]}}"
    ));
    // The level has one seat, and a request with a body without end takes it.
    let seated = project.start(&format!(
        "server=$(kubectl config view -o 'jsonpath={{..server}}'); touch seat; while [ -e seat ]; do \
         while [ -e seat ]; do echo; sleep 0.2; done | curl -sk --http1.1 -X POST -T - -H 'Content-Type: application/json' \
         -H 'Authorization: Bearer {token}' $server/api/v1/namespaces/{name}/pods > /dev/null || true; done"
    ));
    until(|| {
        project
            .sh("kitchen doctor || true")
            .contains("The API server is overloaded")
    });
    let project = project.with("kubeconfig: limited, answer_timeout: 120");
    let rejected = || {
        project.sh(&format!(
            "kubectl get --raw /metrics | grep 'rejected_requests_total.*{name}'"
        ))
    };
    let before = rejected();
    let running = project.start("kitchen test");
    until(|| rejected() != before);
    project.sh("rm seat");
    seated.ends(0, &[]);
    running.ends(0, &[]);
}

#[needs("kubernetes")]
#[test]
fn the_job_of_the_page_gates_a_release() {
    let kubernetes = shared();
    let project = Project::new(kubernetes).with("").steps(
        "converge db, {step: verify db, command: 'true'}, {step: exec web, command: ping -c 1 db}",
    );
    project.apply(&block("plugins/kubernetes/README.md", "apiVersion: v1"));
    project.write(
        "kitchen.local.yml",
        &block("docs/guides/ci.md", "# kitchen.local.yml of the Job"),
    );
    project.write(
        "job.yml",
        &block("docs/guides/ci.md", "apiVersion: batch/v1"),
    );
    // In place of the user's image with the kitchen and the project, the node lends both.
    let mount = |name, path| json!({"name": name, "mountPath": path});
    let volume = |name, path| json!({"name": name, "hostPath": {"path": path}});
    let lent = json!({"spec": {"template": {"spec": {
        "containers": [{
            "name": "kitchen",
            "image": "banquet/debian-pod:1",
            "volumeMounts": [mount("programs", "/usr/local/bin"), mount("project", "/project")],
        }],
        "volumes": [volume("programs", kitchen().with_file_name("")), volume("project", project.path(""))],
    }}}});
    project.sh(&format!(
        "kubectl patch --local -f job.yml -p '{lent}' -o yaml > lent.yml; mv lent.yml job.yml"
    ));
    let commands = block(
        "docs/guides/ci.md",
        "# not in CI: a test of the plugin runs it",
    );
    project.start(&commands).ends(0, &["1 packets received"]);
    assert!(!project.objects().contains("db-pod"));
}
