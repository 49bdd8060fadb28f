//! Webhooks, with a local git repository and a scripted server in place of GitHub and GitLab.

use banquet_system::encoding::url_component;
use banquet_test_kit::needs;
use serde_json::json;

use super::hosting::{Hosting, SECRET, push};

#[needs("git")]
#[test]
fn a_push_to_github_tests_exactly_its_commit_and_reports_the_status() {
    let hosting = Hosting::start("github");
    let (good, bad) = (hosting.commit("good"), hosting.commit("bad"));
    let as_form = format!("payload={}", url_component(&push(&bad)));
    let unknown = "1".repeat(40);
    for (commit, body, state) in [
        (&good, push(&good), "success"),
        (&bad, as_form, "failure"),
        (&unknown, push(&unknown), "error"),
    ] {
        let id = hosting.github("push", commit, SECRET, &body).json(202)["id"].take();
        let (head, status) = hosting.result();
        assert!(
            head.starts_with(&format!("post /api/v3/repos/acme/shop/statuses/{commit} ")),
            "{head}"
        );
        assert!(head.contains("authorization: bearer token-for-statuses"));
        assert_eq!(status["state"], state);
        assert!(
            status["target_url"]
                .as_str()
                .unwrap()
                .ends_with(id.as_str().unwrap())
        );
    }
    let runs = hosting.server.get("runs").json(200)["runs"].take();
    assert!(
        runs[0]["error"]
            .as_str()
            .unwrap()
            .contains("check out 1111"),
        "{runs}"
    );
    assert_eq!(
        (&runs[2]["commit"], &runs[2]["tests"]["passed"]),
        (&json!(good), &json!(1))
    );
    hosting.await_cleanup();
    assert!(!hosting.server.log().contains("token-for-statuses"));
}

#[needs("git")]
#[test]
fn forged_repeated_and_foreign_deliveries_start_nothing() {
    let mut hosting = Hosting::start("github");
    let body = push(&hosting.commit("good"));
    hosting.github("push", "1", "guess", &body).json(401);
    hosting
        .server
        .send("POST", "webhook", &[("X-Gitlab-Token", SECRET)], &body)
        .json(401);
    hosting
        .github("push", "1", SECRET, &push("--upload-pack=touch pwned"))
        .json(400);
    hosting.github("push", "1", SECRET, &body).json(202);
    hosting.result();
    hosting.restart("KILL");
    for (event, id, body, reason) in [
        ("push", "1", format!("{body} "), "received before"),
        ("push", "2", body.clone(), "received before"),
        ("pull_request", "3", body.clone(), "only pushes"),
        (
            "push",
            "4",
            body.replace("acme", "fork"),
            "another repository",
        ),
        (
            "push",
            "5",
            body.replace("heads", "tags"),
            "configured branch",
        ),
        ("push", "6", push(&"0".repeat(40)), "deleted"),
    ] {
        let receipt = hosting.github(event, id, SECRET, &body).json(200);
        assert!(
            receipt["ignored"].as_str().unwrap().contains(reason),
            "{receipt}"
        );
    }
    assert_eq!(hosting.server.get("runs").json(200)["total"], 1);
}

#[needs("git")]
#[test]
fn a_push_to_gitlab_needs_its_token_and_reports_the_status() {
    let hosting = Hosting::start("gitlab");
    let commit = hosting.commit("bad");
    let deliver = |token| {
        let headers = [("X-Gitlab-Event", "Push Hook"), ("X-Gitlab-Token", token)];
        hosting
            .server
            .send("POST", "webhook", &headers, &push(&commit))
            .status
    };
    assert_eq!(
        ["guess", "", SECRET, SECRET].map(deliver),
        [401, 401, 202, 200]
    );
    let (head, status) = hosting.result();
    assert!(
        head.starts_with(&format!(
            "post /api/v4/projects/acme%2fshop/statuses/{commit} "
        )),
        "{head}"
    );
    assert!(head.contains("private-token: token-for-statuses"));
    assert_eq!(
        (&status["state"], &status["ref"]),
        (&json!("failed"), &json!("main"))
    );
}
