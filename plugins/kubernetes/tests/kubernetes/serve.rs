//! The Deployment of `kitchen serve`, alone and with a standby.

use banquet_chaos::Kubernetes;
use banquet_test_kit::needs;

use crate::deployment::{Deployment, Replica};
use crate::support::{Project, kitchen, shared, until};

#[needs("kubernetes")]
#[test]
fn the_deployment_tests_pods_and_keeps_its_runs_after_a_restart() {
    let kubernetes = shared();
    let project = Project::new(kubernetes)
        .with("")
        .steps("create db, {step: exec web, command: ping -c 1 db}");
    let deployment = Deployment::single(&project);
    let first = deployment.active();
    let run = deployment.queue(&first, "first");
    let events = deployment.ask(&first, &format!("{run}/events"));
    assert!(events.contains("1 packets received"), "{events}");
    project.sh("kubectl rollout restart deployment/kitchen; kubectl rollout status deployment/kitchen --timeout 3m");
    let run = deployment.json(&deployment.active(), &run);
    assert_eq!([&run["status"], &run["by"]], ["passed", "ada"]);
}

/// Its test stays under a fault if it finds the file `block`. It fails if another one still runs.
fn blocking_project(kubernetes: &Kubernetes, driver: &str) -> Project {
    let project = Project::new(kubernetes);
    let config = format!(
        "driver: {driver}\nplatforms: [{{name: pod}}]\nsuites: [{{name: db}}]\n\
         faults: {{outage: {{local: true, set: mkdir broken, undo: rm -rf broken}}}}\n\
         multisuites:\n- name: app\n  steps:\n  - create db\n  - outage db\n  \
         - {{step: run, command: \"flock -n alone sh -c '! rm block || sleep 600'\"}}\n  - heal\n"
    );
    project.write("kitchen.yml", &config);
    project
}

/// One run that goes on, and two that wait, at the active replica.
struct Backlog {
    active: Replica,
    standby: Replica,
    keys: [String; 3],
    runs: [String; 3],
}

impl Backlog {
    fn start(project: &Project, deployment: &Deployment<'_>) -> Self {
        let (active, standby) = (deployment.active(), deployment.standby());
        project.write("shop/block", "");
        let keys = [(); 3].map(|()| banquet_sdk_testing::unique());
        let runs = keys.each_ref().map(|it| deployment.queue(&active, it));
        until(|| !project.path("shop/block").exists());
        Self {
            active,
            standby,
            keys,
            runs,
        }
    }

    fn assert_taken_over(&self, deployment: &Deployment<'_>, by: &Replica) {
        until(|| deployment.is_ready(by));
        assert_eq!(
            self.keys.each_ref().map(|it| deployment.queue(by, it)),
            self.runs
        );
        deployment.ask(by, &format!("{}/events", self.runs[2]));
        let runs = self.runs.each_ref().map(|it| deployment.json(by, it));
        assert_eq!(
            runs.each_ref().map(|it| &it["status"]),
            ["interrupted", "passed", "passed"],
            "{runs:?}"
        );
    }
}

#[needs("kubernetes")]
#[test]
fn no_queued_run_is_lost_when_the_active_pod_is_deleted() {
    let kubernetes = shared();
    let project = blocking_project(kubernetes, "{name: kubernetes, image: 'banquet/busybox:1'}");
    let deployment = Deployment::with_standby(&project);
    for options in ["", "--force --grace-period 0"] {
        let backlog = Backlog::start(&project, &deployment);
        project.sh(&format!(
            "kubectl delete pod {} {options}",
            backlog.active.pod
        ));
        let successor = deployment.active();
        backlog.assert_taken_over(&deployment, &successor);
        if options.is_empty() {
            let events = deployment.ask(&successor, &format!("{}/events", backlog.runs[0]));
            assert!(
                events.contains("run_finished"),
                "it has not ended in order: {events}"
            );
        }
    }
    until(|| !project.objects().contains("pod/db-"));
}

#[needs("kubernetes")]
#[test]
fn standby_waits_for_the_runs_of_a_frozen_server() {
    let kubernetes = shared();
    let project = blocking_project(kubernetes, "dummy");
    let deployment = Deployment::with_standby(&project);
    let backlog = Backlog::start(&project, &deployment);
    deployment.signal(&backlog.active, "STOP");
    backlog.assert_taken_over(&deployment, &backlog.standby);
    let log = deployment.log(&backlog.standby);
    assert!(
        log.contains("Waiting for the previous server to unlock shop"),
        "{log}"
    );
}

#[needs("kubernetes")]
#[test]
fn queue_survives_the_loss_of_the_api_server_and_of_a_node() {
    let mut kubernetes = Kubernetes::start(&kitchen(), &[]).unwrap();
    let project = blocking_project(&kubernetes, "dummy");
    let deployment = Deployment::with_standby(&project);

    let backlog = Backlog::start(&project, &deployment);
    kubernetes.order("stop api").unwrap();
    until(|| !project.path("shop/broken").exists());
    project.sh("flock -w 60 shop/alone true");
    assert_ne!(deployment.readiness(&backlog.active), "200");
    assert_eq!(deployment.readiness(&backlog.standby), "503");
    kubernetes.order("start api").unwrap();
    backlog.assert_taken_over(&deployment, &deployment.active());

    let backlog = Backlog::start(&project, &deployment);
    assert_ne!(backlog.active.node, backlog.standby.node);
    kubernetes
        .order(&format!("kill {}", backlog.active.node))
        .unwrap();
    backlog.assert_taken_over(&deployment, &backlog.standby);
}
