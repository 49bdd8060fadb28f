//! Requests and options that the server refuses.

use banquet_test_kit::needs;
use banquet_test_kit::serve::Server;
use serde_json::json;

use super::{shop, with_fault};

const TEST: &str = r#"{"command": "test"}"#;

#[test]
fn every_route_checks_its_token() {
    let project = shop("converge db").file("home/tokens", "wall token-of-the-wall read-only\n");
    let mut server = Server::start(&project, "--token-file home/tokens");
    server.token = "token-of-the-wall".into();
    let mut paths = server.get("/openapi.json").json(200)["paths"].take();
    paths["/view"] = json!({"get": {}});
    paths["/report"] = json!({"get": {}});
    let mut count = 0;
    for (template, operations) in paths.as_object().unwrap() {
        let path = template
            .replace("/api/v1/projects/{project}", &server.project)
            .replace(['{', '}'], "");
        for method in operations
            .as_object()
            .unwrap()
            .keys()
            .map(|it| it.to_uppercase())
        {
            let status = |token| {
                server
                    .send(&method, &path, &[("Authorization", token)], TEST)
                    .status
            };
            let expected = if ["/healthz", "/readyz"].contains(&&*path) {
                200
            } else {
                401
            };
            let wrong = [
                "",
                "Bearer",
                "Bearer token-of-the-wal",
                "Basic token-of-the-wall",
            ];
            assert_eq!(wrong.map(status), [expected; 4], "{method} {path}");
            if method == "POST" && !path.ends_with("webhook") {
                assert_eq!(status("Bearer token-of-the-wall"), 403, "{path}");
            }
            count += 1;
        }
    }
    assert!(count > 15, "{count}");
    assert_eq!(server.get("runs").json(200)["total"], 0);
    assert!(!server.get("/view").body.contains("<button"));
}

