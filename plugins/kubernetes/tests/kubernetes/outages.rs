//! Kubernetes itself breaks. This needs a cluster of its own.

use banquet_chaos::Kubernetes;
use banquet_test_kit::needs;

use crate::support::{Project, kitchen, until};

#[needs("kubernetes")]
#[test]
fn the_api_server_restarts_and_a_node_dies() {
    let variables = [("IMAGES", "busybox"), ("GRACE", "40s")];
    let mut kubernetes = Kubernetes::start(&kitchen(), &variables).unwrap();
    a_run_outlives_a_restart(&mut kubernetes);
    a_dead_node_is_named(&mut kubernetes);
}

fn a_run_outlives_a_restart(kubernetes: &mut Kubernetes) {
    let pause = "{step: run, command: 'touch created; cat stopped'}";
    let project = Project::new(kubernetes)
        .with("")
        .steps(&format!("{pause}, converge db"));
    let running = project.start("mkfifo stopped; kitchen test");
    until(|| project.path("created").exists());
    kubernetes.order("stop api").unwrap();
    project.write("stopped", "");
    kubernetes.order("start api").unwrap();
    running.ends(0, &[]);
}

fn a_dead_node_is_named(kubernetes: &mut Kubernetes) {
    let on_node2 = |kubernetes: &Kubernetes, limit| {
        let driver =
            format!("node_selector: {{kubernetes.io/hostname: node2}}, pending_timeout: {limit}");
        Project::new(kubernetes).with(&driver)
    };
    let busy = on_node2(kubernetes, 120)
        .steps("{step: exec db, command: 'touch /tmp/began; sleep 999', expect_failure: true}");
    let faulty = on_node2(kubernetes, 120)
        .steps("{step: run, command: 'touch created; cat killed'}, pause db");
    let (command, fault) = (
        busy.start("kitchen test"),
        faulty.start("mkfifo killed; kitchen test"),
    );
    busy.await_command();
    until(|| faulty.path("created").exists());

    kubernetes.order("kill node2").unwrap();
    faulty.write("killed", "");
    let late = on_node2(kubernetes, 5);
    late.start("kitchen create")
        .ends(20, &["its node node2 does not answer"]);
    fault.ends(20, &["pause db-pod", "node"]);
    command.ends(20, &["node"]);

    late.sh("kubectl wait node node2 --for condition=Ready=Unknown --timeout 3m");
    late.sh("kubectl wait node node2 --for 'jsonpath={.spec.taints[0].key}' --timeout 3m");
    late.start("kitchen create")
        .ends(20, &["no node takes it", "untolerated taint"]);
    busy.start("kitchen destroy")
        .ends(0, &["Its processes can run until the node is back"]);
    assert_eq!(busy.objects(), "");
}
