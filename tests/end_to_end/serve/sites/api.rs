//! The API and the views for a site that answers.

use banquet_test_kit::Project;
use banquet_test_kit::serve::Server;
use serde_json::json;

use super::{Central, WALL, Wire, await_site, entry, messages};
use crate::serve::{shop, with_fault};

#[test]
fn run_is_started_followed_and_approved_in_the_name_of_the_user() {
    let project = with_fault();
    let site = Server::start(&project, "");
    let central = Central::with_site(&site);
    let server = &central.server;
    assert_eq!(server.get(&server.project).json(200)["site"], "lab");
    let run = server.queue("test");
    server.await_event(&run, "approval_requested");
    assert!(
        central
            .await_view(&run, "node faulted")
            .contains("approve-1")
    );
    let decision = server
        .post(&format!("{run}/approvals/1"), &json!({"approved": true}))
        .json(200);
    let ended = server.await_end(&run);
    assert_eq!(
        [&decision["by"], &ended["by"], &ended["tested"]["by"]],
        ["ada via owner"; 3]
    );

    let both = |route: &str| [server, &site].map(|it| it.get(&format!("{run}/{route}")));
    let [relayed, direct] = both("events");
    assert_eq!(messages(&relayed.body), messages(&direct.body));
    for route in [
        "logs",
        "logs?name=db-host",
        "files",
        "timeline",
        "reports/junit",
        "reports/json",
        "reports/html",
    ] {
        let [relayed, direct] = both(route);
        assert_eq!(relayed.status, 200, "{route}");
        assert_eq!(
            relayed.body.replace("\\u003c", "<"),
            direct.body.replace("\\u003c", "<"),
            "{route}"
        );
    }
    let own_view = site.get(&format!("/view?run={}", &run[5..])).body;
    let view = central.await_view(&run, &own_view[own_view.find("<section").unwrap()..]);
    let link = view
        .split('"')
        .find(|it| it.starts_with("report?"))
        .unwrap()
        .replace("&amp;", "&");
    let report = server.send("GET", &format!("/{link}"), &[("Authorization", "")], "");
    assert_eq!(report.body, site.get(&format!("{run}/reports/html")).body);

    server.get("runs/nothing").json(404);
    server.get("runs/nothing/events").json(404);
    server.post("runs", &json!({"command": "dance"})).json(400);
    for path in [
        "/api/v1/projects/..@lab/runs",
        "/api/v1/projects/shop@nowhere/runs",
    ] {
        assert_eq!(
            server.get(path).json(404)["error"],
            "there is no such project"
        );
    }
}

#[test]
fn read_only_users_and_tokens_cannot_change_a_site() {
    let tokens = "central token-for-central\nviewer token-for-viewing read-only";
    let project = shop("approve go on?").file("tokens", tokens);
    let mut site = Server::start(&project, "--token-file tokens");
    site.token = "token-for-viewing".into();
    let watching = Central::with_site(&site);
    site.token = "token-for-central".into();
    let mut screen = Central::with_site(&site);
    screen.server.token = WALL.into();
    let run = site.queue("test");
    site.await_event(&run, "approval_requested");
    for central in [&watching, &screen] {
        for route in ["runs", "RUN/cancel", "RUN/repeat", "RUN/approvals/1"] {
            central
                .server
                .post(&route.replace("RUN", &run), &json!({}))
                .json(403);
        }
        central.server.post("webhook", &json!({})).json(401);
        let views = central.await_view(&run, "go on?") + &central.await_view("", "shop-host");
        assert!(!views.contains("<button"), "{views}");
    }
}

#[test]
fn servers_that_name_each_other_show_only_the_own_projects_of_the_other() {
    let (first, second, back) = (
        shop("verify db"),
        shop("verify db"),
        Wire::to("127.0.0.1:0"),
    );
    let second = second.env("KITCHEN_SERVE_TOKEN", "token-of-the-second");
    let to_second = json!({"url": back.url, "token": "token-of-the-second"});
    first.write(
        "sites.yml",
        &json!({"sites": {"other": to_second}}).to_string(),
    );
    let first = Server::start(&first, "--config sites.yml");
    second.write(
        "sites.yml",
        &json!({"sites": {"other": entry(&first)}}).to_string(),
    );
    let mut second = Server::start(&second, "--config sites.yml");
    second.token = "token-of-the-second".into();
    back.lead_to(&second);
    for (server, other) in [(&first, &second), (&second, &first)] {
        await_site(server, "other", None);
        assert_eq!(
            server
                .get("/api/v1/projects")
                .json(200)
                .as_array()
                .unwrap()
                .len(),
            2
        );
        for route in ["", "/runs"] {
            server
                .get(&format!("{}@other{route}", other.project))
                .json(200);
            server
                .get(&format!("{}@other@other{route}", server.project))
                .json(404);
        }
    }
}

#[test]
fn key_of_a_request_holds_for_concurrent_repetitions_and_after_a_restart() {
    let project = shop("approve go on?");
    let server = Server::start(&project, "--max-queued 1");
    let post = |server: &Server, user, command| {
        let headers = [("Idempotency-Key", "build-7"), ("Kitchen-User", user)];
        server.send(
            "POST",
            "runs",
            &headers,
            &json!({"command": command}).to_string(),
        )
    };
    let id = |server: &Server, user| post(server, user, "test").json(202)["id"].clone();
    let [first, second] = std::thread::scope(|scope| {
        [(); 2]
            .map(|()| scope.spawn(|| id(&server, "")))
            .map(|it| it.join().unwrap())
    });
    assert_eq!(first, second);
    post(&server, "", "destroy").json(409);
    post(&server, "a%0Ab", "test").json(400);
    server.await_event(
        &format!("runs/{}", first.as_str().unwrap()),
        "approval_requested",
    );
    assert_ne!(id(&server, "ada"), first);
    drop(server);
    project.write("kitchen.yml", "broken: [");
    assert_eq!(id(&Server::start(&project, ""), ""), first);
}

#[test]
fn mistakes_in_the_settings_stop_the_start_without_showing_the_token() {
    let project = Project::new()
        .file("etc/ca.pem", "text")
        .file("x@lab/kitchen.yml", "");
    for (site, expected) in [
        (
            "lab: {url: 'http://lab.invalid', token: SECRET}",
            "needs https",
        ),
        (
            "lab: {url: 'http://localhost:0/#token=SECRET', token: SECRET}",
            "belongs in `token`",
        ),
        (
            "lab: {url: 'http://localhost:0', token: hunter2}",
            "at least 12",
        ),
        ("lab: {url: 'http://localhost:0'}", "token"),
        (
            "lab: {url: 'https://localhost:0', token: SECRET, ca: ca.pem}",
            "no certificate",
        ),
        (
            "a/b: {url: 'http://localhost:0', token: SECRET}",
            "a name must",
        ),
        (
            "lab: {url: 'http://localhost:0', token: SECRET}",
            "rename one",
        ),
    ] {
        project.write(
            "etc/sites.yml",
            &format!("sites: {{{site}}}").replace("SECRET", "hunter2hunter2"),
        );
        let ran = project
            .kitchen("serve x@lab --config etc/sites.yml")
            .exits(2)
            .complains(expected);
        assert!(!ran.transcript().contains("hunter2"));
    }
    let project = project.no_other_env();
    project
        .kitchen("serve --lease a/b")
        .exits(2)
        .complains("the name of --lease");
    project
        .kitchen("serve --lease kitchen")
        .exits(2)
        .complains("needs a pod");
}
