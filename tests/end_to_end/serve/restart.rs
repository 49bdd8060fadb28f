//! The server after SIGTERM and after `kill -9`.

use banquet_test_kit::serve::{Server, eventually};
use serde_json::json;

use super::with_fault;

#[test]
fn after_a_kill_the_queue_goes_on_and_faults_are_undone() {
    let project = with_fault();
    let mut server = Server::start(&project, "");
    let running = server.queue("test");
    server.await_event(&running, "approval_requested");
    let queued = server.queue("create");
    server.signal("KILL");
    server.wait();
    assert!(project.has("broken"));
    project.write(".kitchen/serve/requests/newer.json", r#"{"format": 2}"#);

    let server = Server::start(&project, "");
    assert_eq!(server.await_end(&running)["status"], "interrupted");
    let ended = server.await_end(&queued);
    assert_eq!(ended["status"], "passed");
    assert!(!project.has("broken"));
    assert!(
        server.log().contains("newer.json is ignored")
            && project.has(".kitchen/serve/requests/newer.json")
    );
}

#[test]
fn faults_are_undone_without_a_further_run() {
    let project = with_fault();
    let mut server = Server::start(&project, "");
    server.await_event(&server.queue("test"), "approval_requested");
    server.signal("KILL");
    server.wait();
    let _server = Server::start(&project, "");
    eventually("the end of the fault", || {
        (!project.has("broken")).then_some(())
    });
}

#[test]
fn sigterm_fails_the_probe_and_ends_the_run_in_order() {
    let project = with_fault();
    let slow_undo = "undo: until test -e go; do sleep 0.05; done; rm";
    project.write(
        "kitchen.yml",
        &project.read("kitchen.yml").replace("undo: rm", slow_undo),
    );
    let mut server = Server::start(&project, "");
    let (running, queued) = (server.queue("test"), server.queue("destroy"));
    server.await_event(&running, "approval_requested");
    assert_eq!(server.get("/readyz").status, 200);

    server.signal("TERM");
    server.await_event(&running, r#""event":"interrupted""#);
    assert_eq!(
        [server.get("/readyz").status, server.get("/healthz").status],
        [503, 200]
    );
    server.post("runs", &json!({"command": "test"})).json(503);
    project.write("go", "");
    assert_eq!(server.wait(), Some(0));
    assert!(!project.has("broken") && project.has(".kitchen/db-host.yml"));

    let server = Server::start(&project, "");
    assert_eq!(server.get(&running).json(200)["status"], "interrupted");
    assert_eq!(server.await_end(&queued)["status"], "passed");
}
