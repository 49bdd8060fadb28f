//! `kitchen watch` tests again after a change, and only what the change concerns.
#![cfg(target_os = "linux")]

use crate::support::{Project, needs};

const PASSED: &str = "Watch: passed";
const FAILED: &str = "Watch: failed";

fn project() -> Project {
    let config = "driver: sandbox\nprovisioner: {name: shell}\nverifier: {name: shell, command: sh checks/a}\nplatforms: [{name: p}]\nsuites: [{name: a}]";
    Project::new()
        .file("kitchen.yml", config)
        .file("bootstrap.sh", "true")
        .file("checks/a", "true")
}

#[needs("time", "sandbox")]
#[test]
fn it_outlasts_a_vanished_directory_and_a_broken_configuration() {
    for arguments in ["watch", "watch --poll"] {
        let project = project();
        let config = project.read("kitchen.yml");
        project
            .start(arguments)
            .until(PASSED)
            .after(|| std::fs::remove_dir_all(project.path().join("checks")).unwrap())
            .until(FAILED)
            .after(|| project.write("checks/a", "true"))
            .until(PASSED)
            .after(|| project.write("kitchen.yml", "["))
            .until(FAILED)
            .after(|| project.write("kitchen.yml", &config))
            .until(PASSED)
            .signal("TERM")
            .wait()
            .succeeds();
    }
}

#[needs("time", "sandbox")]
#[test]
fn a_change_cancels_what_it_has_made_pointless() {
    for file in ["bootstrap.sh", "checks/a"] {
        let project = project().file(file, "echo under way; sleep 600");
        project
            .start("watch")
            .until("under way")
            .after(|| project.write(file, "true"))
            .until(PASSED)
            .signal("INT")
            .wait()
            .prints_no(FAILED);
    }
}

#[needs("sandbox")]
#[test]
fn a_test_that_writes_its_own_input_gets_a_verdict() {
    let project = project().file(
        "checks/a",
        "mkdir -p test/integration; date +%N >test/integration/out; sleep 0.5",
    );
    project
        .start("watch")
        .until("changes under every test")
        .until("waiting for a change")
        .signal("INT")
        .wait()
        .succeeds();
}

#[needs("time", "sandbox", "terminal")]
#[test]
fn keys_test_again_and_open_a_shell() {
    let project = project().file("checks/a", "false");
    let mut running = project.terminal("watch").until(FAILED);
    for key in ["\n", "a", "f"] {
        running = running.types(key).until(FAILED);
    }
    running
        .types("s")
        .until("# ")
        .types("exit\n")
        .until("Watch: waiting")
        .types("q")
        .wait()
        .succeeds()
        .prints("kitchen: failed");
}

mod smoke {
    use super::*;

    #[needs("time", "sandbox")]
    #[test]
    fn hello_db_is_converged_again_only_for_a_change_of_its_converge() {
        let project = Project::copy_of("fixtures/hello-db");
        let append = |path, text| project.write(path, &(project.read(path) + text));
        let ran = project
            .start("watch --exec 'echo it has $KITCHEN_VERDICT'")
            .until("it has passed")
            .after(|| append("test/ask", "# new\n"))
            .until("it has passed")
            .after(|| append("converge/web.sh", "exit 1\n"))
            .until("it has failed")
            .signal("INT")
            .wait()
            .succeeds();
        ran.prints_no("restoring").prints_in_order(&[
            "file test/ask changed",
            "Step 5 is reused",
            PASSED,
            "file converge/web.sh changed",
            FAILED,
        ]);
    }
}
