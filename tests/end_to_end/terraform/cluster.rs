//! `fixtures/terraform-cluster`: containers of the docker provider as members.

use banquet_test_kit::{ask_docker, needs};

use super::*;

/// A copy of the fixture whose cluster has a name of its own, and with it the containers.
struct Cluster {
    project: Project,
    name: String,
}

impl Cluster {
    /// `steps` replace those of the fixture.
    fn new(test: &str, steps: Option<&str>) -> Self {
        let project = Project::copy_of("fixtures/terraform-cluster");
        let name = format!("{test}{}", std::process::id());
        let mut text = project
            .read("kitchen.yml")
            .replace("name: register", &format!("name: {name}"));
        if let Some(steps) = steps {
            text.replace_range(
                text.find("  steps:\n").unwrap()..,
                &format!("  accept_warnings: verifier-not-run\n  steps:{steps}"),
            );
        }
        let project = offline(project.file("kitchen.yml", &text));
        Self { project, name }
    }

    fn edit(&self, file: &str, old: &str, new: &str) {
        let text = self.project.read(file);
        assert!(text.contains(old), "{old}");
        self.project.write(file, &text.replace(old, new));
    }

    fn containers(&self) -> usize {
        ask_docker(&["ps", "-aq", "-f", &format!("name=^{}-", self.name)])
            .lines()
            .count()
    }

    #[track_caller]
    fn assert_gone(&self) {
        let networks = ask_docker(&["network", "ls", "-q", "-f", &format!("name={}-", self.name)]);
        assert_eq!((self.containers(), networks.as_str()), (0, ""));
        assert_eq!(list(&self.project, "machines/terraform.tfstate.d"), [""; 0]);
    }
}

#[needs("providers", "docker-links")]
#[test]
fn one_apply_creates_three_members_that_pass_a_partition_test() {
    let cluster = Cluster::new("gate", None);
    let ran = cluster
        .project
        .kitchen("test --gate")
        .succeeds()
        .prints("In force: partition");
    let calls = [
        "Apply complete! Resources: 4 added",
        "Apply complete!",
        "Destroy complete!",
    ];
    assert_eq!(calls.map(|it| ran.out.matches(it).count()), [1, 1, 1]);
    cluster.assert_gone();
}

#[needs("providers", "docker-links")]
#[test]
fn explore_runs_experiments_and_cleans_up_after_an_interrupt() {
    let cluster = Cluster::new("explore", None);
    let running = cluster
        .project
        .start("explore --only node1")
        .until("Experiments");
    let running = running
        .until("pause node1: outage")
        .until("kill node1: outage");
    running
        .signal("INT")
        .wait_while_it_prints()
        .exits(130)
        .prints_no("Finding");
    cluster.assert_gone();
}

#[needs("providers", "docker-links")]
#[test]
fn members_come_and_go_while_another_one_is_off() {
    let steps = r"
  - converge node1 node2
  - kill node2
  - create node3
  - destroy node1
  - {step: run, command: 'test $(docker ps -q -f network={{outputs.network}} | wc -l) = 1'}
  - create node1
  - start node2
  - converge node1 node3
  - wait node1 node2 node3
  - {step: exec node3, command: curl -fsS node1:8080/copy node2:8080/copy}
";
    let cluster = Cluster::new("scale", Some(steps));
    cluster
        .project
        .kitchen("test")
        .succeeds()
        .prints_no("also changed");
    cluster.assert_gone();
}

#[needs("providers", "docker-links")]
#[test]
fn members_follow_an_upgrade_that_replaces_their_machines() {
    let steps = r"
  - converge node1 node2 node3
  - wait node1 node2 node3
  - {step: exec node1 node2, command: touch /tmp/old}
  - {step: converge node1 node2, provisioner: terraform, variables: {release: '2'}}
  - {step: exec node1 node2 node3, command: 'test ! -e /tmp/old && hostname | grep -x {{suite}} && ping -c 1 node2'}
  - destroy node2
  - create node2
  - {step: exec node1 node2, command: 'grep -x 2 /release'}
";
    let cluster = Cluster::new("upgrade", Some(steps));
    cluster.project.write(
        "machines/release.tf",
        "variable \"release\" { default = \"1\" }\n",
    );
    let upload = "  upload {\n    file = \"/release\"\n    content = var.release\n  }\n  upload {";
    cluster.edit("machines/main.tf", "  upload {", upload);
    let ran = cluster.project.kitchen("test").succeeds();
    assert_eq!(
        ran.out.matches("Apply complete!").count(),
        4,
        "{}",
        ran.transcript()
    );
    cluster.assert_gone();
}

#[needs("providers", "docker-links")]
#[test]
fn hooks_of_all_members_see_their_machines_until_the_destroy() {
    let cluster = Cluster::new("hooks", Some(" [converge node1 node2 node3]"));
    let hooks = "lifecycle:\n  pre_destroy:\n  - local: test $KITCHEN_SUITE_NAME != node3 || { sleep 3; test ! -e refuse; }\n  \
                 - {remote: 'true', skippable: true}\nplatforms:";
    cluster.edit("kitchen.yml", "platforms:", hooks);
    cluster.project.kitchen("create").succeeds();
    cluster.project.write("refuse", "");
    assert_ne!(cluster.project.kitchen("destroy").code, Some(0));
    assert_eq!(cluster.containers(), 1);
    std::fs::remove_file(cluster.project.path().join("refuse")).unwrap();
    cluster.project.kitchen("destroy").succeeds();
    cluster.assert_gone();
}

