//! What clients can do through the API.

use std::process::Command;

use banquet_test_kit::serve::{Server, eventually};
use banquet_test_kit::{Directory, needs, repository};
use serde_json::{Value, json};

use super::{shop, shop_config, with_fault};
use crate::support::is_junit;

#[needs("xmllint")]
#[test]
fn the_junit_report_of_a_queued_run_matches_the_schema() {
    let project = shop("converge db, {step: run, command: echo hello}");
    let server = Server::start(&project, "");
    let run = server.queue("test");
    server.await_end(&run);
    is_junit(&server.get(&format!("{run}/reports/junit")).body);
}

#[test]
fn a_queued_run_has_the_record_and_the_reports_of_the_command() {
    let project = shop("converge db, {step: run, command: echo hello}");
    let server = Server::start(&project, "");
    let plan = server.get("clusters/shop-host/plan").json(200);
    assert_eq!(plan["text"], project.kitchen("plan").out);

    let run = server.queue("test");
    let ended = server.await_end(&run);
    assert_eq!(
        (&ended["status"], &ended["by"]),
        (&json!("passed"), &json!("owner"))
    );
    let printed = project
        .kitchen(&format!("report -f json {}", &run[5..]))
        .succeeds();
    let verdict: Value = serde_json::from_str(&printed.out).unwrap();
    assert_eq!(ended["verdict"], verdict);
    assert_eq!(
        server.get(&format!("{run}/reports/json")).json(200),
        verdict
    );
    assert!(
        server
            .get(&format!("{run}/reports/html"))
            .head
            .contains("sandbox allow-scripts")
    );
    assert!(
        server
            .get(&format!("{run}/logs"))
            .body
            .contains(" shop-host hello\n")
    );
    let of_db = server.get(&format!("{run}/logs?name=db-host")).body;
    assert!(
        of_db.contains("Converging <db-host>") && !of_db.contains("hello"),
        "{of_db}"
    );

    server.get(&format!("{run}/logs?name=db")).json(404);

    let transitions = server.get("clusters/shop-host").json(200)["transitions"].take();
    let of_db = transitions
        .as_array()
        .unwrap()
        .iter()
        .filter(|it| it["member"] == "db-host");
    let states: Vec<_> = of_db.map(|it| it["to"].as_str().unwrap()).collect();
    assert_eq!(
        states,
        [
            "not_created",
            "created",
            "set_up",
            "converged",
            "not_created"
        ]
    );
    eventually("the counter", || {
        server
            .get("/metrics")
            .body
            .contains("status=\"passed\"} 1\n")
            .then_some(())
    });
}

