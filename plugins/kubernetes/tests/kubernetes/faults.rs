//! What faults do to pods.

use banquet_test_kit::needs;

use crate::support::{Project, block, repository, shared};

const DEBIAN: &str = "image: 'banquet/debian-pod:1'";

#[needs("kubernetes")]
#[test]
fn the_fixture_passes_across_two_nodes() {
    let kubernetes = shared();
    let project = Project::new(kubernetes);
    let fixtures = repository().join("fixtures");
    project.sh(&format!(
        "cp -r {0}/kubernetes {0}/hello-db .",
        fixtures.display()
    ));
    project.sh("kitchen -C kubernetes test --gate --destroy=never");
    let nodes = project.sh("kubectl get pods -o 'jsonpath={.items[*].spec.nodeName}'");
    assert_eq!(nodes, "node1 node1 node2");
    project.sh("kitchen -C kubernetes destroy");
    assert_eq!(project.objects(), "");
}

#[needs("kubernetes")]
#[test]
fn the_example_of_the_page_passes() {
    let kubernetes = shared();
    let project = Project::new(kubernetes).with(&format!("{DEBIAN}, namespace: null"));
    project.write(
        "kitchen.yml",
        &block(
            "plugins/kubernetes/README.md",
            "driver:\n  name: kubernetes",
        ),
    );
    project.sh("kitchen test");
}

#[needs("kubernetes")]
#[test]
fn a_member_without_power_is_silent_and_comes_back_with_its_disk() {
    let kubernetes = shared();
    let serves = "{step: wait web, command: nc -z -w 2 db 80}";
    let steps = format!(
        "{serves}, kill db, {{step: exec web, command: '(nc -zv -w 1 db 80 2>&1 || true) | grep timed'}}, \
         {{step: run, command: 'kitchen list --live > list'}}, start db, {serves}, reboot db, {serves}, \
         {{step: exec db, command: 'test $(wc -l < /boots) = 3'}}"
    );
    let driver =
        format!("{DEBIAN}, cap_add: NET_ADMIN, run_command: 'echo $$ >> /boots; nc -lk 80'");
    let project = Project::new(kubernetes).with(&driver).steps(&steps);
    project.sh("kitchen test");
    project.sh("grep '1 of 2 live' list");
}

#[needs("kubernetes")]
#[test]
fn a_pause_freezes_the_processes_and_a_stop_lets_them_end() {
    let kubernetes = shared();
    let inside = |command| {
        format!(
            "{{step: run, command: 'kubectl exec $(kubectl get pods -o name | grep /db-) -- {command}'}}"
        )
    };
    let steps = format!(
        "{{step: wait db, file: /up}}, pause db, {}, resume db, stop db, {}",
        inside("ps -o stat,args | grep \"^T.*trap\""),
        inside("ls /ended"),
    );
    let driver = r#"run_command: 'trap "touch /ended" TERM; touch /up; sleep 999 & wait'"#;
    let project = Project::new(kubernetes).with(driver).steps(&steps);
    project
        .start("kitchen test")
        .ends(0, &["the address still answers"]);
}

#[needs("kubernetes")]
#[test]
fn a_command_that_a_stop_ends_is_no_failed_test() {
    let kubernetes = shared();
    let steps = "{concurrent: [{step: exec db, command: 'touch /up; sleep 999'}, \
        {steps: [{step: wait db, file: /up}, stop db]}]}";
    let stubborn = "run_command: 'trap \"sleep 3\" TERM; sleep 999 & wait'";
    let project = Project::new(kubernetes).with(stubborn).steps(steps);
    project.start("kitchen test").ends(20, &["switched off"]);
}

#[needs("kubernetes")]
#[test]
fn with_a_claim_a_power_cut_deletes_the_pod_and_keeps_the_data() {
    let kubernetes = shared();
    let project = Project::new(kubernetes);
    let (name, disk) = (project.namespace.clone(), project.path("disk"));
    for number in 1..=2 {
        project.apply(&format!(
            "{{apiVersion: v1, kind: PersistentVolume, metadata: {{name: {name}-{number}}}, spec: {{storageClassName: {name}, \
             capacity: {{storage: 1Mi}}, accessModes: [ReadWriteOnce], hostPath: {{path: {}{number}, type: DirectoryOrCreate}}}}}}",
            disk.display()
        ));
    }
    let steps = "{step: exec db, command: touch /data/kept /lost}, kill db, \
        {step: run, command: '! kubectl get pods | grep ^db-'}, start db, \
        {step: exec db, command: 'test -e /data/kept -a ! -e /lost'}, {step: exec web, command: ping -c 1 db}";
    let project = project
        .with(&format!(
            "keep: /data, claim: {{size: 1Mi, storage_class: {name}}}"
        ))
        .steps(steps);
    project.sh("kitchen test");
    assert_eq!(project.objects(), "");
}

#[needs("kubernetes")]
#[test]
fn systemd_boots() {
    let kubernetes = shared();
    let steps = "{step: exec db, command: 'systemd-run -u nap sleep 999'}, pause db, resume db, \
        {step: exec db, command: systemctl is-active nap}";
    let driver = format!("{DEBIAN}, run_command: /sbin/init, cap_add: SYS_ADMIN");
    Project::new(kubernetes)
        .with(&driver)
        .steps(steps)
        .sh("kitchen test");
}

#[needs("kubernetes")]
#[test]
fn what_a_pod_cannot_do_is_refused_before_it_is_created() {
    let kubernetes = shared();
    let mut project = Project::new(kubernetes);
    for (driver, step, reason) in [
        ("", "partition db | web", "cap_add: NET_ADMIN"),
        ("", "snapshot first", "snapshot"),
        (
            "pod_template: {spec: {containers: [{name: side, image: any}]}}",
            "pause db",
            "the other containers",
        ),
        (
            "run_command: /sbin/init, cap_add: SYS_ADMIN",
            "kill db",
            "loses its disk",
        ),
    ] {
        project = project.with(driver).steps(step);
        let said = project.start("kitchen test").ends(3, &[reason]);
        assert!(!said.contains("creating pod"), "{said}");
    }
}

#[needs("kubernetes")]
#[test]
fn a_command_that_dies_with_its_pod_is_no_expected_failure() {
    let kubernetes = shared();
    let step = "{step: exec db, command: 'touch /tmp/began; sleep 999', expect_failure: true}";
    let evict = r#"echo "{\"apiVersion\": \"policy/v1\", \"kind\": \"Eviction\", \"metadata\": {\"name\": \"$pod\"}}" |
        kubectl create --raw /api/v1/namespaces/$namespace/pods/$pod/eviction -f -"#;
    crate::support::each(["kubectl delete pod $pod --force", evict], |removal| {
        let project = Project::new(kubernetes).with("").steps(step);
        let running = project.start("kitchen test");
        project.await_command();
        project.sh(&format!(
            "namespace={} pod=$(kubectl get pods | grep -o '^db-[^ ]*'); {removal}",
            project.namespace
        ));
        running.ends(20, &["somebody else has deleted or evicted it"]);
    });
}
