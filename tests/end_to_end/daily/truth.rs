//! Commands say which members, checks and settings they leave out.

use super::{GATE, case, cluster, edit};
use crate::support::needs;

#[needs("sandbox")]
#[test]
fn all_that_leaves_out_a_suite_fails_the_gate_until_the_suites_are_listed() {
    let project = case("converge-all-leaves-out-a-suite");
    project
        .kitchen(GATE)
        .exits(3)
        .complains("`suites: [db, web, worker]`");
    project
        .kitchen("test")
        .succeeds()
        .prints("warning[suite-left-out]");

    edit(
        &project,
        "  steps:",
        "  suites: [db, web, worker]\n  steps:",
    );
    project
        .kitchen(GATE)
        .exits(11)
        .prints("the worker cannot be installed");

    edit(&project, ", worker]", "]");
    project.kitchen(GATE).succeeds();
}

#[needs("sandbox")]
#[test]
fn test_of_a_member_gives_the_command_for_its_cluster() {
    case("gate-on-a-member-skips-the-cluster")
        .kitchen("test web-centos-7 --gate --quiet")
        .succeeds()
        .prints("was not tested. Run `kitchen test shop-centos-7 --gate`");
}

#[needs("sandbox")]
#[test]
fn verify_without_any_of_its_checks_fails_and_says_how_to_run_them() {
    let project = case("verify-passes-without-its-checks");
    let advice = "test shop-host --no-recreate --destroy=never --no-gate";
    project.kitchen("converge").succeeds();
    project.kitchen("verify").exits(10).complains(advice);
    project.kitchen("verify web-host").succeeds();
    project
        .kitchen(advice)
        .exits(10)
        .complains("does not contain \"hello\"");
}

#[needs("sandbox")]
#[test]
fn changed_settings_are_named_until_the_machine_is_renewed() {
    let project = case("changed-driver-is-not-mentioned");
    let message = "app-host was made with other settings of the driver (changed: hostname)";
    project.kitchen("converge").succeeds();
    edit(&project, "command: hostname}\n", "command: uname -n}\n");
    project.kitchen("list").is_quiet();

    edit(&project, "first", "second");
    project.kitchen("create").succeeds().prints(message);
    project.kitchen("converge").succeeds().prints(message);
    project
        .kitchen("list")
        .complains(message)
        .complains("`kitchen destroy shop-host`");

    project
        .kitchen("destroy shop-host")
        .succeeds()
        .prints_no(message);
    project
        .kitchen("converge shop-host")
        .prints("second")
        .prints_no(message);
    project.kitchen("list").is_quiet();
}

#[needs("sandbox")]
#[test]
fn counted_suite_shares_its_files_and_two_clusters_run_it_at_once() {
    let head = "driver: sandbox
provisioner: shell
verifier: {name: shell, remote_exec: true, command: 'echo $KITCHEN_TESTS_NAME $(cat /srv/id)'}
suites: [{name: web, count: 2}]";
    let project = cluster(head, "- converge all\n- verify web").script(
        "test/integration/web/bootstrap.sh",
        "#!/bin/sh\necho id=$KITCHEN_SUITE_NUMBER >>/srv/id\n",
    );
    edit(
        &project,
        "multisuites:\n",
        "multisuites:\n- {name: first, steps: [converge web, verify web2]}\n",
    );
    project
        .kitchen("test --gate -c")
        .succeeds()
        .prints("[web2-host] web id=2\n")
        .prints("[shop-web1-host] web id=1\n")
        .prints("[shop-web2-host] web id=2\n");
}

#[test]
fn verify_names_a_failed_converge_until_one_passes() {
    let head = "driver: exec\nprovisioner: {name: shell, command: exit 1}\nverifier: {name: shell, command: 'true'}\nsuites: [{name: web}]";
    let project = cluster(head, "- converge web\n- verify web");
    let warning = "step 1 (converge web) failed in the last run";
    project.kitchen("converge").exits(11);
    project.kitchen("verify").prints(warning);
    edit(&project, "exit 1", "exit 0");
    project.kitchen("converge").succeeds();
    project.kitchen("verify").succeeds().prints_no(warning);
}

#[test]
fn changed_dockerfile_is_named_until_the_machine_is_renewed() {
    let config = "driver: {name: dummy, dockerfile: Dockerfile}\nprovisioner: dummy\nplatforms: [{name: p}]\nsuites: [{name: a}]\n";
    let project = crate::support::Project::new()
        .file("kitchen.yml", config)
        .file("Dockerfile", "FROM one\n");
    let message = "(changed: the text of the Dockerfile)";
    project.kitchen("create").succeeds();
    project.kitchen("converge").succeeds().prints_no(message);

    project.write("Dockerfile", "FROM two\n");
    project.kitchen("converge").succeeds().prints(message);
    project.kitchen("list").complains(message);

    project.kitchen("destroy").succeeds();
    project.kitchen("create").succeeds();
    project.kitchen("converge").succeeds().prints_no(message);
}

#[needs("time", "sandbox")]
#[test]
fn death_of_a_service_that_an_exec_has_started_is_named() {
    let note = "a stopped listening on 8080, which a command had opened";
    let run = |seconds: u32| {
        let steps = format!(
            "- step: exec a
  command: setsid perl -MIO::Socket::INET -e '$s = IO::Socket::INET->new(LocalPort => 8080, Listen => 1); sleep {seconds}' >/dev/null 2>&1 &
- sleep 7s"
        );
        let head = "driver: sandbox\nprovisioner: dummy\nsuites: [{name: a}]";
        super::cluster(head, &steps).kitchen("test").succeeds()
    };
    run(4).prints(note);
    run(600).prints_no(note);
}