#[test]
fn wrong_type_in_a_body_names_its_field() {
    let project = shop("converge db");
    let server = Server::start(&project, "");
    for (body, expected) in [
        (r#"{"command": "test", "destroy": true}"#, "body: destroy: "),
        (r#"{"command": "test", "names": [1]}"#, "body: names[0]: "),
        (r#"{"command": "test"} x"#, "body: trailing characters"),
    ] {
        let answer = server.send("POST", "runs", &[], body);
        assert_eq!(answer.status, 400, "{body}");
        assert!(answer.body.contains(expected), "{}", answer.body);
    }
}

#[test]
fn wrong_requests_get_a_clear_status_and_change_nothing() {
    let project = shop("converge db");
    let server = Server::start(&project, "");
    let long = format!("{TEST}{}", " ".repeat(1 << 20));
    let named = |name: &str| json!({"command": "test", "names": [name]}).to_string();
    for (method, path, header, body, status, text) in [
        (
            "POST",
            "runs",
            Some(("Origin", "http://evil.example")),
            TEST,
            403,
            "other sites",
        ),
        (
            "POST",
            "runs",
            Some(("Host", "evil.example")),
            TEST,
            403,
            "--public-url",
        ),
        (
            "GET",
            "/",
            Some(("Host", "evil.example")),
            "",
            403,
            "--public-url",
        ),
        ("POST", "runs", None, &long, 413, "1 MiB"),
        ("POST", "runs", None, "{", 400, "read the body"),
        (
            "POST",
            "runs",
            None,
            r#"{"command": "exec"}"#,
            400,
            "expected one of",
        ),
        (
            "POST",
            "runs",
            None,
            r#"{"command": "test", "name": "db"}"#,
            400,
            "unknown field",
        ),
        ("POST", "runs", None, &named("../other"), 400, "`..`"),
        ("POST", "runs", None, &named("--approve"), 404, "--approve"),
        ("POST", "runs", None, &named("shoe-host"), 404, "shop-host"),
        ("GET", "runs/../../../kitchen.yml", None, "", 400, "`..`"),
        ("GET", "runs/..%2F..%2Fserve/logs", None, "", 400, "`..`"),
        ("GET", "runs/%2Fetc/logs", None, "", 404, "no such run"),
        ("GET", "runs/%FF", None, "", 400, "UTF-8"),
        (
            "GET",
            "runs/x/events",
            Some(("Last-Event-ID", "x")),
            "",
            400,
            "Last-Event-ID",
        ),
        ("GET", "runs?limit=0", None, "", 400, "`limit`"),
        ("GET", "clusters/shop.*", None, "", 404, "no such cluster"),
        (
            "GET",
            "/api/v1/projects/other/runs",
            None,
            "",
            404,
            "no such project",
        ),
        ("DELETE", "runs", None, "", 405, "Method Not Allowed"),
    ] {
        let error = server
            .send(method, path, header.as_slice(), body)
            .json(status);
        assert!(
            error["error"].as_str().unwrap().contains(text),
            "{path}: {error}"
        );
    }
    assert_eq!(server.get("runs").json(200)["total"], 0);
}

#[test]
fn a_full_queue_answers_429() {
    let project = with_fault();
    let server = Server::start(&project, "--max-queued 1");
    server.await_event(&server.queue("test"), "approval_requested");
    server.queue("test");
    let refused = server.send("POST", "runs", &[], TEST);
    assert!(refused.status == 429 && refused.head.contains("retry-after"));
    assert_eq!(server.get("runs").json(200)["total"], 2);
}

#[test]
fn a_broken_project_does_not_affect_another_and_shows_no_secret() {
    let broken = "transport: {password: hunter2-hunter2}\nsuites: [\n";
    let project = shop("converge db").file("broken/kitchen.yml", broken);
    let server = Server::start(&project, ". broken");
    let projects = server.get("/api/v1/projects").json(200);
    let error = projects[0]["error"].as_str().unwrap();
    assert!(
        error.contains("kitchen.yml") && !error.contains("hunter2"),
        "{error}"
    );
    assert!(projects[1]["error"].is_null());
    server
        .send("POST", "/api/v1/projects/broken/runs", &[], TEST)
        .json(409);
    assert_eq!(
        server.get("/api/v1/projects/broken/runs").json(200)["total"],
        0
    );
    assert_eq!(server.await_end(&server.queue("test"))["status"], "passed");
}

#[needs("time")]
#[test]
fn a_client_that_never_reads_holds_up_nobody() {
    let project = shop("{step: run, command: seq -f %01000.0f 20000}");
    let server = Server::start(&project, "");
    let run = server.queue("test");
    let _silent = server.open("GET", &format!("{run}/events"), &[], "");
    let events = server.get(&format!("{run}/events")).body;
    assert!(events.len() > 20_000_000 && events.ends_with("{\"status\":\"passed\"}\n\n"));
}

#[test]
fn wrong_options_are_explained() {
    let project = shop("converge db")
        .file("a/shop/kitchen.yml", "")
        .file("b/shop/kitchen.yml", "");
    project.write("home/serve.yml", "projects: {other: {}}");
    for (arguments, text) in [
        ("--listen 0.0.0.0:0", "--behind-proxy"),
        ("--listen nowhere", "an address with a port"),
        ("missing", "missing is not a directory"),
        ("a", "has no kitchen.yml"),
        ("a/shop b/shop", "two projects have the name shop"),
        ("--token-file missing", "read tokens from missing"),
        ("--config home/serve.yml", "no directory has this name"),
    ] {
        project
            .kitchen(&format!("serve {arguments}"))
            .exits(2)
            .complains(text);
    }
    let server = Server::start(&project, "");
    project
        .kitchen("serve --listen 0")
        .exits(20)
        .complains("another server has this project");
    let same_port = format!("serve a/shop --listen {}", server.address);
    project.kitchen(&same_port).exits(20).complains("in use");
}