#[needs("providers", "docker-links")]
#[test]
fn verifiers_and_power_commands_see_the_shared_workspace() {
    let steps = "
  - converge node1 node2
  - {step: verify node1, verifier: {name: shell, remote_exec: false, command: ./sees}}
  - kill node2
";
    let mut cluster = Cluster::new("local", Some(steps));
    cluster.project = cluster.project.script(
        "sees",
        "#!/bin/sh\ntofu -chdir=machines state list | grep network >> seen\n",
    );
    cluster.edit("kitchen.yml", "kill: docker", "kill: ./sees && docker");
    cluster.project.kitchen("test").succeeds();
    assert_eq!(
        cluster.project.read("seen"),
        "docker_network.cluster\n".repeat(2)
    );
}

#[needs("providers", "docker-links")]
#[test]
fn a_module_that_ignores_the_suites_cannot_lose_a_member() {
    let cluster = Cluster::new("fixed", Some(" [converge node1 node2, destroy node1]"));
    cluster.edit(
        "machines/main.tf",
        "= var.kitchen_suites",
        "= toset([\"node1\", \"node2\"])",
    );
    cluster
        .project
        .kitchen("test --destroy=always")
        .exits(3)
        .complains("still has `node1`");
    cluster.assert_gone();
}

#[needs("providers", "docker-links")]
#[test]
fn a_failed_apply_is_not_repeated_for_each_member() {
    let cluster = Cluster::new("failed", None);
    cluster.edit("machines/main.tf", "CAP_NET_ADMIN", "CAP_UNKNOWN");
    let ran = cluster
        .project
        .kitchen("create")
        .exits(20)
        .complains("CAP_UNKNOWN");
    assert_eq!(ran.out.matches("Plan: ").count(), 1);
    cluster.edit("machines/main.tf", "CAP_UNKNOWN", "CAP_NET_ADMIN");
    cluster.project.kitchen("create").succeeds();
    assert_eq!(cluster.containers(), 3);
}

#[needs("providers", "docker-links")]
#[test]
fn gc_spares_a_cluster_and_destroy_finds_it_without_its_files() {
    let cluster = Cluster::new("lost", None);
    cluster.project.kitchen("create").succeeds();
    cluster.project.kitchen("gc --yes").succeeds();
    assert_eq!(cluster.containers(), 3);
    std::fs::remove_dir_all(cluster.project.path().join(".kitchen")).unwrap();
    cluster.project.kitchen("destroy").succeeds();
    cluster.assert_gone();
}

/// Kills the kitchen once in each phase, `delay` milliseconds after the line that begins it.
fn kill_in_each_phase(test: &str, delay: u64, wrapper: Option<&str>) {
    let steps = " [converge node1 node2 node3, destroy node2, create node2, converge node2]";
    let mut cluster = Cluster::new(test, Some(steps));
    if let Some(script) = wrapper {
        cluster.project = with_wrapper(cluster.project, script);
    }
    for line in [
        "Creating <node3",
        "Plan: 4 to add",
        "docker_network.cluster: Creating",
        "docker_network.cluster: Creation complete",
        "\"]: Creation complete",
        "Step 2 of 4",
        "Plan: 0 to add, 0 to change, 1 to destroy",
        "Plan: 1 to add",
        "Plan: 0 to add, 0 to change, 4 to destroy",
        "docker_network.cluster: Destroying",
    ] {
        let running = cluster.project.start("test").until(line);
        std::thread::sleep(Duration::from_millis(delay));
        running.signal("KILL").wait();
        cluster
            .project
            .kitchen("destroy")
            .succeeds()
            .prints_no("may remain");
        cluster.assert_gone();
    }
}

#[needs("providers", "docker-links")]
#[test]
fn ten_kills_at_the_start_of_phases_leave_nothing() {
    kill_in_each_phase("first", 0, None);
}

#[needs("providers", "docker-links")]
#[test]
fn ten_kills_during_requests_leave_nothing() {
    kill_in_each_phase("second", 120, None);
}

#[needs("providers", "docker-links")]
#[test]
fn ten_kills_within_phases_leave_nothing() {
    kill_in_each_phase("third", 700, None);
}

#[needs("providers", "docker-links")]
#[test]
fn ten_kills_at_the_start_of_phases_leave_nothing_behind_a_wrapper() {
    kill_in_each_phase("fourth", 0, Some(GITHUB_WRAPPER));
}

#[needs("providers", "docker-links")]
#[test]
fn ten_kills_during_requests_leave_nothing_behind_a_wrapper() {
    kill_in_each_phase("fifth", 120, Some(GITHUB_WRAPPER));
}

#[needs("providers", "docker-links")]
#[test]
fn ten_kills_within_phases_leave_nothing_behind_a_wrapper() {
    kill_in_each_phase("sixth", 700, Some(GITHUB_WRAPPER));
}
