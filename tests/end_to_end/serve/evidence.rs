//! Tests the strictness, weak passes and files that the API reports for a run.

use std::io::Write;
use std::net::TcpStream;

use banquet_test_kit::serve::Server;
use banquet_test_kit::{Project, needs};
use serde_json::json;

use super::hosting::run_path;

pub const WEAK: &str = "{step: exec db, command: 'false', allow_failure: true}";

/// One member, which is the workstation.
pub fn local_config(steps: &str) -> String {
    format!(
        "driver: exec\ntransport: exec\nprovisioner: {{name: shell, command: echo}}\n\
         verifier: {{name: shell, command: test -d /}}\nplatforms: [{{name: host}}]\nsuites: [{{name: db}}]\n\
         multisuites: [{{name: shop, accept_warnings: verifier-not-run, steps: [{steps}]}}]\n"
    )
}

/// A cluster that fails, and collects a file with markup and a secret, and a directory with a link.
pub fn with_files() -> Project {
    Project::new().file(
        "kitchen.yml",
        r#"
driver: sandbox
platforms: [{name: host}]
suites: [{name: db, collect: ["/a #1?.html", /many]}, {name: web}]
multisuites:
- name: shop
  steps:
  - {step: exec web, command: "seq 1500"}
  - {step: partition db | web, for: 200ms}
  - step: exec db
    environment: {DB_PASSWORD: made-up-password}
    command: |
      echo "<script>alert(1)</script> reason $((6 * 7)) $DB_PASSWORD" > '/a #1?.html'
      mkdir /many && cd /many && for n in $(seq 30); do echo $n > $n.log; done && ln -s 1.log link
      echo the disk is full >&2; false
  - {step: exec web, command: echo later}
"#,
    )
}

#[needs("time")]
#[test]
fn gate_applies_to_every_command_with_checks() {
    // Every first attempt fails, and a flaky pass fails only a gate.
    let flaky = "command: 'rmdir once || ! mkdir once'";
    let config = local_config("{step: converge db, retries: 1}, {step: verify db, retries: 1}")
        .replace("command: echo", flaky)
        .replace("command: test -d /", flaky);
    let project = Project::new().file("kitchen.yml", &config);
    let server = Server::start(&project, "");
    for command in ["converge", "verify", "test"] {
        for (gate, status) in [(true, "failed"), (false, "passed")] {
            let run = server.await_end(&run_path(
                &server.post("runs", &json!({"command": command, "gate": gate})),
            ));
            assert_eq!(
                [&run["status"], &run["tested"]["gate"], &run["gate"]],
                [&json!(status), &json!(gate), &json!(gate)],
                "{run}"
            );
        }
    }
    let run = server
        .post(
            "runs",
            &json!({"command": "destroy", "gate": true, "destroy": "never"}),
        )
        .json(202);
    assert_eq!(
        (&run["gate"], &run["ignored"]),
        (&json!(false), &json!(["gate", "destroy"]))
    );
}

#[test]
fn weak_pass_stays_visible_after_its_record_is_removed() {
    let project = Project::new().file(
        "kitchen.yml",
        &(local_config(WEAK) + "report: {keep_runs: 1}"),
    );
    project.kitchen("test").succeeds();
    let server = Server::start(&project, "");
    let mut ids = Vec::new();
    for _ in 0..2 {
        let last = server.get("runs").json(200)["runs"][0].take();
        assert_eq!(
            (&last["status"], &last["weak"], &last["gate"]),
            (&json!("passed"), &json!(true), &json!(false))
        );
        let id = last["id"].as_str().unwrap().to_owned();
        server
            .post(&format!("runs/{id}/repeat"), &json!({"gate": true}))
            .json(400);
        let repeated = run_path(&server.post(&format!("runs/{id}/repeat"), &json!({})));
        assert_eq!(server.await_end(&repeated)["repeats"], id);
        ids.push(id);
    }
    let page = server.get(&format!("/view?run={}", ids[1])).body;
    assert!(
        page.contains("passed, weak") && page.contains("was removed"),
        "{page}"
    );
}

#[needs("sandbox")]
#[test]
fn collected_files_are_masked_text_behind_the_token() {
    let project = with_files();
    let server = Server::start(&project, "");
    let run = server.queue("test");
    server.await_end(&run);
    let name = "files/db-host/a%20%231%3F.html";
    let report = server.get(&format!("{run}/reports/html")).body;
    assert!(report.contains(&format!("href=\"../{name}\"")) && report.contains("reason 42 ******"));
    let view = server.get(&format!("/view?run={}", &run["runs/".len()..]));
    let link = view
        .body
        .split('"')
        .find(|text| text.starts_with("report?"));
    let link = format!("/{}", link.unwrap().replace("&amp;", "&"));
    let without_token = server.send("GET", &link, &[("Authorization", "")], "").body;
    assert!(without_token.contains("db-host/many") && !without_token.contains("reason 42"));
    let file = server.get(&format!("{run}/{name}"));
    assert_eq!(file.body, "<script>alert(1)</script> reason 42 ******\n");
    for header in [
        "content-type: text/plain",
        "nosniff",
        "content-security-policy: sandbox;",
    ] {
        assert!(file.head.contains(header), "{}", file.head);
    }
    server
        .send(
            "GET",
            &format!("{run}/{name}"),
            &[("Authorization", "")],
            "",
        )
        .json(401);
    let get = |name| server.get(&format!("{run}/files/{name}"));
    assert_eq!(get("db-host/many").body.lines().count(), 30);
    assert_eq!(get("db-host/many/7.log").body, "7\n");
    let refused = ["db-host/many/link", "%2Fetc/passwd", "%2e%2e/events.ndjson"];
    assert_eq!(refused.map(|it| get(it).status), [404, 404, 400]);
}

#[test]
fn idle_connections_do_not_keep_a_probe_waiting() {
    banquet_system::os::raise_open_files_limit();
    let project = super::shop("converge db");
    let server = Server::start(&project, "");
    let starts = [
        "",
        "GET /heal",
        "POST /x HTTP/1.1\r\nContent-Length: 9\r\n\r\n",
    ]
    .iter()
    .cycle();
    let idle = Vec::from_iter(starts.take(500).map(|start| {
        let mut stream = TcpStream::connect(&server.address).unwrap();
        stream.write_all(start.as_bytes()).unwrap();
        stream
    }));
    assert_eq!(server.get("/healthz").status, 200);
    // If the probe had waited for the deadline of the others, they would be closed.
    let is_open = |stream: &&TcpStream| {
        stream.set_nonblocking(true).unwrap();
        stream
            .peek(&mut [0])
            .is_err_and(|it| it.kind() == std::io::ErrorKind::WouldBlock)
    };
    assert!(idle.iter().filter(is_open).count() > 400);
}
