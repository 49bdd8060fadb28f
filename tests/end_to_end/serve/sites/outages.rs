//! A real site behind a connection that breaks.

use std::io::BufRead;

use banquet_test_kit::serve::Server;
use banquet_test_kit::{Project, needs};
use serde_json::json;

use super::{Central, Mode, Wire, await_site, messages};
use crate::serve::{shop, with_fault};

#[needs("curl", "jq", "openssl", "sandbox")]
#[test]
fn fixture_passes_its_gate() {
    Project::copy_of("fixtures/sites")
        .kitchen("test --gate")
        .succeeds();
}

#[needs("time")]
#[test]
fn follower_and_page_catch_up_after_an_outage() {
    let project = shop("approve go on?, {step: run, command: seq 3000}");
    let site = Server::start(&project, "");
    let wire = Wire::to(&site.address);
    let central = Central::behind(&wire, &site);
    let server = &central.server;
    let run = server.queue("test");
    let mut follower = server.open("GET", &format!("{run}/events"), &[], "");
    assert!(follower.fill_buf().unwrap().starts_with(b"HTTP/1.0 200"));
    central.await_view(&run, "approve-1");

    wire.set(Mode::Cut);
    let since = await_site(server, "lab", Some(""))["unreachable_since"].clone();
    site.post(&format!("{run}/approvals/1"), &json!({"approved": true}))
        .json(200);
    let direct = site.get(&format!("{run}/events")).body;
    let view = central.await_view(&run, &since.as_str().unwrap()[11..19]);
    assert!(
        view.contains("out of reach since") && view.contains("go on?") && !view.contains("<button"),
        "{view}"
    );
    assert_eq!(
        server.get("/api/v1/projects").json(200)[0]["unreachable_since"],
        since
    );
    assert!(
        server
            .get("/metrics")
            .body
            .contains("kitchen_site_reachable{site=\"lab\"} 0")
    );
    server.get(&run).json(503);
    server.post("runs", &json!({"command": "test"})).json(503);

    let longest = direct.lines().map(str::len).max().unwrap();
    wire.set(Mode::BreakStreams(longest as u64 + 1000));
    assert_eq!(
        messages(&std::io::read_to_string(follower).unwrap()),
        messages(&direct)
    );
    assert!(
        !central
            .await_view(&run, "approved by owner")
            .contains("out of reach")
    );
    assert_eq!(site.get("runs").json(200)["total"], 1);
}

#[needs("time")]
#[test]
fn request_whose_answer_is_lost_takes_effect_once() {
    let project = with_fault();
    let config = project
        .read("kitchen.yml")
        .replace("heal]", "approve again?, heal]");
    project.write(
        "kitchen.yml",
        &config.replace(
            "undo: rm",
            "undo: until test -e go; do sleep 0.05; done; rm",
        ),
    );
    let site = Server::start(&project, "");
    let wire = Wire::to(&site.address);
    let central = Central::behind(&wire, &site);
    let post_twice = |route: &str, body, status| {
        wire.set(Mode::LoseAnswers);
        assert!(
            central.server.post(route, &body).json(504)["error"]
                .to_string()
                .contains("safe to repeat")
        );
        wire.set(Mode::Whole);
        central.server.post(route, &body).json(status)
    };
    let run = format!(
        "runs/{}",
        post_twice("runs", json!({"command": "test"}), 202)["id"]
            .as_str()
            .unwrap()
    );
    site.await_event(&run, "approval_requested");
    post_twice(
        &format!("{run}/approvals/1"),
        json!({"approved": true}),
        200,
    );
    assert_eq!(
        post_twice(&format!("{run}/cancel"), json!({}), 202)["cancelled_by"],
        "ada via owner"
    );
    project.write("go", "");
    assert_eq!(site.await_end(&run)["status"], "cancelled");
    assert!(!project.has(&format!(".kitchen/{run}/stop-at-once")));
    post_twice(&format!("{run}/repeat"), json!({}), 202);
    assert_eq!(site.get("runs").json(200)["total"], 2);
    assert_ne!(central.server.queue("test"), run);
}