#[test]
fn runs_from_the_command_line_are_live_and_events_resume() {
    let project = shop(
        "{step: run, command: echo first; until test -e go; do sleep 0.05; done; echo second}",
    );
    let server = Server::start(&project, "");
    let running = project.start("test");
    let id = eventually("the run", || {
        server.get("runs").json(200)["runs"][0]["id"]
            .as_str()
            .map(String::from)
    });
    let run = format!("runs/{id}");
    server.await_event(&run, r#""text":"first""#);
    assert_eq!(server.get(&run).json(200)["status"], "running");
    project.write("go", "");
    let all = server.get(&format!("{run}/events")).body;
    running.wait().succeeds();

    assert!(
        all.starts_with("id: 1\ndata: {") && all.contains(r#""text":"second""#),
        "{all}"
    );
    assert!(
        all.ends_with("event: end\ndata: {\"status\":\"passed\"}\n\n"),
        "{all}"
    );
    let rest = server.send(
        "GET",
        &format!("{run}/events"),
        &[("Last-Event-ID", "4")],
        "",
    );
    assert_eq!(rest.body, all[all.find("id: 5\n").unwrap()..]);
}

#[test]
fn runs_are_paged_from_the_newest() {
    let project = shop("converge db");
    for command in ["create", "converge", "destroy"] {
        project.kitchen(command).succeeds();
    }
    let server = Server::start(&project, "");
    let page = |query: &str| {
        let page = server.get(&format!("runs?{query}")).json(200);
        let commands: Vec<_> = page["runs"]
            .as_array()
            .unwrap()
            .iter()
            .map(|it| &it["command"])
            .collect();
        json!([commands, page["total"], page["next"]])
    };
    assert_eq!(page("limit=2"), json!([["destroy", "converge"], 3, 2]));
    assert_eq!(page("limit=2&offset=2"), json!([["create"], 3, null]));
}

#[test]
fn runs_of_earlier_releases_are_listed_and_streamed() {
    for release in ["20f5c1f", "f80f04d"] {
        let project = shop("converge db");
        let directory = repository().join("tests/releases").join(release);
        let stored = banquet_system::files::walk(&directory, |_| true);
        let record = stored
            .flatten()
            .find(|it| it.file_name() == "events.ndjson")
            .unwrap();
        project.write(
            ".kitchen/runs/old/events.ndjson",
            &std::fs::read_to_string(record.path()).unwrap(),
        );
        let server = Server::start(&project, "");
        assert!(server.get("runs/old").json(200)["verdict"]["subjects"][0].is_object());
        let events = server.get("runs/old/events").body;
        assert!(
            events.contains("run_finished") && !events.contains("nanos"),
            "{events}"
        );
    }
}

#[test]
fn an_approval_records_the_name_of_the_token_and_a_refusal_fails_the_run() {
    let project = with_fault().file("home/tokens", "ada token-of-ada-1234\n");
    let mut server = Server::start(&project, "--token-file home/tokens");
    server.token = "token-of-ada-1234".into();
    for (approved, status) in [(true, "passed"), (false, "failed")] {
        let run = server.queue("test");
        server.await_event(&run, "approval_requested");
        assert_eq!(
            server.get(&run).json(200)["pending_approvals"][0]["question"],
            "go on?"
        );
        let cluster = server.get("clusters/shop-host").json(200);
        assert_eq!(cluster["faults"][0]["step"], "outage db");

        let answer = json!({"approved": approved, "comment": "seen"});
        server
            .post(&format!("{run}/approvals/2"), &answer)
            .json(409);
        server
            .post(&format!("{run}/approvals/1"), &answer)
            .json(200);
        server
            .post(
                &format!("{run}/approvals/1"),
                &json!({"approved": !approved}),
            )
            .json(409);
        let ended = server.await_end(&run);
        let decision = &ended["verdict"]["subjects"][0]["approvals"][0]["decision"];
        assert_eq!(
            *decision,
            json!({"approved": approved, "by": "ada", "comment": "seen"})
        );
        assert_eq!(ended["status"], status);
    }
    assert!(!server.log().contains("token-of-ada"));
}

#[test]
fn queued_and_running_runs_can_be_cancelled() {
    let project = with_fault();
    let server = Server::start(&project, "");
    let (running, queued) = (server.queue("test"), server.queue("create"));
    server.await_event(&running, "approval_requested");
    for run in [&queued, &running] {
        server.post(&format!("{run}/cancel"), &json!({})).json(202);
        assert_eq!(server.await_end(run)["status"], "cancelled");
        server.post(&format!("{run}/cancel"), &json!({})).json(409);
    }
    assert!(!project.has("broken") && !project.has(&format!(".kitchen/{queued}")));
}

#[test]
fn a_run_from_the_command_line_can_be_cancelled() {
    let project = shop("sleep 10m");
    let server = Server::start(&project, "");
    let running = project.start("test").until("sleep 10m");
    let id = server.get("runs").json(200)["runs"][0]["id"].take();
    server
        .post(&format!("runs/{}/cancel", id.as_str().unwrap()), &json!({}))
        .json(202);
    running.wait().exits(130);
}

#[test]
fn variables_and_secrets_stay_in_their_project() {
    let step = r#"{step: run, command: 'echo "saw $SHOP_PASSWORD $COLOUR ($KITCHEN_SERVE_TOKEN) $(cat token)"'}"#;
    let project = shop(step).env("KITCHEN_SERVE_TOKEN", "token-of-the-server");
    let name = project.path().file_name().unwrap().display();
    let settings = format!(
        "projects: {{{name}: {{environment: {{SHOP_PASSWORD: hunter2-hunter2, COLOUR: teal}}}}}}"
    );
    let project = project
        .file("home/serve.yml", &settings)
        .file("token", "token-of-the-server");
    project.write("other/kitchen.yml", &shop_config(step));
    project.write("other/token", "none");
    let mut server = Server::start(&project, "--config home/serve.yml . other");
    server.token = "token-of-the-server".into();
    for (path, expected) in [
        (server.project.clone(), "saw ****** teal () ******"),
        ("/api/v1/projects/other".into(), "saw   () none"),
    ] {
        server.project = path;
        let run = server.queue("test");
        server.await_end(&run);
        for route in ["events", "logs", "reports/html"] {
            let body = server.get(&format!("{run}/{route}")).body;
            assert!(
                body.contains(expected) && !body.contains("hunter2"),
                "{route}: {body}"
            );
        }
    }
}

#[needs("openssl", "curl")]
#[test]
fn https_works_with_a_certificate() {
    let project = shop("converge db");
    let sh = |line: &str| {
        let output = Command::new("sh")
            .args(["-c", line])
            .current_dir(project.path())
            .output()
            .unwrap();
        assert!(output.status.success(), "{output:?}");
        String::from_utf8(output.stdout).unwrap()
    };
    sh(
        "openssl req -x509 -newkey rsa:2048 -nodes -keyout key -out cert -subj /CN=test -addext subjectAltName=IP:127.0.0.1",
    );
    let server = Server::start(&project, "--tls-cert cert --tls-key key");
    let (token, address) = (&server.token, &server.address);
    let listed = sh(&format!(
        "curl -sSf --noproxy '*' --cacert cert -H 'Authorization: Bearer {token}' https://{address}{}/clusters",
        server.project
    ));
    assert!(listed.contains("shop-host") && server.link.starts_with("https://"));
    project
        .kitchen("serve --tls-cert key --tls-key key")
        .exits(2)
        .complains("use key with key");
}

#[needs("schemathesis")]
#[test]
fn schemathesis_finds_no_error() {
    let project = shop("converge db, verify db");
    let server = Server::start(&project, "--max-queued 1000");
    let run = server.queue("test");
    server.await_end(&run);
    let (name, id) = (project.path().file_name().unwrap().display(), &run[5..]);
    let directory = Directory::with_prefix("kitchen-schemathesis-");
    let parameters =
        format!("[parameters]\nproject = '{name}'\ncluster = 'shop-host'\nrun = '{id}'\n");
    directory.write("schemathesis.toml", &parameters);
    let output = Command::new("schemathesis")
        .args(["run", &format!("http://{}/openapi.json", server.address)])
        .args([
            "--checks=all",
            "--seed=1",
            "--max-examples=10",
            "--phases=coverage,fuzzing",
            "--no-color",
        ])
        .args(["--suppress-health-check=all", "--request-timeout=120"])
        .args([
            "--header",
            &format!("Authorization: Bearer {}", server.token),
        ])
        .env("NO_PROXY", "*")
        .current_dir(directory.path())
        .output()
        .unwrap();
    assert!(
        output.status.success(),
        "{}",
        String::from_utf8_lossy(&output.stdout)
    );
}
